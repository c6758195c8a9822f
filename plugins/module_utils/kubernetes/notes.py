# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What runs keep of a workload, in a Secret beside it: what a host has in the dot files beside its configuration."""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ..node.files.disk import sha256
from ..refusal import Refusal
from .kubectl import Object, name_of

_NOTES, _KEPT = "notes.json", "kept-"


class Files(NamedTuple):
    """The SHA-256 of the install configuration, and of the runtime configuration if there is one."""

    install: str
    runtime: str | None


class Hold(NamedTuple):
    """A hold on the file ``sha256`` in ``key``. The workload had so many ``replicas``, of which pods were ``seen``."""

    since: str
    epoch: int
    key: str
    sha256: str
    replicas: int
    seen: bool


class Staged(NamedTuple):
    """The ``new`` files, and their ``source``. The flags are the options of node_stage."""

    source: Files
    new: Files
    embedded: bool
    from_timelock: bool


class Switch(NamedTuple):
    """The last change from the files ``before`` to the ``new`` ones, which ends the ``hold``.

    ``how`` is as on a host. ``embedded`` are the files before the last switch to TimeLock. ``deployed`` are those that
    the chart is taken to have, and ``served`` says whether the workload has come up with its ``replicas``.
    """

    how: str
    run_id: str
    hold: Hold
    before: Files
    new: Files
    embedded: Files | None
    deployed: Files
    replicas: int
    served: bool = False

    def is_in_place(self, files: Files) -> bool:
        """Others may write into a runtime file, so that counts as long as it is not the former one again."""
        return files.install == self.new.install and (
            files.runtime == self.new.runtime or files.runtime != self.before.runtime
        )


class Notes(NamedTuple):
    """``epoch`` is as in node_info. ``awaited`` has, by UID, the pods that a stop has seen, and not seen to end."""

    epoch: Mapping[str, Any] | None = None
    hold: Hold | None = None
    staged: Staged | None = None
    switch: Switch | None = None
    awaited: Mapping[str, str] = {}
    given_up: Sequence[str] = ()
    """Those of them for which a stop has waited in vain."""
    kept: Mapping[str, bytes] = {}
    """Files by their SHA-256."""
    stopped: bool = False
    """Whether a stop has ended under the hold, so that both its text and its gate must be there. Since 0.5.0."""
    former: Mapping[str, Any] = {}
    """The values that fields of the workload's ``spec`` had before a run changed them for a while. Since 0.5.0."""

    @classmethod
    def of(cls, secret: Object | None) -> Notes:
        """Raises Refusal ``config-changed`` if somebody has changed the Secret."""
        if secret is None:
            return cls()
        try:
            data = {key: base64.b64decode(value) for key, value in secret["data"].items()}
            notes = cls(**{key: _record(value) for key, value in json.loads(data[_NOTES]).items()})
            kept = {sha256(content): content for key, content in data.items() if key.startswith(_KEPT)}
            return notes._replace(kept={**kept, **{needed: kept[needed] for needed in notes.needed()}})
        except (AttributeError, KeyError, TypeError, ValueError):
            found = f"{name_of(secret)}, in which runs keep the workload's files, is not as a run has left it."
            raise Refusal("config-changed", found, "Restore that Secret from a backup.") from None

    def without_hold(self) -> Notes:
        return self._replace(hold=None, staged=None, stopped=False)

    def needed(self) -> set[str]:
        """The kept files that a note names."""
        staged, switch = self.staged, self.switch
        named = [*((staged.source, staged.new) if staged else ())]
        named += [switch.before, switch.new, switch.deployed, switch.embedded or switch.new] if switch else []
        return {one for files in named for one in files if one} | ({self.hold.sha256} if self.hold else set())

    def data(self) -> dict[str, str]:
        """The Secret's ``data``."""
        left_out = ["kept", *(key for key in ("stopped", "former") if not getattr(self, key))]
        notes = {key: _plain(value) for key, value in self._asdict().items() if key not in left_out}
        data = {_NOTES: json.dumps(notes).encode(), **{_KEPT + one: self.kept[one] for one in self.needed()}}
        return {key: base64.b64encode(content).decode() for key, content in data.items()}


_RECORDS: dict[str, Any] = {kind.__name__: kind for kind in (Files, Hold, Staged, Switch)}


def _plain(value: Any) -> Any:
    name = type(value).__name__
    return {name: {key: _plain(one) for key, one in value._asdict().items()}} if name in _RECORDS else value


def _record(value: Any) -> Any:
    for name in _RECORDS.keys() & (value if isinstance(value, dict) else ()):
        return _RECORDS[name](**{key: _record(one) for key, one in value[name].items()})
    return value
