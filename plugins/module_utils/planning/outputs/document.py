# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The one format in which plan, status and report are kept for other programs. ``docs/json.md`` describes it.

Timestamps are decimal text: a program that reads JSON's numbers as floats would round them.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...findings import FindingData
from ..service_plan import RunPlan
from .instructions import CommandFor, no_command
from .status import fleet_status

JsonDocument = Mapping[str, Any]
"""A plan, a status or a report in this format."""

FORMAT = "atlasdb.timelock/1"

PLAN = "plan"
STATUS = "status"
REPORT = "report"

FLEET = ("run_id", "servers", "refused", "refusals", "reasons", "left_out", "depends")
"""The fleet's keys in a document, taken from the result of fleet_plan."""

SERVICE = (
    "service", "nodes", "coordinator", "namespace", "renamed_from", "renamed", "highest_issued", "highest_proved",
    "modes", "store", "bound", "backup", "corroboration", "identity", "trust", "use_unseen", "timelock",
    "fresh_timestamp", "up", "proofs", "sessions_seen", "view", "addresses", "nodes_to_stop", "digests", "todo",
    "version", "migration", "own_begun", "repair", "repairing", "fence", "resuming", "record", "refusals", "drifted",
    "notes", "diffs", "shares_with", "own_digests", "down", "rehearsed", "repair_action",
)  # fmt: skip
"""A service's keys in a document, taken from the result of fleet_plan."""

_NUMBERS = ("bound", "backup", "fresh_timestamp")
_REFUSALS = ("refusals", "drifted")


def document(
    kind: str, plan: RunPlan, made: str, by: dict, ends: dict | None = None, command_for: CommandFor = no_command
) -> dict:
    """``plan`` (a result of fleet_plan, with ``run_id``) as a document of ``kind``.

    ``made``: when, by the controller's clock, as ISO 8601; ``by``: by whom, with which versions. ``ends``: for a
    report, how the run ended for each service. ``command_for`` as in fleet_status.
    """
    states = fleet_status(plan, command_for)["services"]
    services = {name: {**_service(one), "status": states[name]} for name, one in plan["services"].items()}
    for name, end in (ends or {}).items():
        services[name].update(end=end, note_kinds=plan["services"][name].get("note_kinds", []))
    fleet = {key: plan[key] for key in FLEET}
    fleet["refusals"] = [_refusal(refusal) for refusal in fleet["refusals"]]
    fleet["unchecked"] = plan.get("unchecked", [])
    expected = plan.get("expected", {})
    known = expected.get("run_seconds") is not None
    fleet["expected"] = {key: expected[key] for key in ("outage_seconds", "run_seconds")} if known else None
    return {"format": FORMAT, "kind": kind, "made": made, "by": by, **fleet, "services": services}


def _service(plan: Mapping[str, Any]) -> dict:
    told = {key: plan.get(key) for key in SERVICE}  # The journal of an earlier release lacks the newer keys.
    for key in _NUMBERS:
        told[key] = None if plan[key] is None else str(plan[key])
    told["corroboration"] = [{**one, "number": str(one["number"])} for one in plan["corroboration"]]
    for key in _REFUSALS:
        told[key] = [_refusal(refusal) for refusal in plan[key]]
    return told


def _refusal(refusal: FindingData) -> dict:
    return {key: refusal[key] for key in ("code", "found", "do")}
