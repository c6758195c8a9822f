# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The state that runs save for a workload in a Secret, as they do for a host in dot files beside its configuration.

A field is as old as the release in brackets behind it, or else as 0.4.0. Each record has in ``later`` the fields that
only a later release knows. They are written back for as long as their record stays.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from typing import Any

from ..node.files.disk import sha256
from ..node.files.epoch import Run
from ..refusal import Refusal
from ..snapshot import RunIdAndLockEpoch
from .kubectl import ApiObject, get_kind_and_name

_STATE_KEY, _SAVED_FILE_PREFIX = "notes.json", "kept-"


@dataclass(frozen=True)
class Files:
    """The SHA-256 hashes of a workload's install and runtime configuration files."""

    install: str  # The SHA-256 of the install configuration.
    runtime: str | None  # That of the runtime configuration, if there is one.
    later: ApiObject = field(default_factory=dict, compare=False)

    def __iter__(self) -> Iterator[str]:
        return filter(None, (self.install, self.runtime))


@dataclass(frozen=True)
class Hold:
    """The record of a hold, which keeps a workload's pods from starting by replacing their configuration."""

    since: str  # When it was taken, in UTC.
    epoch: int  # That of the run which took it.
    key: str  # Where its text is, as in "install.yml of configmap/orders".
    sha256: str  # That of the file which was there.
    replicas: int  # How many the workload had.
    seen: bool  # Whether it had pods.
    later: ApiObject = field(default_factory=dict, compare=False)


@dataclass(frozen=True)
class Staged:
    """The hashes of the new configuration files that wait to be switched in, and of those they were made from."""

    source: Files  # Those from which they were made.
    new: Files  # They themselves.
    embedded: bool  # Whether they are for embedded timestamps.
    from_timelock: bool  # Whether their source is for TimeLock.
    later: ApiObject = field(default_factory=dict, compare=False)


@dataclass(frozen=True)
class Switch:
    """The record of the last time that a run ended a hold by writing configuration files, new or restored."""

    how: str  # SWITCHED, REVERSED or PUT_BACK, as on a host.
    run_id: str  # That of the run.
    hold: Hold  # The hold that it ends. Its ``since`` is empty once another has followed.
    before: Files  # The files from before that hold.
    new: Files  # Those that were put in place.
    embedded: Files | None  # Those from before the last switch to TimeLock.
    deployed: Files  # Those that the chart is taken to have.
    replicas: int  # How many the workload is to have.
    served: bool = False  # Whether it has come up with them.
    later: ApiObject = field(default_factory=dict, compare=False)

    def is_config_still_in_place(self, hashes: Files) -> bool:
        """Return whether the files with these ``hashes`` are still those that this switch has written.

        Others may write into a runtime file, so that counts as long as it is not the former one again.
        """
        return hashes.install == self.new.install and (
            hashes.runtime == self.new.runtime or hashes.runtime != self.before.runtime
        )


@dataclass(frozen=True)
class SavedState:
    """The migration state that runs keep for a workload in a Kubernetes Secret.

    It has the epoch, the hold, the last switch, the pods whose end is awaited, and copies of configuration files.
    """

    epoch: RunIdAndLockEpoch | None = None  # The last run that the workload has obeyed.
    hold: Hold | None = None  # None unless it is held.
    staged: Staged | None = None  # None unless files are staged.
    switch: Switch | None = None  # None if no run has replaced a hold.
    awaited: Mapping[str, str] = field(default_factory=dict)  # By UID, the pods that a stop has not seen to end.
    given_up: Sequence[str] = ()  # Those of them for which a stop has waited in vain.
    stopped: bool = False  # A stop has ended under the hold, so that its text and its gate must be there. [0.5.0]
    former: ApiObject = field(default_factory=dict)  # The fields of ``spec`` before a run changed them. [0.5.0]
    replaced_at: float = 0.0  # If the last switch had no hold: when a deployment had replaced its file. [0.6.0]
    kept: Mapping[str, bytes] = field(default_factory=dict)  # Files by their SHA-256, each in a key of its own.
    later: ApiObject = field(default_factory=dict, compare=False)

    @classmethod
    def from_secret(cls, secret: ApiObject | None) -> SavedState:
        """Parse the saved state from a Secret. Raises Refusal ``config-changed`` if somebody has damaged it."""
        if secret is None:
            return cls()
        try:
            data = {key: base64.b64decode(value) for key, value in secret["data"].items()}
            saved: SavedState = _deserialize_record(cls, json.loads(data[_STATE_KEY]))
            kept = {sha256(content): content for key, content in data.items() if key.startswith(_SAVED_FILE_PREFIX)}
            return replace(saved, kept={**kept, **{needed: kept[needed] for needed in saved.list_referenced_hashes()}})
        except (AttributeError, KeyError, TypeError, ValueError):
            found = f"{get_kind_and_name(secret)}, where runs save the workload's files, has been damaged or edited."
            raise Refusal("config-changed", found, "Restore that Secret from a backup.") from None

    @property
    def is_repairing_drift(self) -> bool:
        """Whether a run is repairing an overwritten configuration without a stop, and not all pods are ready yet."""
        return bool(self.replaced_at and self.switch and not (self.switch.served or self.hold))

    def was_switched_by(self, run: Run) -> bool:
        """Return whether ``run`` has made the workload's last configuration switch.

        It must also have placed the hold that this switch ended, under its present epoch.
        """
        return bool(self.switch and (self.switch.run_id, self.switch.hold.epoch) == (run.run_id, run.epoch))

    def copy_without_hold(self) -> SavedState:
        return replace(self, hold=None, staged=None, stopped=False)

    def list_referenced_hashes(self) -> set[str]:
        """Return the hashes of the files that the hold, the staged files and the last switch refer to."""
        staged, switch = self.staged, self.switch
        named = [*((staged.source, staged.new) if staged else ())]
        named += [switch.before, switch.new, switch.deployed, switch.embedded or switch.new] if switch else []
        return {digest for files in named for digest in files} | ({self.hold.sha256} if self.hold else set())

    def encode_secret_data(self, before: Mapping[str, str]) -> dict[str, str]:
        """Encode the state as a Secret's ``data``, preserving what a newer release of the collection has stored.

        ``before`` is the Secret's present data, which has that release's keys and files.
        """
        left_out = ["kept", *(key for key in ("stopped", "former", "replaced_at") if not getattr(self, key))]
        text = json.dumps({key: value for key, value in _serialize_record(self).items() if key not in left_out})
        own = {
            _STATE_KEY: text.encode(),
            **{_SAVED_FILE_PREFIX + digest: self.kept[digest] for digest in self.list_referenced_hashes()},
        }
        preserved = {
            key: value
            for key, value in before.items()
            if not key.startswith(_SAVED_FILE_PREFIX) or key[len(_SAVED_FILE_PREFIX) :] in text
        }
        return {**preserved, **{key: base64.b64encode(content).decode() for key, content in own.items()}}


_RECORD_CLASSES = {kind.__name__: kind for kind in (Files, Hold, Staged, Switch)}
"""The nested record classes by name. In JSON such a record is a dictionary whose only key is that name."""


def get_state_secret_name(workload: str) -> str:
    """Return the name of the Secret that has the saved state of a ``workload``, such as ``deployment/orders``."""
    return f"secret/atlasdb-timelock-{workload.replace('/', '-')}"


def get_known_record_fields(record: Any) -> ApiObject:
    return {member.name: getattr(record, member.name) for member in fields(record) if member.name != "later"}


def _serialize_record(record: Any) -> ApiObject:
    known = get_known_record_fields(record)
    inner = {
        key: {name: _serialize_record(value)}
        for key, value in known.items()
        if (name := type(value).__name__) in _RECORD_CLASSES
    }
    return {**known, **inner, **record.later}


def _deserialize_record(kind: Any, serialized: ApiObject) -> Any:
    names = {declared.name for declared in fields(kind)} - {"later", "kept"}
    known = {key: value for key, value in serialized.items() if key in names}
    for key, value in known.items():
        for name in _RECORD_CLASSES.keys() & (value if isinstance(value, dict) else ()):
            known[key] = _deserialize_record(_RECORD_CLASSES[name], value[name])
    return kind(**known, later={key: value for key, value in serialized.items() if key not in names})
