# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan of a fleet as text: its table, its notes, its diffs, and what was rehearsed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...findings import WHOLE_FLEET
from ...printable import printable
from ...stores.record import Rehearsed
from ..course import GO_BACK, MIGRATE, REFUSED
from ..grouping import grouped
from ..service_plan import ServicePlan


def table(plans: Mapping[str, ServicePlan], is_way_out: bool = False) -> list[str]:
    """A line for each service, then the notes in full. Where a way out goes on with a run, its note says so."""
    rows = [("SERVICE", "NAMESPACE", "STORE", "STATE", "BOUND", "TIMELOCK", "PROOFS", "WOULD")]
    for name, plan in plans.items():
        seen = [proof for proof in plan.proofs.values() if proof["process"] and proof["sessions"]]
        number = plan.bound if plan.bound is not None else plan.backup
        goes_on = plan.resuming and plan.todo != REFUSED and not is_way_out
        rows.append(
            (
                name,
                _namespace_words(plan),
                plan.identity.get("type", "?"),
                str(plan.store or "?"),
                "?" if number is None else str(number),
                _timelock_words(plan),
                f"{len(seen)}/{len(plan.nodes)} nodes",
                plan.todo + (" (resume)" if goes_on else ""),
            )
        )
    return [*aligned(rows), *note_lines(plans)]


def aligned(rows: Sequence[Sequence[str]]) -> list[str]:
    """The ``rows`` as lines, with each column as wide as its widest cell."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    return ["  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip() for row in rows]


def _namespace_words(plan: ServicePlan) -> str:
    name = str(plan.namespace or "?")
    if plan.renamed_from and plan.todo == GO_BACK:
        return plan.renamed_from
    return f"{plan.renamed_from} -> {name}" if plan.renamed_from else name


def _timelock_words(plan: ServicePlan) -> str:
    """If the namespace's counter was not queried, refusals that depend on it only come later."""
    if not plan.namespace and plan.timelock == "free":
        return "?"
    asked = plan.fresh_timestamp is not None or plan.timelock == "unusable"
    return plan.timelock if asked else f"{plan.timelock}, not asked"


def note_lines(services: Mapping[str, ServicePlan]) -> list[str]:
    """The notes on each service, as lines of text. Those that are true of all appear only once."""
    notes = [(name, note) for name, service in services.items() for note in service.noted]
    of_fleet = dict.fromkeys(note.found for _name, note in notes if note.concerns == WHOLE_FLEET)
    return [f"{name}: note: {note.found}" for name, note in notes if note.concerns != WHOLE_FLEET] + list(of_fleet)


def alike(diffs: Mapping[str, str]) -> list[tuple[list[str], str]]:
    """(nodes, diff) pairs that group the nodes with equal ``diffs``. Nodes without a diff are left out."""
    found = grouped((text, node) for node, text in diffs.items() if text)
    return [(nodes, text) for text, nodes in found.items()]


def diff_lines(plans: Mapping[str, ServicePlan]) -> list[str]:
    """The diffs of all services as lines of text, each headed by the names of its nodes."""
    changes = [change for plan in plans.values() for change in alike(plan.diffs)]
    return [printable(line) for nodes, text in changes for line in (f"{', '.join(nodes)}:", *text.splitlines())]


def rehearsal_lines(plans: Mapping[str, ServicePlan]) -> list[str]:
    """Whether and when each service that is to be migrated was rehearsed."""
    begun = {name for name, plan in plans.items() if plan.resuming or plan.in_place}
    last = {name: plan.rehearsed for name, plan in plans.items() if plan.todo == MIGRATE and name not in begun}
    said = [f"{name}: rehearsed at {one['at']}, {_how(one)}." for name, one in last.items() if one]
    never = [name for name, one in last.items() if not one]
    return said + ([f"Not rehearsed: {', '.join(never)}. rehearse.yml does that."] if never else [])


def _how(rehearsed: Rehearsed) -> str:
    outage = rehearsed["outage_seconds"]
    return "one node at a time" if outage is None else f"with an outage of {outage} s"
