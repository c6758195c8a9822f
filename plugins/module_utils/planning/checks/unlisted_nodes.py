# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the nodes that are on record, and no longer in the service's group."""

from __future__ import annotations

from ...findings import note
from ...refusal import Refusal
from ..course import MOVES, Course
from ..facts import Findings, Service
from ..sides import accounted_for, goal_of, origin_of, unlisted_sides
from ..starts import EMBEDDED, UNKNOWN


def check_unlisted_nodes(service: Service, course: Course) -> Findings:
    """Refuse to start nodes while one that has left the inventory may take timestamps from another source."""
    unlisted = [name for name in service.sides_on_record if name not in (*service.names, *service.absent)]
    if service.store_state is None or not unlisted:
        return []
    elsewhere = _sides_in_the_way(service, course) if course.todo in MOVES else {}
    if elsewhere:
        found = "; ".join(f"{name} may take timestamps from {_source(side)}" for name, side in elsewhere.items())
        return [Refusal("inventory-changed", f"The record has nodes that the service's group lacks: {found}.")]
    return [
        note(
            f"{', '.join(unlisted)}: on record, and not in the group any more. Should it come back, put it into the"
            " group again, and see the status before it starts"
        )
    ]


def _sides_in_the_way(service: Service, course: Course) -> dict[str, str]:
    request, record, sides = service.request, service.record, unlisted_sides(service)
    if request.puts_back or course.only_back:
        return {name: side for name, side in sides.items() if side != origin_of(service)}
    if record.unfinished and not request.rehearsal:
        return {name: side for name, side in sides.items() if name not in accounted_for(service)}
    return {name: side for name, side in sides.items() if side != goal_of(service)}


def _source(side: str) -> str:
    return {EMBEDDED: "the store", UNKNOWN: "any source"}.get(side, f"the namespace {side.partition(':')[2]}")
