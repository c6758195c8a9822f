# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a run ended for a service, according to the effects and looks in its journal."""

from __future__ import annotations

from datetime import datetime

from .. import journal
from ..bound import ACTIVE
from ..planning.facts import REVERSED
from ..planning.verdict import FAILED, MIGRATED, RENAMED
from ..proofs import SERVING
from ..steps import PUT_BACK, STOPS, steps_of, way_of

_DONE = (journal.CHANGED, journal.UNCHANGED)
_OUTCOMES = {"report": MIGRATED, "reverse_report": REVERSED, "rename_report": RENAMED}
"""The outcome of a service that has completed its last step, by that step's name."""


def ended(lines: list, plan: dict) -> dict:
    """``outcome``, ``ts``, ``fresh_before_start``, ``outage_seconds``, ``window_seconds`` and ``down_since``, as far as
    ``lines`` tell.

    ``plan`` is the service's. The result is empty if the journal has no effect on the service. A service has succeeded
    if its last effect, recording the outcome, was done. It counts as failed only if it was put back, or its last effect
    is not known to be done: a line may be missing only because it could not be written.
    """
    own = [line for line in lines if line["service"] == plan["service"]]
    effects = [line for line in own if "effect" in line]
    if not effects:
        return {}
    steps = steps_of(way_of(plan["todo"], [line["step"] for line in own]))
    stop, (first, others, last) = steps[1], steps[-3:]
    well = _at(own, last, "handover_record", _DONE)
    failed = effects[-1]["came"] not in _DONE or any(line["step"] == PUT_BACK for line in effects)
    told: dict = {"outcome": _OUTCOMES[last] if well else FAILED if failed else None}
    read = _seen(own, "read", journal.LOOKS["timestamp_info"])
    told["ts"] = None if read is None else _text(read.get("bound" if read.get("state") == ACTIVE else "backup"))
    fresh = _seen(own, "read_back", journal.LOOKS["timelock_info"])
    told["fresh_before_start"] = None if fresh is None else _text(fresh.get("fresh_timestamp"))
    began = _at(own, stop, "node_offline", (journal.BEGUN,))[:1]
    serves = _at(own, first, "node_online", _DONE)
    serves_again = [line["time"] for line in own if line["step"] == PUT_BACK and SERVING in _proofs(line)]
    measured = [] if began_earlier(own) else began
    told["outage_seconds"] = _between(measured, serves or serves_again[:1])
    gone = {line["node"] for line in own if line["step"] == stop and "process" in _proofs(line)}
    down = gone == set(plan["nodes"]) and not serves and not _at(own, PUT_BACK, "node_online", _DONE)
    told["down_since"] = began[0] if began and down else None
    told["window_seconds"] = _between(measured, _at(own, others, "node_online", _DONE) or serves) if well else None
    return {key: value for key, value in told.items() if value is not None}


def left_down(lines: list) -> dict:
    """The nodes that a run without a verdict has left down or held, by service.

    ``since`` is when they went down, or None if that was before this run.
    """
    down: dict = {}
    for line in lines:
        nodes = down.setdefault(line["service"], {})
        if line.get("effect") == journal.EFFECTS["node_offline"]:
            nodes.setdefault(line["node"], line["time"])
        elif _is_up(line):
            nodes.pop(line["node"], None)
    earlier = {name for name, own in journal.by_service(lines).items() if began_earlier(own)}
    return {
        name: {"nodes": list(nodes), "since": None if name in earlier else min(nodes.values())}
        for name, nodes in down.items()
        if nodes
    }


def _is_up(line: dict) -> bool:
    """Whether a line shows that its node serves, or was put back."""
    done = line.get("effect") == journal.EFFECTS["node_online"] and line["came"] in _DONE
    return done and (SERVING in _proofs(line) or line["step"] == PUT_BACK)


def began_earlier(effects: list) -> bool:
    """Whether the service's outage began before this run, because a node was already held and stopped.

    A run may look at a node more than once, so only the first look counts.
    """
    ends = [one for one in effects if one["came"] != journal.BEGUN and one["step"] in STOPS]
    stops = [one for one in ends if one.get("effect") == journal.EFFECTS["node_offline"]]
    return journal.UNCHANGED in {one["node"]: one["came"] for one in reversed(stops)}.values()


def _at(lines: list, step: str, module: str, came: tuple) -> list:
    """The times, in order, at which the effect of ``module`` in ``step`` had an outcome in ``came``."""
    effect = journal.EFFECTS[module]
    return [
        line["time"] for line in lines if (line["step"], line.get("effect")) == (step, effect) and line["came"] in came
    ]


def _proofs(line: dict) -> list:
    return [proof["kind"] for proof in line.get("proofs") or []]


def _seen(lines: list, step: str, look: str) -> dict | None:
    found = [line for line in lines if (line["step"], line.get("look"), line["came"]) == (step, look, journal.SEEN)]
    return found[-1] if found else None


def _text(number: int | None) -> str | None:
    return None if number is None else str(number)


def _between(began: list, ended_at: list) -> float | None:
    if not began or not ended_at:
        return None
    return round((datetime.fromisoformat(ended_at[-1]) - datetime.fromisoformat(began[0])).total_seconds(), 3)
