# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rebuilds a report's input from the journal of a run that was killed before its verdict."""

from __future__ import annotations

import time
from datetime import datetime
from typing import cast

from ..planning.outputs.failed_services import build_report_commands, list_commands_after_interruption
from ..planning.outputs.verdict import FAILED, Terminal, verdict
from ..planning.service_plan import RunPlan, ServicePlan, parse_service_plans
from ..procedures.table import RECOVERY_STEP
from ..run import journal
from ..run.holder import YOUNG_SECONDS, holder_gone
from ..run.journal_line import JournalLine
from ..run.operation import Result
from .outcome import ended, left_down


def has_run_ended(lines: list[JournalLine]) -> bool:
    """Return whether a journal's run has ended: its processes have exited, or it has written nothing for long.

    Services that move side by side have a process each.
    """
    if not lines:
        return False
    holders = [line["holder"] for line in lines if line.get("holder")]
    silent_seconds = time.time() - datetime.fromisoformat(lines[-1]["time"]).timestamp()
    return (bool(holders) and all(map(holder_gone, holders))) or silent_seconds > YOUNG_SECONDS


def rebuild_report_input(lines: list[JournalLine], terminal: Terminal | None = None) -> Result | None:
    """Rebuild the input of ``handover_report`` from the journal ``lines`` of a run that was killed.

    It has the run's ``plan``, ``verdict`` and settings, when it ``ended``, and its user in ``of``.

    The result covers the services that the run had begun. It is None if the ``lines`` have no plan, because the run
    reached no service or an earlier version wrote them.
    """
    planned = [line for line in lines if "plan" in line]
    if not planned:
        return None
    last = planned[-1]
    services = {name: service for line in planned for name, service in line["plan"]["services"].items()}
    plan = cast(RunPlan, {**last["plan"], "run_id": last["run"], "services": services})
    down = left_down(lines)
    registered = {
        name: _rebuild_registered_results(lines, service, down.get(name))
        for name, service in parse_service_plans(services).items()
    }
    settings = {key: last[key] for key in journal.SETTINGS}
    ended_at = {"ended": lines[-1]["time"], "of": last["by"]}
    terminal = terminal or Terminal()
    run_verdict = verdict(plan, registered, {}, False, None, terminal)
    for name in (name for name, end in run_verdict["services"].items() if end["outcome"] == FAILED):
        next_commands = list_commands_after_interruption([ServicePlan.from_result(services[name])], last["playbook"])
        run_verdict["services"][name].update(build_report_commands(next_commands, terminal.command_for))
        run_verdict["services"][name]["interrupted"] = not _is_refusal(_find_last_step_line(lines, name))
    return {"plan": plan, "verdict": run_verdict, **settings, **ended_at}


def _rebuild_registered_results(lines: list[JournalLine], service: ServicePlan, down: Result | None) -> Result:
    """Return the results that the service's coordinator would have registered at the end, rebuilt from the journal."""
    service_lines = [line for line in lines if line["service"] == service.service]
    if ended(service_lines, service).get("outcome", FAILED) != FAILED:
        return {"timelock_released": {"epoch": service_lines[-1].get("epoch")}}
    last = _find_last_step_line(lines, service.service)
    refused = _is_refusal(last)
    code = last["code"] if refused else "unexpected"
    msg = f"{code}: {last['found']}" if refused else "The run was interrupted, or killed, in or just after this step."
    summary = (
        f"told to stop, and not seen to serve again: {', '.join(down['nodes'])}"
        if down
        else "no node is known to be down"
    )
    return {
        "timelock_failure": {"step": last["step"], "code": code, "msg": msg},
        "timelock_recovery": {"words": summary},
        "timelock_invalidated": {"accepted_unproven": _find_reason_for_waived_proof(service_lines)},
    }


def _find_last_step_line(lines: list[JournalLine], service: str) -> JournalLine:
    """Return the service's last journal line, not counting the recovery step that follows a failure."""
    return [line for line in lines if line["service"] == service and line["step"] != RECOVERY_STEP][-1]


def _is_refusal(line: JournalLine) -> bool:
    return line["came"] == journal.REFUSED and "found" in line


def _find_reason_for_waived_proof(lines: list[JournalLine]) -> str | None:
    return next((line["accepted_unproven"] for line in lines if line.get("accepted_unproven")), None)
