# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The report of a run as one self-contained HTML page."""

from __future__ import annotations

from collections import Counter
from datetime import datetime
from pathlib import Path

from jinja2 import Environment, FileSystemLoader, StrictUndefined
from markupsafe import Markup

from ...module_utils.planning.action_plan import describe_outcome
from ...module_utils.planning.outputs import verdict
from ...module_utils.planning.outputs.downtime import format_duration
from ...module_utils.planning.outputs.status import describe_unverified
from ...module_utils.planning.outputs.table import group_nodes_by_diff
from ...module_utils.planning.outputs.time_estimates import get_elapsed_seconds
from ...module_utils.planning.procedure import (
    MIGRATION,
    ONLINE_REPAIR,
    OUTCOMES,
    PROCEDURES,
    REHEARSAL,
    REPAIR,
    ROLLBACK,
)
from ...module_utils.planning.service_plan import ServicePlan
from ...module_utils.procedures import table as steps
from ...module_utils.report.outage import JournaledServiceRun
from ...module_utils.report.unchecked import UNPROVABLE
from ..output.manual_paths import add_manual_paths
from . import words
from .charts import SERIES, charts, find_zero_step
from .words import Reported

_OUTCOME_BY_PLAYBOOK = {procedure.playbook: procedure.outcome for procedure in (*PROCEDURES, REPAIR)}
_WAYS_OUT = ("resume.yml", "abort.yml")
_TONES = {**dict.fromkeys(OUTCOMES, "good"), verdict.FAILED: "bad", "refused": "bad"}


def page(report: dict) -> str:
    """Render the document ``report`` as HTML. All of the run's findings and inputs are escaped."""
    environment = Environment(
        loader=FileSystemLoader(Path(__file__).parent),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        finalize=_add_paths_to_text,
    )
    environment.filters.update(moment=_moment, clock=_clock, grouped=words.grouped, seconds=_seconds)
    way_back = report["playbook"] == ROLLBACK.playbook
    told = {
        name: Reported(ServicePlan.from_result(one), one["status"], one["end"])
        for name, one in report["services"].items()
    }
    services = [
        _service(name, service, f"service-{number}", way_back or service.plan.procedure.reactivates_bound)
        for number, (name, service) in enumerate(told.items(), 1)
    ]
    taken = [step for service in services for step in service["end"]["steps"]]
    began = min((step["began"] for step in taken), default=None)
    interrupted = [service["end"].get("interrupted") for service in services if service["end"]["failure"]]
    return environment.get_template("page.html.j2").render(
        report=report,
        services=services,
        began=began,
        took=began and _describe_whole_time(began, report["ended"]),
        steps_took=began and _describe_time_of_steps(taken, report["expected"]),
        headline=_headline([service["end"] for service in services], report["playbook"]),
        was_interrupted=any(interrupted),
        has_cause=not (interrupted and all(interrupted)),
        numbers=SERIES,
        unprovable=UNPROVABLE,
    )


def _add_paths_to_text(value: object) -> object:
    is_plain_text = isinstance(value, str) and not isinstance(value, Markup)
    return add_manual_paths(str(value)) if is_plain_text else value


def _describe_whole_time(began: str, ended: str) -> str:
    """Return the difference of the two times as the page shows them, which is without fractions of a second."""
    first, last = (datetime.fromisoformat(time).replace(microsecond=0) for time in (began, ended))
    return format_duration((last - first).total_seconds())


def _describe_time_of_steps(taken: list, expected: dict | None) -> str:
    """Return how long the steps took, without the last check. That is the time which the plan has estimated."""
    took = format_duration(get_elapsed_seconds(taken))
    return f"{took} (expected {format_duration(expected['run_seconds'])})" if expected else took


def _headline(ends: list, playbook: str) -> str:
    """Count as done only the services that have ended well, and name how the others have ended."""
    counts = Counter(map(_name_outcome, ends))
    if playbook in _WAYS_OUT or ONLINE_REPAIR.outcome in counts:
        return ", ".join(f"{count} {_name_services(count)} {what}" for what, count in counts.items())
    goal = describe_outcome(_OUTCOME_BY_PLAYBOOK.get(playbook, MIGRATION.outcome))
    done = counts.pop(goal, 0)
    share = f"{done} of {len(ends)}" if counts else str(done)
    others = [f"{count} {what}" for what, count in counts.items()]
    return ", ".join([f"{share} {_name_services(len(ends))} {goal}", *others])


def _name_services(count: int) -> str:
    return "service" if count == 1 else "services"


def _name_outcome(end: dict) -> str:
    return "interrupted" if end.get("interrupted") else describe_outcome(end["outcome"])


def _service(name: str, service: Reported, anchor: str, way_back: bool) -> dict:
    end = service.end
    way = steps.infer_procedure(service.plan.todo, [step["step"] for step in end["steps"]])
    return {
        "name": name,
        "titles": {step: steps.get_step_title(step, way) for step in steps.SHORT_TITLES},
        "anchor": anchor,
        "end": end,
        "outcome": _name_outcome(end),
        "tone": _TONES.get(end["outcome"], "still"),
        "words": words.in_short(service),
        "unverified": words.list_unverified(end),
        "warnings": [
            *describe_unverified({name: {"unverified": words.list_unverified(end)}}),
            *end.get("warnings", ()),
        ],
        "refusals": service.plan.refusals,
        "accepted": words.accepted(service),
        "noted": words.noted(service),
        "basis_of_proofs": words.list_basis_of_proofs(service),
        "facts": words.facts(service, way_back),
        "key_numbers": words.key_numbers(service, way_back),
        "outage": _outage(service),
        "zero_step": find_zero_step(end["steps"])["step"] if end["steps"] else None,
        "caption": words.caption(service),
        "proofs": words.proofs(service),
        "charts": [
            {key: Markup(value) if key != "width" and value else value for key, value in chart.items()}
            for chart in charts(end, steps.SHORT_TITLES)
        ],
        "has_new_files": end["outcome"] == service.plan.procedure.outcome and service.plan.procedure is not REHEARSAL,
        "diffs": [
            (nodes, [_line(line) for line in text.splitlines()])
            for nodes, text in group_nodes_by_diff(service.plan.diffs)
        ],
    }


def _outage(service: Reported) -> str:
    end = service.end
    if end["down_since"]:
        return f"down since {_clock(end['down_since'])}"
    if end["outage_seconds"] is None and JournaledServiceRun(service.plan, end["effects"]).began_with_nodes_down:
        return "began before this run"
    expected = end["outage_seconds"] and end["expected_seconds"]
    return _seconds(end["outage_seconds"]) + (f" (expected {_seconds(expected)})" if expected else "")


def _line(text: str) -> dict:
    if text.startswith(("+++", "---", "@@")):
        return {"tone": "head", "text": text}
    return {"tone": {"+": "new", "-": "old"}.get(text[:1], ""), "text": text}


def _moment(time: str) -> str:
    return f"{datetime.fromisoformat(time):%Y-%m-%d %H:%M:%S} UTC"


def _clock(time: str) -> str:
    return datetime.fromisoformat(time).strftime("%H:%M:%S.%f")[:-3]


def _seconds(number: float | None) -> str:
    return "–" if number is None else f"{number:.1f} s"
