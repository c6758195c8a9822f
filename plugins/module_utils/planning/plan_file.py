# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a plan that was saved, to be applied later."""

from __future__ import annotations

import json
from typing import Any, Mapping

from .. import sizes
from ..refusal import Refusal
from .service_plan import PlanResult

KeptPlan = Mapping[str, Any]
"""A run's first plan, or the document in a plan's file. A hand may have put anything into that."""


def require_readable(path: str) -> None:
    """Raise Refusal ``plan-stale`` unless ``path`` is a file that can be read, and no larger than a plan may be."""
    try:
        sizes.opened(path, sizes.PLAN).close()
    except OSError as error:
        do = "Correct timelock_plan_file."
        do += " If it is a plan, make smaller ones with --limit." if isinstance(error, sizes.TooLarge) else ""
        raise Refusal("plan-stale", f"The file {path} cannot be read: {error.strerror}.", do) from None


def parse_plan(text: str, name: str) -> KeptPlan:
    """The plan in the ``text`` of the file ``name``. Raises Refusal ``plan-stale``."""
    try:
        plan = json.loads(text.lstrip("\ufeff"))
    except (ValueError, RecursionError) as error:
        raise Refusal("plan-stale", f"{name} is not JSON: {error}.") from None
    if not isinstance(plan, dict):
        raise Refusal("plan-stale", f"{name} holds no plan.")
    return plan


def kept_service(kept: KeptPlan | None, name: str) -> PlanResult:
    """What the ``kept`` plan has of the service ``name``; empty if nothing."""
    services = (kept or {}).get("services")
    found = services.get(name) if isinstance(services, dict) else None
    return found if isinstance(found, dict) else {}
