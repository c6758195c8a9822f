# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The append-only journal of a run.

A line of JSON is written before and after every effect, and at every look at a store or at TimeLock.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import socket
import time
from collections import defaultdict
from collections.abc import Iterable, Iterator
from datetime import datetime, timezone
from typing import Final, cast

from .. import sizes
from ..stores.record import JournalEntrySummary
from ..stores.session_names import describe_sessions
from .holder import user_name
from .journal_line import JournalLine, JournalLineOrigin, LoggedProof
from .operation import went_wrong

EFFECTS = {
    "handover_record": "record",
    "client_config": "configure",
    "node_offline": "stop",
    "kvs_login": "fence",
    "timelock_fast_forward": "fast-forward",
    "timestamp_invalidate": "invalidate",
    "timestamp_restore": "restore",
    "timestamp_open": "open",
    "node_online": "start",
}
"""The journal's name for each module that playbooks use to change something outside the controller."""

LOOKS = {
    "fleet_plan": "plan",
    "timestamp_info": "store",
    "kvs_sessions_info": "sessions",
    "timelock_info": "timelock",
}
"""The journal's name for each module that looks at a store or at TimeLock in a handover."""

BEGUN = "begun"
SEEN = "seen"
CHANGED = "changed"
UNCHANGED = "unchanged"
REFUSED = "refused"
UNKNOWN = "unknown"
"""The outcomes of an effect. UNKNOWN is no answer, or a failure without a code, so anything may have happened."""

_TOLD: Final = (
    "code", "found", "before", "after", "epoch", "holder", "fresh_timestamp", "started", "ended", "accepted_unproven",
    "standbys", "seconds", "served_for", "still_serves", "serves_in_part",
)  # fmt: skip
_TOLD_OF_A_LOOK: Final = (
    "code", "found", "state", "store", "bound", "backup", "corroboration", "fresh_timestamp", "leader", "unseen",
    "standbys",
)  # fmt: skip
_TOLD_OF_A_PROOF: Final = (
    "kind", "node", "seen_before", "detail", "fresh_timestamp", "listening", "health", "timelock",
)  # fmt: skip

_NOT_TOLD_OF_A_PLAN = ("table", "unchecked", "diff_lines", "changed", "boot_id", "invocation")

SETTINGS: Final = ("playbook", "server_version", "validate_certs")

_TURN_SECONDS = 2.0

_SHORT: Final = ("time", "step", "node", "effect", "came", "code")

_OF_EVERY_LINE = ("time", "service", "step", "came")


def entry(effect: str, who: JournalLineOrigin, result: dict | None = None) -> JournalLine:
    """A journal line for the start of ``effect``, or for its ``result``."""
    line: JournalLine = {**_line(who), "effect": effect, "came": BEGUN if result is None else _end(result)}
    if result is None:
        return line
    for key in _TOLD:
        if result.get(key) is not None:
            line[key] = result[key]
    diff, seen = result.get("diff"), result.get("seen")
    if isinstance(diff, dict) and isinstance(diff.get("after"), dict):
        line["after"] = diff["after"]
    if isinstance(seen, dict):
        line["before"] = {"listening": seen.get("listening"), "connected": seen.get("connected"), "pids": _pids(seen)}
    if warnings := [one for one in result.get("warnings") or () if isinstance(one, str)]:
        line["warnings"] = warnings
    return _with_proofs(line, result)


def look_entry(look: str, who: JournalLineOrigin, result: dict, seconds: float) -> JournalLine:
    """A journal line for a ``look`` that took ``seconds``: what it saw, or why it failed."""
    seen = (result.get("services") or {}).get(who["service"]) or {} if look == LOOKS["fleet_plan"] else result
    came = SEEN if _end(result) in (CHANGED, UNCHANGED) else _end(result)
    line: JournalLine = {**_line(who), "look": look, "took": round(seconds, 3), "came": came}
    for key in _TOLD_OF_A_LOOK:
        if seen.get(key) is not None:
            line[key] = seen[key]
    if result.get("sessions"):
        line["sessions"] = describe_sessions(result["sessions"])
    return _with_proofs(line, result)


def with_plan(line: JournalLine, plan: dict, settings: dict) -> JournalLine:
    """The journal ``line`` of a service's planning, with the ``plan`` and the SETTINGS that a report needs.

    A killed run leaves them nowhere else.
    """
    line = line.copy()
    line["plan"] = {key: value for key, value in plan.items() if key not in _NOT_TOLD_OF_A_PLAN}
    for key in SETTINGS:
        line[key] = settings.get(key)
    return line


def _line(who: JournalLineOrigin) -> JournalLine:
    line = cast(JournalLine, who.copy())
    line["by"] = f"{user_name()}@{socket.gethostname()}"
    return line


def _iso(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, timezone.utc).isoformat(timespec="milliseconds")


def _end(result: dict) -> str:
    if went_wrong(result):
        return REFUSED if result.get("code") and not result.get("fate_unknown") else UNKNOWN
    return CHANGED if result.get("changed") else UNCHANGED


def _with_proofs(line: JournalLine, result: dict) -> JournalLine:
    given = [*(result.get("proofs") or [result.get("proof")]), result.get("timelock_proof")]
    proofs = [_proof(proof) for proof in given if proof]
    return {**line, "proofs": proofs} if proofs else line


def _proof(proof: dict) -> LoggedProof:
    told: LoggedProof = {}
    for key in _TOLD_OF_A_PROOF:
        if proof.get(key) is not None:
            told[key] = proof[key]
    if "pids" in proof:
        told["pids"] = _pids(proof)
    if "taken" in proof:
        told["taken"] = _iso(proof["taken"]["wall"])
    return told


def _pids(seen: dict) -> list:
    return [process["pid"] for process in seen.get("pids") or []]


def append(path: str, line: JournalLine) -> None:
    """Append ``line`` with the time to the journal in one write. Raises OSError.

    An effect's line is synced, so that it survives a crash of the machine.
    """
    path = _as_an_option(path)
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
    try:
        with _in_turn(descriptor):
            os.write(descriptor, as_bytes(line))
        if "effect" in line:
            os.fsync(descriptor)
    finally:
        os.close(descriptor)


def as_bytes(line: JournalLine) -> bytes:
    """``line`` with the time, as a journal has it."""
    return f"{json.dumps({'time': _iso(time.time()), **line}, default=str)}\n".encode()


def _as_an_option(path: str) -> str:
    """``path`` with ~ and $HOME expanded, as Ansible does for the report's folder, which holds the journal."""
    return os.path.expanduser(os.path.expandvars(path))


@contextlib.contextmanager
def _in_turn(descriptor: int) -> Iterator[None]:
    """Lock the journal, so that lines are in time order.

    The block runs unlocked if a suspended writer keeps the lock, or the file system has no locks.
    """
    deadline = time.monotonic() + _TURN_SECONDS
    while True:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            if time.monotonic() < deadline:
                time.sleep(0.001)
                continue
        except OSError:
            pass
        break
    yield
    with contextlib.suppress(OSError):
        fcntl.flock(descriptor, fcntl.LOCK_UN)


def read(path: str, service: str | None = None) -> list[JournalLine]:
    """The lines of a journal, except those truncated by a crash or a full disk; empty if there is no file.

    With ``service``, lines that do not name it are not parsed: a fleet's journal is long. Raises OSError, also for a
    journal past its limit.
    """
    named = b"" if service is None else json.dumps(service).encode()
    try:
        with sizes.open_regular_file(_as_an_option(path), sizes.JOURNAL_LIMIT) as file:
            return parse(text for text in file if named in text)
    except FileNotFoundError:
        return []


def parse(texts: Iterable[bytes]) -> list[JournalLine]:
    """The lines of a journal that are whole."""
    lines = []
    for text in texts:
        with contextlib.suppress(ValueError, RecursionError):
            lines.append(json.loads(text.decode(errors="replace")))
    return [line for line in lines if isinstance(line, dict) and all(key in line for key in _OF_EVERY_LINE)]


def patch_file(folder: str, run_id: str, node: str) -> str:
    """Where a run leaves its change to the configuration of a node, beside the journal."""
    return os.path.join(folder, f"{run_id}.{node.replace(os.sep, '-')}.patch")


def by_service(lines: Iterable[JournalLine]) -> dict[str, list[JournalLine]]:
    """The lines grouped by service. An unknown name gives an empty list."""
    found = defaultdict(list)
    for line in lines:
        found[line["service"]].append(line)
    return found


def short(lines: Iterable[JournalLine], service: str) -> list[JournalEntrySummary]:
    """The effects of a run on ``service``, in order, one item each. An effect with no recorded end stays BEGUN."""
    effects: dict[int, JournalEntrySummary] = {}
    under_way: dict[tuple[str, str, str], list[int]] = {}
    for number, line in enumerate(lines):
        if line["service"] != service or "effect" not in line:
            continue
        told: JournalEntrySummary = {}
        for key in _SHORT:
            if key in line:
                told[key] = line[key]
        effects[number] = told

        # The end of an effect takes the place of its beginnings.
        effect = (line["step"], line.get("node", ""), line["effect"])
        if line["came"] == BEGUN:
            under_way.setdefault(effect, []).append(number)
        else:
            for beginning in under_way.pop(effect, ()):
                del effects[beginning]
    return list(effects.values())
