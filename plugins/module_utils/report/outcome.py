# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a run ended for a service, according to the effects and looks in its journal."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ..bound import ACTIVE
from ..planning.outputs.verdict import FAILED, as_text
from ..planning.service_plan import ServicePlan, service_plans
from ..procedures.table import PUT_BACK
from ..run import journal
from ..run.journal_line import Line
from .outage import (
    DONE,
    Part,
    began_earlier,
    earlier_parts,
    has_come_up,
    node_times,
    outage_of,
    part_in,
    seconds_between,
)


def ends_of(lines: Mapping[str, list[Line]], services: Mapping, directory: str) -> dict:
    """``ended`` and ``node_times`` for each of the planned ``services``, from a run's ``lines`` by service.

    The outage of a resumed run began in an earlier one, whose journal is looked for in ``directory``.
    """
    plans = service_plans(services)
    begun = {name: Part(plan, lines[name]) for name, plan in plans.items() if lines[name]}
    earlier = earlier_parts(directory, begun)
    ends = {name: ended(lines[name], plan, earlier.get(name, ())) for name, plan in plans.items()}
    for name, part in begun.items():
        ends[name]["node_times"] = node_times([*earlier[name], part])
    return ends


def ended(lines: list[Line], plan: ServicePlan, earlier: Sequence[Part] = ()) -> dict:
    """``outcome``, ``ts``, ``fresh_before_start``, ``outage_seconds``, ``window_seconds`` and ``down_since``, as far as
    ``lines`` and the ``earlier`` runs tell.

    ``plan`` is the service's. The result is empty if the journal has no effect on the service. A service has succeeded
    if its last effect, recording the outcome, was done. It counts as failed only if it was put back, or its last effect
    is not known to be done: a line may be missing only because it could not be written.
    """
    own = [line for line in lines if line["service"] == plan.service]
    effects = [line for line in own if "effect" in line]
    if not effects:
        return {}
    part = Part(plan, own)
    last = part.steps[-1]
    well = _at(own, last, "handover_record", DONE)
    failed = effects[-1]["came"] not in DONE or any(line["step"] == PUT_BACK for line in effects)
    told: dict = {"outcome": plan.procedure.outcome if well else FAILED if failed else None}
    read = _seen(own, "read", journal.LOOKS["timestamp_info"])
    told["ts"] = None if read is None else as_text(read.get("bound" if read.get("state") == ACTIVE else "backup"))
    fresh = _seen(own, "read_back", journal.LOOKS["timelock_info"])
    told["fresh_before_start"] = None if fresh is None else as_text(fresh.get("fresh_timestamp"))
    outage = outage_of([*earlier, part])
    if outage and outage.since:
        told["down_since"] = outage.since if outage.gone == set(plan.nodes) else None
    elif outage and outage.began:
        told["outage_seconds"] = outage.seconds
        started = [change.time for change in part.changes if not change.is_stop]
        if well and started and not outage.down:
            told["window_seconds"] = seconds_between(outage.began, started[-1])
    return {key: value for key, value in told.items() if value is not None}


def left_down(lines: list[Line]) -> dict:
    """The nodes that a run without a verdict has left down or held, by service.

    ``since`` is when they went down, or None if that was before this run.
    """
    down: dict = {}
    for line in lines:
        nodes = down.setdefault(line["service"], {})
        if line.get("effect") == journal.EFFECTS["node_offline"]:
            nodes.setdefault(line["node"], line["time"])
        elif has_come_up(line):
            nodes.pop(line["node"], None)
    earlier = {name for name, own in journal.by_service(lines).items() if _found_down(own, name)}
    return {
        name: {"nodes": list(nodes), "since": None if name in earlier else min(nodes.values())}
        for name, nodes in down.items()
        if nodes
    }


def _found_down(lines: list[Line], service: str) -> bool:
    part = part_in(lines, service)
    return part.finds_nodes_down if part else began_earlier(lines)


def _at(lines: list[Line], step: str, module: str, came: tuple) -> list:
    """The times, in order, at which the effect of ``module`` in ``step`` had an outcome in ``came``."""
    effect = journal.EFFECTS[module]
    return [
        line["time"] for line in lines if (line["step"], line.get("effect")) == (step, effect) and line["came"] in came
    ]


def _seen(lines: list[Line], step: str, look: str) -> Line | None:
    found = [line for line in lines if (line["step"], line.get("look"), line["came"]) == (step, look, journal.SEEN)]
    return found[-1] if found else None
