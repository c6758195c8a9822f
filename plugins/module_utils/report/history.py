# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run's effects on a service and its observations, from the run's journal."""

from __future__ import annotations

from datetime import datetime, timedelta

from ..run import journal
from ..run.journal_line import JournalLine, LoggedProof

BOUND = "bound"
BACKUP = "backup"
FRESH = "fresh"
_NUMBERS = {"bound": BOUND, "backup": BACKUP, "fresh_timestamp": FRESH}

_OF_A_SERVICE = ("sessions", "timelock")
_OF_ABSENCE = ("process", "kvs_sockets")


def history(lines: list[JournalLine], service: str) -> dict:
    """``effects``, ``steps``, ``numbers``, ``witnesses`` and ``proofs`` of ``service``, each in the order of time.

    ``standbys`` says who had the last invalidation or restored bound before the nodes were started. ``warnings``
    are what its effects have noticed.
    """
    own = [line for line in lines if line["service"] == service]
    return {
        "effects": journal.short(lines, service),
        "steps": _steps(own),
        "numbers": _numbers(own),
        "witnesses": _witnesses(own),
        "proofs": _proofs(own),
        "standbys": _standbys(own),
        "warnings": list_warnings(own),
    }


def list_warnings(lines: list[JournalLine]) -> list[str]:
    """Return each warning in the ``lines`` once, after the name of its node."""
    return list(dict.fromkeys(f"{line['node']}: {one}" for line in lines for one in line.get("warnings", ())))


def _steps(lines: list[JournalLine]) -> list:
    """The steps that had an effect or a look, each with the times when it ``began`` and ``ended``."""
    steps: dict = {}
    for line in lines:
        ended = datetime.fromisoformat(line["time"])
        began = ended - timedelta(seconds=line.get("took", 0))
        step = steps.setdefault(line["step"], {"began": began, "ended": ended})
        step.update(began=min(step["began"], began), ended=max(step["ended"], ended))
    return [
        {
            "step": name,
            **{key: moment.isoformat(timespec="milliseconds") for key, moment in step.items()},
            "seconds": round((step["ended"] - step["began"]).total_seconds(), 3),
        }
        for name, step in steps.items()
    ]


def _numbers(lines: list[JournalLine]) -> list:
    """Every bound, backup and fresh timestamp that was seen, as decimal text, with its time and step."""
    seen: list = []
    begun = {}
    for line in lines:
        time, effect = line["time"], line.get("effect")
        if line["came"] == journal.BEGUN:
            begun[effect] = time
            continue
        before = line.get("before")
        if effect == journal.EFFECTS["timelock_fast_forward"]:
            before = {"fresh_timestamp": before}
        # The state that an effect found is dated at the effect's start.
        for state, when in ((before, begun.get(effect, time)), (line, time), (line.get("after"), time)):
            if isinstance(state, dict):
                seen += [(when, line["step"], what, state.get(key)) for key, what in _NUMBERS.items()]
    return [
        {"time": when, "step": step, "what": what, "number": str(number)}
        for when, step, what, number in seen
        if number is not None
    ]


def _witnesses(lines: list[JournalLine]) -> list:
    """The store's other numbers when the final bound was read, which must not exceed it."""
    reads = [line["corroboration"] for line in lines if line["step"] == "read" and "corroboration" in line]
    return [{**one, "number": str(one["number"])} for one in (reads[-1] if reads else [])]


def _standbys(lines: list[JournalLine]) -> list:
    seen = [line["standbys"] for line in lines if "standbys" in line and line["step"] != "reverse_open"]
    return seen[-1] if seen else []


def _proofs(lines: list[JournalLine]) -> list:
    """Every proof in the journal.

    ``time`` is when it was logged, ``taken`` when its age starts, and ``before`` what the probe saw beforehand.
    ``started`` says whether a node that had to serve was started for that.
    """
    return [
        {"time": line["time"], "step": line["step"], **_proof(line, proof)}
        for line in lines
        for proof in line.get("proofs") or []
    ]


def _proof(line: JournalLine, proof: LoggedProof) -> dict:
    told = {**proof, "node": None if proof["kind"] in _OF_A_SERVICE else line["node"]}
    if proof["kind"] in _OF_ABSENCE and line.get("before"):
        told["before"] = line["before"]
    if "started" in line:
        told["started"] = line["started"]
    if "fresh_timestamp" in told:
        told["fresh_timestamp"] = str(told["fresh_timestamp"])
    return told
