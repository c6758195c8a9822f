# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The words for how long a run has kept a service, or its nodes, down."""

from __future__ import annotations

import math
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from ..grouping import abbreviate_names
from ..node_state import states_of
from ..service_plan import ServicePlan


def downtime(before: ServicePlan, end: Mapping[str, Any], now: ServicePlan | None) -> str | None:
    """A phrase, from the times in a service's ``end``; None if the run has stopped and started no node.

    ``before`` is the service as the run found it, and ``now`` its last reading, if there is one.
    """
    times = end["node_times"]
    if end["outage_seconds"] is not None:
        said = f"outage {end['outage_seconds']:.1f} s"
        said += "" if end["expected_seconds"] is None else f" (expected {end['expected_seconds']} s)"
        said += " on top of its time down before this run" if before.down and not before.resuming else ""
        return said if end["window_seconds"] is None else f"{said}, window {end['window_seconds']:.1f} s"
    if not times:
        return None
    if before.down and not end["down_since"]:
        return "the outage began before this run"
    stops = {node: one["stopped_at"] for node, one in times.items() if one["stopped_at"] and not one["serving_at"]}
    if stops:
        return _still_down(stops, now)
    longest = max(one["seconds"] or 0 for one in times.values())
    return f"no node down for more than {math.ceil(longest)} s" if longest else None


def _still_down(stops: Mapping[str, str], now: ServicePlan | None) -> str:
    """``stops`` has the nodes that are not known to have come back, and when each was told to stop."""
    since = datetime.fromisoformat(min(stops.values()))
    states = list(states_of(now).values()) if now else []
    read_at = max((one.read_at for one in states if one.read_at), default=None)
    if read_at is None or any(one.serves for one in states):
        return f"told to stop at {since:%H:%M:%S} UTC: {abbreviate_names(list(stops))}"
    return f"outage {max(0.0, read_at - since.timestamp()):.0f} s so far, since {since:%H:%M:%S} UTC"


def format_duration(seconds: float) -> str:
    return f"{seconds:.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"
