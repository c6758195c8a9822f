# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rebuilds a report's input from the journal of a run that was killed before its verdict."""

from __future__ import annotations

import time
from datetime import datetime
from typing import cast

from ..planning.outputs.failed_services import after_interruption, commands_of
from ..planning.outputs.verdict import FAILED, Terminal, verdict
from ..planning.service_plan import RunPlan, ServicePlan, service_plans
from ..procedures.table import PUT_BACK
from ..run import journal
from ..run.holder import YOUNG_SECONDS, holder_gone
from ..run.journal_line import Line
from ..run.operation import Result
from .outcome import ended, left_down


def is_over(lines: list[Line]) -> bool:
    """Whether a run has ended: its process is gone, or it has written nothing for a long time.

    Services that move side by side have a process each.
    """
    if not lines:
        return False
    holders = [line["holder"] for line in lines if line.get("holder")]
    silent = time.time() - datetime.fromisoformat(lines[-1]["time"]).timestamp()
    return (bool(holders) and all(map(holder_gone, holders))) or silent > YOUNG_SECONDS


def report_input_from_journal(lines: list[Line], terminal: Terminal | None = None) -> Result | None:
    """The run's ``plan``, ``verdict`` and settings for ``handover_report``, when it ``ended``, and its user in ``of``.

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
    voices = {name: _recorded(lines, service, down.get(name)) for name, service in service_plans(services).items()}
    settings = {key: last[key] for key in journal.SETTINGS}
    ended_at = {"ended": lines[-1]["time"], "of": last["by"]}
    terminal = terminal or Terminal()
    told = verdict(plan, voices, {}, False, None, terminal)
    for name in (name for name, end in told["services"].items() if end["outcome"] == FAILED):
        typed = after_interruption([ServicePlan.of(services[name])], last["playbook"])
        told["services"][name].update(commands_of(typed, terminal.command_for))
        told["services"][name]["interrupted"] = not _is_refusal(_last_line_of(lines, name))
    return {"plan": plan, "verdict": told, **settings, **ended_at}


def _recorded(lines: list[Line], service: ServicePlan, down: Result | None) -> Result:
    """What the service's coordinator would have said at the end."""
    own = [line for line in lines if line["service"] == service.service]
    if ended(own, service).get("outcome", FAILED) != FAILED:
        return {"timelock_released": {"epoch": own[-1].get("epoch")}}
    last = _last_line_of(lines, service.service)
    refused = _is_refusal(last)
    code = last["code"] if refused else "unexpected"
    msg = f"{code}: {last['found']}" if refused else "The run was interrupted, or killed, in or just after this step."
    left = (
        f"told to stop, and not seen to serve again: {', '.join(down['nodes'])}"
        if down
        else "no node is known to be down"
    )
    return {
        "timelock_failure": {"step": last["step"], "code": code, "msg": msg},
        "timelock_recovery": {"words": left},
        "timelock_invalidated": {"accepted_unproven": _accepted(own)},
    }


def _last_line_of(lines: list[Line], service: str) -> Line:
    """Return the last line of the service's own steps, before any putting back."""
    return [line for line in lines if line["service"] == service and line["step"] != PUT_BACK][-1]


def _is_refusal(line: Line) -> bool:
    return line["came"] == journal.REFUSED and "found" in line


def _accepted(lines: list[Line]) -> str | None:
    return next((line["accepted_unproven"] for line in lines if line.get("accepted_unproven")), None)
