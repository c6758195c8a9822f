# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats how long a run has kept a service, or its nodes, down."""

from __future__ import annotations

import math
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from ..grouping import abbreviate_names
from ..node_state import get_node_states
from ..service_plan import ServicePlan


def describe_downtime(before: ServicePlan, end: Mapping[str, Any], now: ServicePlan | None) -> str | None:
    """Return a phrase on how long the run kept a service down; None if it has stopped and started no node.

    The times come from the service's ``end``.

    ``before`` is the service as the run found it, and ``now`` its last reading, if there is one.
    """
    times = end["node_times"]
    if end["outage_seconds"] is not None:
        text = f"outage {end['outage_seconds']:.1f} s"
        text += "" if end["expected_seconds"] is None else f" (expected {end['expected_seconds']} s)"
        text += _describe_estimate_from_rehearsal(before, now)
        text += " plus the downtime before this run" if before.down and not before.resuming else ""
        return text if end["window_seconds"] is None else f"{text}, window {end['window_seconds']:.1f} s"
    if not times:
        return None
    if before.down and not end["down_since"]:
        return "the outage began before this run"
    stops = {
        node: timing["stopped_at"]
        for node, timing in times.items()
        if timing["stopped_at"] and not timing["serving_at"]
    }
    if stops:
        return _describe_ongoing_outage(stops, now)
    longest = max(timing["seconds"] or 0 for timing in times.values())
    return f"no node down for more than {math.ceil(longest)} s" if longest else None


def _describe_estimate_from_rehearsal(before: ServicePlan, now: ServicePlan | None) -> str:
    """Return the outage that later plans will expect, if this run was the rehearsal that has recorded it."""
    if now is None or not now.rehearsed or now.rehearsed == before.rehearsed:
        return ""
    outage = now.rehearsed["outage_seconds"]
    return "" if outage is None else f" (estimate for a migration: {describe_rehearsed_outage(outage)})"


def describe_rehearsed_outage(seconds: float) -> str:
    """Return the estimate that a rehearsal has recorded, with both reasons why it is not the rehearsal's own outage.

    That outage ends as soon as the service issues timestamps, which may be before the last node serves.
    """
    return f"{seconds} s until all nodes serve, without the test of the hold"


def _describe_ongoing_outage(stops: Mapping[str, str], now: ServicePlan | None) -> str:
    """Return a phrase that says when an outage began that is not known to have ended.

    ``stops`` has the nodes that are not known to have come back, and when each was asked to stop.
    """
    since = datetime.fromisoformat(min(stops.values()))
    states = list(get_node_states(now).values()) if now else []
    read_at = max((state.read_at for state in states if state.read_at), default=None)
    if read_at is None or any(state.is_available for state in states):
        return f"told to stop at {since:%H:%M:%S} UTC: {abbreviate_names(list(stops))}"
    return f"outage {max(0.0, read_at - since.timestamp()):.0f} s so far, since {since:%H:%M:%S} UTC"


def format_duration(seconds: float) -> str:
    return f"{seconds:.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"
