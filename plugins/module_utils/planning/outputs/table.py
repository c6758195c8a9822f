# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats parts of a fleet's plan as text: its table, its notes, its diffs, and what was rehearsed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence

from ...findings import UNCHECKED, WHOLE_FLEET
from ...printable import printable
from ...stores.record import RehearsalTimings
from ..action_plan import MIGRATE, NEW_SERVER_LIST, REFUSED, RESTORE_NODES, ROLL_BACK, RUN_ACTIONS
from ..grouping import abbreviate_names, group_by_key
from ..service_plan import ServicePlan
from .downtime import describe_rehearsed_outage

_SHOWN_ACTIONS = {ROLL_BACK: "roll back", RESTORE_NODES: "restore", NEW_SERVER_LIST: "change the server list"}
_SHOWN_MODES = {"leader": "embedded (leader block)", None: "?"}


def format_plan_table(plans: Mapping[str, ServicePlan], is_resume_or_abort: bool = False) -> list[str]:
    """Return the plan as a text table with a row for each service, followed by the notes in full.

    For resume.yml and abort.yml a row is not marked "(resume)", since the service's note says so.
    """
    rows = [("SERVICE", "NAMESPACE", "BACKEND", "STORE", "BOUND", "TIMELOCK", "DETECTED", "ACTION")]
    blocked = list_services_with_other_clients(plans)
    for name, plan in plans.items():
        seen = [proof for proof in plan.proofs.values() if proof["process"] and proof["sessions"]]
        number = plan.bound if plan.bound is not None else plan.backup
        goes_on = plan.resuming and plan.todo != REFUSED and not is_resume_or_abort
        action = _SHOWN_ACTIONS.get(plan.todo, plan.todo) + (" (resume)" if goes_on else "")
        rows.append(
            (
                name,
                _format_namespace_cell(plan),
                plan.identity.get("type", "?"),
                str(plan.store or "?"),
                "?" if number is None else str(number),
                _format_timelock_cell(plan),
                f"{len(seen)}/{len(plan.nodes)} nodes",
                f"refuse to {action} while other clients are connected" if name in blocked else action,
            )
        )
    return [*align_columns(rows), *format_note_lines(plans)]


def list_services_with_other_clients(plans: Mapping[str, ServicePlan]) -> list[str]:
    """Return the services that a run refuses at their turn, unless other clients of their store have left by then.

    The nodes of another service that the run moves may stop in the same wave.
    """
    moving = {name: plan for name, plan in plans.items() if plan.todo in RUN_ACTIONS}
    owners = group_by_key(
        (login["user"], name) for name, plan in moving.items() for login in plan.view.get("names", ())
    )
    blocked = []
    for name, plan in moving.items():
        users = {session["user"] for sessions in plan.in_the_way.values() for session in sessions}
        of_other_services = {user for user in users if any(owner != name for owner in owners.get(user, ()))}
        if users - of_other_services:
            blocked.append(name)
    return blocked


def count_modes(modes: Mapping[str, str | None]) -> str:
    """Return how many nodes have each kind of configuration file, such as "2 timelock, 1 held"."""
    return ", ".join(f"{count} {_SHOWN_MODES.get(mode, mode)}" for mode, count in Counter(modes.values()).items())


def align_columns(rows: Sequence[Sequence[str]]) -> list[str]:
    """Return the ``rows`` as lines of text, with each column as wide as its widest cell."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    return ["  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip() for row in rows]


def _format_namespace_cell(plan: ServicePlan) -> str:
    name = str(plan.namespace or "?")
    if plan.renamed_from and plan.todo == RESTORE_NODES:
        return plan.renamed_from
    return f"{plan.renamed_from} -> {name}" if plan.renamed_from else name


def _format_timelock_cell(plan: ServicePlan) -> str:
    """Return the text for the table's TIMELOCK column: the namespace's status, and whether it was queried.

    If its counter was not queried, refusals that depend on the counter only come later.
    """
    if not plan.namespace and plan.timelock == "free":
        return "?"
    listed = "has namespace" + (", counter not read" if plan.fresh_timestamp is None else "")
    return {"free": "no namespace", "listed": listed}.get(plan.timelock, plan.timelock)


def format_note_lines(services: Mapping[str, ServicePlan]) -> list[str]:
    """Return the plan's notes on each service as lines of text. A note on the whole fleet appears only once.

    What no plan can check for any service stands only in the report and in JSON.
    """
    notes = [(name, note) for name, service in services.items() for note in service.notes_as_findings]
    of_all = {note.found: None for _name, note in notes if note.concerns == WHOLE_FLEET and note.kind is not UNCHECKED}
    return [f"{name}: note: {note.found}" for name, note in notes if note.concerns != WHOLE_FLEET] + list(of_all)


def group_nodes_by_diff(diffs: Mapping[str, str]) -> list[tuple[list[str], str]]:
    """Return (nodes, diff) pairs that group the nodes with equal ``diffs``. Nodes without a diff are left out."""
    groups = group_by_key((text, node) for node, text in diffs.items() if text)
    return [(nodes, text) for text, nodes in groups.items()]


def format_diff_lines(plans: Mapping[str, ServicePlan]) -> list[str]:
    """Return the configuration diffs of all services as lines of text, each headed by the names of its nodes."""
    changes = [change for plan in plans.values() for change in group_nodes_by_diff(plan.diffs)]
    return [printable(line) for nodes, text in changes for line in (f"{', '.join(nodes)}:", *text.splitlines())]


def format_rehearsal_lines(plans: Mapping[str, ServicePlan]) -> list[str]:
    """Return lines that say whether and when each service that is to be migrated was rehearsed."""
    begun = {name for name, plan in plans.items() if plan.resuming or plan.in_place}
    last = {name: plan.rehearsed for name, plan in plans.items() if plan.todo == MIGRATE and name not in begun}
    lines = [
        f"{name}: rehearsed at {rehearsal['at']}, {_describe_rehearsal_outage(rehearsal)}."
        for name, rehearsal in last.items()
        if rehearsal
    ]
    never = [name for name, rehearsal in last.items() if not rehearsal]
    if never:
        lines.append(f"Not rehearsed: {abbreviate_names(never)}. A rehearsal measures the outage.")
    return lines


def _describe_rehearsal_outage(rehearsed: RehearsalTimings) -> str:
    outage = rehearsed["outage_seconds"]
    return "one node at a time" if outage is None else f"estimate: {describe_rehearsed_outage(outage)}"
