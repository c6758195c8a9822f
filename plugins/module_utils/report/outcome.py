# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a run ended for a service, according to the effects and looks in its journal."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ..bound import ACTIVE
from ..planning.outputs.verdict import FAILED, as_text
from ..planning.service_plan import ServicePlan, parse_service_plans
from ..procedures.table import RECOVERY_STEP
from ..run import journal
from ..run.journal_line import JournalLine
from .history import list_warnings
from .outage import (
    SUCCESS_OUTCOMES,
    JournaledServiceRun,
    compute_node_downtimes,
    compute_outage,
    did_outage_begin_earlier,
    find_earlier_runs,
    get_seconds_between,
    parse_service_run,
    shows_successful_start,
)


def ends_of(lines: Mapping[str, list[JournalLine]], services: Mapping, directory: str) -> dict:
    """``ended``, ``node_times`` and ``warnings`` of the planned ``services``, from a run's ``lines`` by service.

    The outage of a resumed run began in an earlier one, whose journal is looked for in ``directory``.
    """
    plans = parse_service_plans(services)
    begun = {name: JournaledServiceRun(plan, lines[name]) for name, plan in plans.items() if lines[name]}
    earlier = find_earlier_runs(directory, begun)
    ends = {name: ended(lines[name], plan, earlier.get(name, ())) for name, plan in plans.items()}
    for name, part in begun.items():
        ends[name]["node_times"] = compute_node_downtimes([*earlier[name], part])
        ends[name]["warnings"] = list_warnings(lines[name])
    return ends


def ended(lines: list[JournalLine], plan: ServicePlan, earlier: Sequence[JournaledServiceRun] = ()) -> dict:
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
    part = JournaledServiceRun(plan, own)
    last = part.procedure_steps[-1], journal.EFFECTS["handover_record"]
    well = any((line["step"], line["effect"]) == last and line["came"] in SUCCESS_OUTCOMES for line in effects)
    failed = effects[-1]["came"] not in SUCCESS_OUTCOMES or any(line["step"] == RECOVERY_STEP for line in effects)
    told: dict = {"outcome": plan.procedure.outcome if well else FAILED if failed else None}
    read = _seen(own, "read", journal.LOOKS["timestamp_info"])
    told["ts"] = None if read is None else as_text(read.get("bound" if read.get("state") == ACTIVE else "backup"))
    fresh = _seen(own, "read_back", journal.LOOKS["timelock_info"])
    told["fresh_before_start"] = None if fresh is None else as_text(fresh.get("fresh_timestamp"))
    outage = compute_outage([*earlier, part])
    if outage and outage.since:
        told["down_since"] = outage.since if outage.gone == set(plan.nodes) else None
    elif outage and outage.began:
        told["outage_seconds"] = outage.seconds
        started = [change.time for change in part.node_events if not change.is_stop]
        if well and started and not outage.down:
            told["window_seconds"] = get_seconds_between(outage.began, max(started[-1], outage.ended or ""))
    return {key: value for key, value in told.items() if value is not None}


def left_down(lines: list[JournalLine]) -> dict:
    """The nodes that a run without a verdict has left down or held, by service.

    ``since`` is when they went down, or None if that was before this run.
    """
    down: dict = {}
    for line in lines:
        nodes = down.setdefault(line["service"], {})
        if line.get("effect") == journal.EFFECTS["node_offline"]:
            nodes.setdefault(line["node"], line["time"])
        elif shows_successful_start(line):
            nodes.pop(line["node"], None)
    earlier = {name for name, own in journal.by_service(lines).items() if _found_down(own, name)}
    return {
        name: {"nodes": list(nodes), "since": None if name in earlier else min(nodes.values())}
        for name, nodes in down.items()
        if nodes
    }


def _found_down(lines: list[JournalLine], service: str) -> bool:
    part = parse_service_run(lines, service)
    return part.began_with_nodes_down if part else did_outage_begin_earlier(lines)


def _seen(lines: list[JournalLine], step: str, look: str) -> JournalLine | None:
    found = [line for line in lines if (line["step"], line.get("look"), line["came"]) == (step, look, journal.SEEN)]
    return found[-1] if found else None
