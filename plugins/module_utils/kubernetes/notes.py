# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What runs keep of a workload, in a Secret beside it: what a host has in the dot files beside its configuration.

A field is as old as the release in brackets behind it, or else as 0.4.0. Each record has in ``later`` the fields that
only a later release knows. They are written back for as long as their record stays.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from typing import Any

from ..look import Epoch
from ..node.files.disk import sha256
from ..node.files.epoch import Run
from ..refusal import Refusal
from .kubectl import Object, name_of

_NOTES, _KEPT = "notes.json", "kept-"


@dataclass(frozen=True)
class Files:
    """A workload's configuration."""

    install: str  # The SHA-256 of the install configuration.
    runtime: str | None  # That of the runtime configuration, if there is one.
    later: Object = field(default_factory=dict, compare=False)

    def __iter__(self) -> Iterator[str]:
        return filter(None, (self.install, self.runtime))


@dataclass(frozen=True)
class Hold:
    """What keeps a workload down."""

    since: str  # When it was taken, in UTC.
    epoch: int  # That of the run which took it.
    key: str  # Where its text is, as in "install.yml of configmap/orders".
    sha256: str  # That of the file which was there.
    replicas: int  # How many the workload had.
    seen: bool  # Whether it had pods.
    later: Object = field(default_factory=dict, compare=False)


@dataclass(frozen=True)
class Staged:
    """The files that are to replace the hold."""

    source: Files  # Those from which they were made.
    new: Files  # They themselves.
    embedded: bool  # Whether they are for embedded timestamps.
    from_timelock: bool  # Whether their source is for TimeLock.
    later: Object = field(default_factory=dict, compare=False)


@dataclass(frozen=True)
class Switch:
    """The last time that a run replaced a hold."""

    how: str  # SWITCHED, REVERSED or PUT_BACK, as on a host.
    run_id: str  # That of the run.
    hold: Hold  # The hold that it ends. Its ``since`` is empty once another has followed.
    before: Files  # The files from before that hold.
    new: Files  # Those that were put in place.
    embedded: Files | None  # Those from before the last switch to TimeLock.
    deployed: Files  # Those that the chart is taken to have.
    replicas: int  # How many the workload is to have.
    served: bool = False  # Whether it has come up with them.
    later: Object = field(default_factory=dict, compare=False)

    def is_in_place(self, files: Files) -> bool:
        """Others may write into a runtime file, so that counts as long as it is not the former one again."""
        return files.install == self.new.install and (
            files.runtime == self.new.runtime or files.runtime != self.before.runtime
        )


@dataclass(frozen=True)
class Notes:
    """All that the Secret has."""

    epoch: Epoch | None = None  # The last run that the workload has obeyed.
    hold: Hold | None = None  # None unless it is held.
    staged: Staged | None = None  # None unless files are staged.
    switch: Switch | None = None  # None if no run has replaced a hold.
    awaited: Mapping[str, str] = field(default_factory=dict)  # By UID, the pods that a stop has not seen to end.
    given_up: Sequence[str] = ()  # Those of them for which a stop has waited in vain.
    stopped: bool = False  # A stop has ended under the hold, so that its text and its gate must be there. [0.5.0]
    former: Object = field(default_factory=dict)  # The fields of ``spec`` before a run changed them. [0.5.0]
    replaced_at: float = 0.0  # If the last switch had no hold: when a deployment had replaced its file. [0.6.0]
    kept: Mapping[str, bytes] = field(default_factory=dict)  # Files by their SHA-256, each in a key of its own.
    later: Object = field(default_factory=dict, compare=False)

    @classmethod
    def of(cls, secret: Object | None) -> Notes:
        """Raises Refusal ``config-changed`` if somebody has changed the Secret."""
        if secret is None:
            return cls()
        try:
            data = {key: base64.b64decode(value) for key, value in secret["data"].items()}
            notes: Notes = _read(cls, json.loads(data[_NOTES]))
            kept = {sha256(content): content for key, content in data.items() if key.startswith(_KEPT)}
            return replace(notes, kept={**kept, **{needed: kept[needed] for needed in notes.needed()}})
        except (AttributeError, KeyError, TypeError, ValueError):
            found = f"{name_of(secret)}, in which runs keep the workload's files, is not as a run has left it."
            raise Refusal("config-changed", found, "Restore that Secret from a backup.") from None

    @property
    def is_restoring(self) -> bool:
        """Whether a run puts the file back under pods that serve, and has not yet seen all replicas serve with it."""
        return bool(self.replaced_at and self.switch and not (self.switch.served or self.hold))

    def has_switch_by(self, run: Run) -> bool:
        """Return whether ``run`` has held the workload under its present epoch, and has replaced that hold."""
        return bool(self.switch and (self.switch.run_id, self.switch.hold.epoch) == (run.run_id, run.epoch))

    def without_hold(self) -> Notes:
        return replace(self, hold=None, staged=None, stopped=False)

    def needed(self) -> set[str]:
        """The kept files that a note names."""
        staged, switch = self.staged, self.switch
        named = [*((staged.source, staged.new) if staged else ())]
        named += [switch.before, switch.new, switch.deployed, switch.embedded or switch.new] if switch else []
        return {one for files in named for one in files} | ({self.hold.sha256} if self.hold else set())

    def data(self, before: Mapping[str, str]) -> dict[str, str]:
        """The Secret's ``data``. Of that from ``before``, a later release's keys stay, and the files that it names."""
        left_out = ["kept", *(key for key in ("stopped", "former", "replaced_at") if not getattr(self, key))]
        text = json.dumps({key: value for key, value in _written(self).items() if key not in left_out})
        own = {_NOTES: text.encode(), **{_KEPT + one: self.kept[one] for one in self.needed()}}
        stays = {key: one for key, one in before.items() if not key.startswith(_KEPT) or key[len(_KEPT) :] in text}
        return {**stays, **{key: base64.b64encode(content).decode() for key, content in own.items()}}


_RECORDS = {kind.__name__: kind for kind in (Files, Hold, Staged, Switch)}
"""In JSON such a record is a dictionary of one key, which is its name."""


def name_notes(workload: str) -> str:
    """Return the Secret with the notes of a ``workload``, such as ``deployment/orders``."""
    return f"secret/atlasdb-timelock-{workload.replace('/', '-')}"


def known_fields(record: Any) -> Object:
    return {one.name: getattr(record, one.name) for one in fields(record) if one.name != "later"}


def _written(record: Any) -> Object:
    known = known_fields(record)
    inner = {key: {name: _written(one)} for key, one in known.items() if (name := type(one).__name__) in _RECORDS}
    return {**known, **inner, **record.later}


def _read(kind: Any, written: Object) -> Any:
    names = {one.name for one in fields(kind)} - {"later", "kept"}
    known = {key: value for key, value in written.items() if key in names}
    for key, value in known.items():
        for name in _RECORDS.keys() & (value if isinstance(value, dict) else ()):
            known[key] = _read(_RECORDS[name], value[name])
    return kind(**known, later={key: value for key, value in written.items() if key not in names})
