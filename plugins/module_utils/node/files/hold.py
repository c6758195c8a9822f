# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The hold keeps a stopped node down, whoever tries to start it.

The configuration file is kept under another name and replaced by a file that AtlasDB rejects, because its only key is
not a configuration block. A marker file records the hold, and exists only while the node is held. The configuration
file always exists, and is either the original or the hold.
"""

from __future__ import annotations

import json
import shlex
import time

from ...refusal import Refusal
from ...snapshot import HoldMarker, ProcessSnapshot
from . import disk
from .epoch import MIGRATE, REHEARSE, REPAIR, SERVER_LIST, Run
from .names import HOLD_FIRST_LINE, Beside, is_hold
from .plain_file import require_plain

AGAIN = "Nothing is to be fixed on the node: the next run takes that step again."
WHO_REMOVED_IT = (
    "Find out who removed the marker. The hold's text names the original file, and says when it may be put back."
)
_RESTORE = "Restore that file from a backup."
GIVE_BACK = (
    "Stop whoever wrote it, usually configuration management. Then give the node its kept file back, without"
    " starting it, as 'Nodes stay held' in the runbook says."
)
_KEYS = (
    "service", "epoch", "run_id", "since", "operator", "kept", "sha256", "hold_sha256", "mode", "uid", "gid", "seen",
    "was_running", "playbook",
)  # fmt: skip
_STILL_ACTIVE = "status.yml says that the store of the service is still active"
_NOTHING_LOST = (
    "\n# and neither calls the service wrong, nor names kvs-identity, inventory-changed or a node that could not be"
    " looked at"
)
"""An unfinished run may have put a node on TimeLock, and the store may have lost its invalidation since."""
_IS_EMBEDDED = "\n# and the file that is kept is not for TimeLock"
_AS_IT_WAS = {
    MIGRATE: f"{_STILL_ACTIVE}, and not that a node may migrate itself,{_NOTHING_LOST},{_IS_EMBEDDED}",
    REPAIR: f"{_STILL_ACTIVE},{_NOTHING_LOST},{_IS_EMBEDDED}",
    REHEARSE: f"{_STILL_ACTIVE},{_NOTHING_LOST},{_IS_EMBEDDED}",
    SERVER_LIST: "status.yml says that the store of the service is still invalidated, and that no run is unfinished,"
    "\n# and the file that is kept has the namespace of the other nodes",
}
"""The condition under which a held node may get its old file back, by playbook.

A rollback and a rename have none. They go on without a node that is held on record, and TimeLock would still serve it.
"""


def _by_hand(beside: Beside, playbook: str, kept: str) -> str:
    if playbook not in _AS_IT_WAS:
        return "Never release it by hand: a run may go on without this node, and then relies on this file."
    command = f"mv {shlex.quote(kept)} {shlex.quote(beside.path)} && rm {shlex.quote(beside.marker)}"
    return f"By hand, and only if {_AS_IT_WAS[playbook]}:\n#   {command}"


def render(beside: Beside, run: Run, since: str, sha256: str) -> bytes:
    """The file that replaces the configuration while the node is held."""
    kept = beside.kept(sha256)
    return f"""{HOLD_FIRST_LINE}
# The service {json.dumps(run.service)} is being moved between its embedded timestamps and TimeLock. A node that
# started now could issue timestamps a second time, so this node must stay down.
# held since: {since}
# by: {json.dumps(run.operator)}, run {json.dumps(run.run_id)}, epoch {run.epoch}
# To release it: the playbook atlasdb.timelock.resume finishes what was begun, and atlasdb.timelock.abort undoes it.
# {_by_hand(beside, run.playbook, kept)}
atlasdb-timelock-held: {_quoted(kept)}
""".encode()


def _quoted(text: str) -> str:
    """Quoted for YAML: like JSON, except that a character beyond 16 bits is not split into a pair."""
    escaped = (json.dumps(each)[1:-1] if ord(each) < 0x10000 else f"\\U{ord(each):08x}" for each in text)
    return f'"{"".join(escaped)}"'


def read_marker(beside: Beside) -> HoldMarker | None:
    """The marker of a held node; None if it is not held."""
    return disk.read_json(beside.marker, _KEYS)


def is_intact(beside: Beside, marker: HoldMarker) -> bool:
    """Whether the hold is in place and unchanged."""
    current = disk.read(beside.path)
    return current is not None and disk.sha256(current) == marker["hold_sha256"]


def is_original(beside: Beside, marker: HoldMarker) -> bool:
    """Whether the configuration file has the content that it had before the hold."""
    current = disk.read(beside.path)
    return current is not None and disk.sha256(current) == marker["sha256"]


def require_intact(beside: Beside, marker: HoldMarker | None) -> HoldMarker:
    """The marker. Raises Refusal proof-missing if the node is not held, hold-impossible if its hold was
    overwritten."""
    if marker is None:
        raise Refusal(
            "proof-missing", f"The node is not held (kept from starting): there is no {beside.marker}.", AGAIN
        )
    if not is_intact(beside, marker):
        raise Refusal("hold-impossible", f"{beside.path} has been rewritten while the node was held.", GIVE_BACK)
    return marker


def keep(beside: Beside, data: bytes, ownership: disk.Ownership) -> str:
    """Save ``data`` with ``ownership`` under a name made from its hash, and return that name.

    Raises Refusal config-changed rather than overwrite different content.
    """
    kept = beside.kept(disk.sha256(data))
    found = disk.read(kept)
    if found is not None and found != data:
        raise Refusal(
            "config-changed",
            f"{kept} was changed. It is the run's copy of {beside.path}, and no longer has the checksum in its name.",
            "Find who changed the copy, and stop that. Move the copy away: the next run makes a new one.",
        )
    if found is None or disk.Ownership.of(kept) != ownership:
        disk.write(kept, data, ownership)
    return kept


def read_kept(beside: Beside, sha256: str) -> bytes:
    """The original with this hash. Raises Refusal config-missing, or config-changed if it was altered."""
    kept = beside.kept(sha256)
    data = disk.read(kept)
    if data is None:
        raise Refusal("config-missing", f"{kept}, the original of {beside.path}, is not there.", _RESTORE)
    if disk.sha256(data) != sha256:
        raise Refusal("config-changed", f"{kept}, the original of {beside.path}, was changed.", _RESTORE)
    return data


def original_ownership(beside: Beside, marker: HoldMarker) -> disk.Ownership:
    """Owner, mode and attributes that the configuration had when it was held."""
    return disk.Ownership.of(beside.kept(marker["sha256"]))


def take(beside: Beside, run: Run, seen: ProcessSnapshot, was_running: bool) -> None:
    """Hold a node that is not held. Raises Refusal; the node is then not held."""
    require_plain(beside.path)
    original = disk.read(beside.path)
    if original is None:
        raise Refusal("config-missing", f"{beside.path} does not exist.")
    if is_hold(original):
        found = f"{beside.path} is a hold, but its marker {beside.marker} is gone."
        raise Refusal("hold-impossible", found, WHO_REMOVED_IT)
    ownership = disk.Ownership.of(beside.path)
    sha256 = disk.sha256(original)
    keep(beside, original, ownership)
    since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    text = render(beside, run, since, sha256)
    marker: HoldMarker = {
        **run.noted(), "since": since, "operator": run.operator,
        "kept": beside.kept(sha256), "sha256": sha256, "hold_sha256": disk.sha256(text), "mode": ownership.mode,
        "uid": ownership.uid, "gid": ownership.gid, "seen": seen, "was_running": was_running,
        "playbook": run.playbook,
    }  # fmt: skip
    with disk.prepared(beside.next, text, ownership):
        disk.write_json(beside.marker, marker)
        try:
            if disk.read(beside.path) != original:
                raise Refusal("config-changed", f"{beside.path} was changed at the very moment when it was to be held.")
            disk.move(beside.next, beside.path)
        except Refusal:
            if disk.read(beside.path) != text:
                disk.discard(beside.marker)
            raise


def retake(beside: Beside, marker: HoldMarker, also: str | None) -> bool:
    """Complete an interrupted hold, or undo an interrupted switch. Return whether anything changed.

    Raises Refusal hold-impossible unless the configuration is the hold, the original, or has the hash ``also``.
    """
    current = disk.read(beside.path)
    if current is not None and disk.sha256(current) == marker["hold_sha256"]:
        return False
    if current is None or disk.sha256(current) not in (marker["sha256"], also):
        raise Refusal("hold-impossible", f"{beside.path} has been rewritten while the node was held.", GIVE_BACK)
    require_plain(beside.path)
    keep(beside, current, disk.Ownership.of(beside.path))
    run = Run(marker["service"], marker["epoch"], marker["run_id"], marker["operator"], marker["playbook"])
    text = render(beside, run, marker["since"], marker["sha256"])
    if disk.sha256(text) != marker["hold_sha256"]:
        disk.write_json(beside.marker, {**marker, "hold_sha256": disk.sha256(text)})
    with disk.prepared(beside.next, text, original_ownership(beside, marker)):
        disk.move(beside.next, beside.path)
    return True
