# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make an exception in the planning of one service that service's refusal, so that the others go on."""

from __future__ import annotations

import traceback
from collections.abc import Callable
from pathlib import PurePath
from typing import cast

from ..findings import FindingData
from ..look import NodeLook
from ..refusal import Refusal
from .checks.inventory import services_of
from .course import REFUSED
from .next_command import Next
from .nodes import FleetNode
from .service_plan import ServicePlan
from .store_look import Stores

INTERNAL_ERROR = "internal-error"
_FRAMES = 3


def refuse_for_error(service: str, error: Exception) -> Refusal:
    """Return the refusal that names the kind and the place of an ``error``. Its text may quote a secret."""
    frames = reversed(traceback.extract_tb(error.__traceback__)[-_FRAMES:])
    places = ", from ".join(f"{PurePath(frame.filename).name}:{frame.lineno} ({frame.name})" for frame in frames)
    return Refusal(INTERNAL_ERROR, f"The planning of {service} has failed with {type(error).__name__} in {places}.")


def plan_refusal(members: list[FleetNode], refusal: Refusal) -> ServicePlan:
    """Return the plan of a service of which nothing is known but the ``refusal``."""
    names, refusals = [member["name"] for member in members], [cast(FindingData, refusal.result())]
    return ServicePlan(
        service=members[0]["service"], nodes=names, coordinator=names[0], limit=",".join(names), timelock="unknown",
        modes=dict.fromkeys(names), up=dict.fromkeys(names), todo=REFUSED, refusals=refusals,
        next=Next(refusals=refusals)._asdict(),
    )  # fmt: skip


def set_aside_failing(
    nodes: list[FleetNode], stores: Stores, work: Callable[[list[FleetNode], Stores], object]
) -> tuple[list[FleetNode], Stores]:
    """Return ``nodes`` and ``stores``, with a refusal in place of the facts of each service on which ``work`` fails.

    To the other services such a one is then like one that could not be read.
    """
    failed: dict[str, Refusal] = {}
    for name, members in services_of(nodes).items():
        try:
            work(members, {name: stores[name]} if name in stores else {})
        except Exception as error:
            failed[name] = refuse_for_error(name, error)
    kept = [_as_unread(node, failed[node["service"]]) if node["service"] in failed else node for node in nodes]
    return kept, {**stores, **{name: {"refusal": refusal} for name, refusal in failed.items()}}


def _as_unread(node: FleetNode, refusal: Refusal) -> FleetNode:
    look: NodeLook = {"failed": True, "code": refusal.code, "found": refusal.found, "do": refusal.do}
    return {**node, "look": look}
