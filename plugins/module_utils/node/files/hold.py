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

from ... import sentences
from ...refusal import Refusal, Unproved
from ...snapshot import HoldMarker, ProcessSnapshot
from . import disk
from .epoch import MIGRATE, REHEARSE, REPAIR, Run
from .names import HOLD_FIRST_LINE, Beside, is_hold
from .plain_file import require_plain

_RESTORE = "Restore the kept file from a backup, under the same name. Do not start the node by hand."
_KEYS = (
    "service", "epoch", "run_id", "since", "operator", "kept", "sha256", "hold_sha256", "mode", "uid", "gid", "seen",
    "was_running", "playbook",
)  # fmt: skip
_CHECKLIST = f"""\
#   1. {sentences.NO_RUN_IS_ALIVE}
#   2. {sentences.ALL_NODES_ARE_KNOWN}
#   3. {sentences.NO_CLIENT_RUNS}
#   4. {sentences.NO_FILE_IS_FOR_TIMELOCK}
#   5. {sentences.ONE_ELECTION_COVERS_ALL}
#   6. {sentences.STORE_IS_THE_SAME}
#   7. {sentences.STORE_IS_ACTIVE}
#      PostgreSQL returns one number for: SELECT last_allocated FROM _timestamp;
#      Cassandra returns 16 hex digits in the row whose column1 is 0x7473 for:
#        CONSISTENCY QUORUM; SELECT column1, value FROM "_timestamp";"""
"""When the nodes may be restored without a playbook. No line needs one, and each is safe only with all the others."""


def _by_hand(beside: Beside, playbook: str, kept: str) -> str:
    # Every line of the checklist may be true of a store whose bound is too low.
    if playbook == REPAIR:
        return "Never release it by hand: until the repair has finished, a node that starts may repeat timestamps."
    # The other playbooks go on without a node that is held on record, and TimeLock would still serve it.
    if playbook not in (MIGRATE, REHEARSE):
        return "Never release it by hand: a run may continue without this node, and relies on it staying down."
    return f"""If no playbook can run, restore the nodes by hand, but only if you are sure of every line:
{_CHECKLIST}
# Then run the command from its own held file on every held node. On this node it is:
#   mv {shlex.quote(kept)} {shlex.quote(beside.path)} && rm {shlex.quote(beside.marker)}
# Then undo a fence, if there is one, and start the nodes.
# For the fence, see 'A service has a fence' in the manual of the Ansible collection atlasdb.timelock.
# Run atlasdb.timelock.abort as soon as you can."""


def render(beside: Beside, run: Run, since: str, sha256: str) -> bytes:
    """The file that replaces the configuration while the node is held."""
    kept = beside.kept(sha256)
    return f"""{HOLD_FIRST_LINE}
# A run is changing where the service {json.dumps(run.service)} gets its timestamps. This file keeps the node down,
# because a node that started now could repeat timestamps and corrupt data. The last line names the kept original.
# held since: {since}
# by: {json.dumps(run.operator)}, run {json.dumps(run.run_id)}, epoch {run.epoch}
# To release it, run the playbook atlasdb.timelock.resume (finishes the run) or atlasdb.timelock.abort (undoes it).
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
    if current is None:
        return False
    # ``withdraw_checklist`` may have been cut short before it could note the hash of its text.
    return disk.sha256(current) == marker["hold_sha256"] or current == _render_again(beside, marker)


def _render_again(beside: Beside, marker: HoldMarker) -> bytes:
    """The text that this release would write for the hold of ``marker``."""
    run = Run(marker["service"], marker["epoch"], marker["run_id"], marker["operator"], marker["playbook"])
    return render(beside, run, marker["since"], marker["sha256"])


def is_original(beside: Beside, marker: HoldMarker) -> bool:
    """Whether the configuration file has the content that it had before the hold."""
    current = disk.read(beside.path)
    return current is not None and disk.sha256(current) == marker["sha256"]


def refuse_rewritten(beside: Beside) -> Refusal:
    found = f"{beside.path} has been rewritten while the node was held."
    return Refusal("hold-impossible", found, sentences.RESTORE_KEPT_FILE)


def refuse_missing_marker(beside: Beside) -> Refusal:
    do = "Find out who removed the marker. Then read the held file: it says whether and how you may restore the node."
    return Refusal("hold-impossible", f"{beside.path} is a held file, but its marker {beside.marker} is missing.", do)


def require_intact(beside: Beside, marker: HoldMarker | None) -> HoldMarker:
    """The marker. Raises Refusal proof-missing if the node is not held, hold-impossible if its hold was
    overwritten."""
    if marker is None:
        found = f"The node is not held: its marker file {beside.marker} is missing."
        raise Unproved(found, do=sentences.REPEAT_WITHOUT_RELEASE)
    if not is_intact(beside, marker):
        raise refuse_rewritten(beside)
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
            f"{kept}, the kept copy of {beside.path}, was changed: it no longer matches the checksum in its name.",
            "Find what changed the copy, and pause it. Then move the copy away: the next run makes a new one.",
        )
    if found is None or disk.Ownership.of(kept) != ownership:
        disk.write(kept, data, ownership)
    return kept


def read_kept(beside: Beside, sha256: str) -> bytes:
    """The original with this hash. Raises Refusal config-missing, or config-changed if it was altered."""
    kept = beside.kept(sha256)
    data = disk.read(kept)
    if data is None:
        raise Refusal("config-missing", f"{kept}, the kept original of {beside.path}, is missing.", _RESTORE)
    if disk.sha256(data) != sha256:
        raise Refusal("config-changed", f"{kept}, the kept original of {beside.path}, was changed.", _RESTORE)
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
        raise refuse_missing_marker(beside)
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
                raise Refusal("config-changed", f"{beside.path} was changed just as the run began to hold the node.")
            disk.move(beside.next, beside.path)
        except Refusal:
            if disk.read(beside.path) != text:
                disk.discard(beside.marker)
            raise


def retake(beside: Beside, marker: HoldMarker, also: str | None) -> bool:
    """Complete an interrupted hold, or undo an interrupted switch. Return whether anything changed.

    Raises Refusal hold-impossible unless the configuration is the hold, the original, or has the hash ``also``.
    """
    if is_intact(beside, marker):
        return False
    current = disk.read(beside.path)
    if current is None or disk.sha256(current) not in (marker["sha256"], also):
        raise refuse_rewritten(beside)
    require_plain(beside.path)
    keep(beside, current, disk.Ownership.of(beside.path))
    text = _render_again(beside, marker)
    if disk.sha256(text) != marker["hold_sha256"]:
        disk.write_json(beside.marker, {**marker, "hold_sha256": disk.sha256(text)})
    with disk.prepared(beside.next, text, original_ownership(beside, marker)):
        disk.move(beside.next, beside.path)
    return True


def withdraw_checklist(beside: Beside) -> bool:
    """Make an intact hold that of a repair, whose file offers no release. Return whether anything changed.

    The hold may be from a migration, or from an earlier release. It is intact after each of the three writes.
    """
    marker = require_intact(beside, read_marker(beside))
    of_repair: HoldMarker = {**marker, "playbook": REPAIR}
    text = _render_again(beside, of_repair)
    if disk.sha256(text) == marker["hold_sha256"]:
        return False
    disk.write_json(beside.marker, of_repair)
    with disk.prepared(beside.next, text, original_ownership(beside, marker)):
        disk.move(beside.next, beside.path)
    disk.write_json(beside.marker, {**of_repair, "hold_sha256": disk.sha256(text)})
    return True
