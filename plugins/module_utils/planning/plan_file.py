# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a plan that was saved, to be applied later."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from .. import sizes
from ..refusal import Refusal
from .service_plan import PlanResult

SavedPlan = Mapping[str, Any]
"""A run's first plan, or the document in a plan file, which somebody may have edited to hold anything."""


def require_readable_plan_file(path: str) -> None:
    """Raise Refusal ``plan-stale`` unless ``path`` is a file that can be read, and no larger than a plan may be."""
    try:
        sizes.open_regular_file(path, sizes.PLAN_LIMIT).close()
    except OSError as error:
        advice = "Correct timelock_plan_file."
        advice += " If it is a plan, make smaller ones with --limit." if isinstance(error, sizes.FileTooLarge) else ""
        raise Refusal("plan-stale", f"The file {path} cannot be read: {error.strerror}.", advice) from None


_NO_PLAN_ADVICE = "Set timelock_plan_file to a file that the playbook plan has written."


def parse_plan(text: str, name: str) -> SavedPlan:
    """Parse the JSON ``text`` of the plan file ``name``. Raises Refusal ``plan-stale`` if it contains no plan."""
    try:
        plan = json.loads(text.lstrip("\ufeff"))
    except (ValueError, RecursionError) as error:
        raise Refusal("plan-stale", f"{name} is not JSON: {error}.", _NO_PLAN_ADVICE) from None
    if not isinstance(plan, dict):
        raise Refusal("plan-stale", f"{name} contains no plan.", _NO_PLAN_ADVICE)
    return plan


def get_saved_service_plan(saved: SavedPlan | None, name: str) -> PlanResult:
    """Return the part of a ``saved`` plan that is for the service ``name``; empty if there is none."""
    services = (saved or {}).get("services")
    service_plan = services.get(name) if isinstance(services, dict) else None
    return service_plan if isinstance(service_plan, dict) else {}
