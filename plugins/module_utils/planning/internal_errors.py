# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns an exception in the planning of one service into a refusal of that service, so that the others go on."""

from __future__ import annotations

import traceback
from collections.abc import Callable
from pathlib import PurePath
from typing import cast

from ..findings import FindingData
from ..refusal import Refusal
from ..snapshot import NodeSnapshot
from .action_plan import REFUSED
from .checks.inventory import services_of
from .next_advice import NextCommandAdvice
from .nodes import FleetNode
from .service_plan import ServicePlan
from .store_snapshot import StoreSnapshots

INTERNAL_ERROR = "internal-error"
_MAX_TRACEBACK_FRAMES = 3


def refuse_for_exception(service: str, error: Exception) -> Refusal:
    """Return a refusal that names the type of an unexpected exception, and where in the code it was raised.

    The exception's own text is left out, since it may quote a secret.
    """
    frames = reversed(traceback.extract_tb(error.__traceback__)[-_MAX_TRACEBACK_FRAMES:])
    locations = ", from ".join(f"{PurePath(frame.filename).name}:{frame.lineno} ({frame.name})" for frame in frames)
    return Refusal(INTERNAL_ERROR, f"The planning of {service} has failed with {type(error).__name__} in {locations}.")


def build_refused_plan(members: list[FleetNode], refusal: Refusal) -> ServicePlan:
    """Return a minimal plan that only marks a service as refused, for use when its planning has failed."""
    names, refusals = [member["name"] for member in members], [cast(FindingData, refusal.result())]
    return ServicePlan(
        service=members[0]["service"], nodes=names, coordinator=names[0], limit=",".join(names), timelock="unknown",
        modes=dict.fromkeys(names), up=dict.fromkeys(names), todo=REFUSED, refusals=refusals,
        next=NextCommandAdvice(refusals=refusals),
    )  # fmt: skip


def isolate_failing_services(
    nodes: list[FleetNode], stores: StoreSnapshots, work: Callable[[list[FleetNode], StoreSnapshots], object]
) -> tuple[list[FleetNode], StoreSnapshots]:
    """Call ``work`` for each service separately, and mark each service for which it raises an exception as refused.

    Returns the new ``nodes`` and ``stores``, with a refusal in place of that service's facts. To the others, a failed
    service is like one that could not be read.
    """
    failed: dict[str, Refusal] = {}
    for name, members in services_of(nodes).items():
        try:
            work(members, {name: stores[name]} if name in stores else {})
        except Exception as error:
            failed[name] = refuse_for_exception(name, error)
    new_nodes = [
        _replace_snapshot_with_refusal(node, failed[node["service"]]) if node["service"] in failed else node
        for node in nodes
    ]
    return new_nodes, {**stores, **{name: {"refusal": refusal} for name, refusal in failed.items()}}


def _replace_snapshot_with_refusal(node: FleetNode, refusal: Refusal) -> FleetNode:
    snapshot: NodeSnapshot = {"failed": True, "code": refusal.code, "found": refusal.found, "do": refusal.do}
    return {**node, "look": snapshot}
