# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads AtlasDB's punches (timestamps recorded with their wall-clock time), by each clock that may have dated them."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from itertools import islice

from ..refusal import Refusal
from ..stores.interface import Store
from ..stores.punch import PunchTimeAndTimestamp as StoredPunch
from .nodes import Node
from .store_snapshot import PunchedTimestamp, PunchHistory

_MINUTE_MS, _HOUR_MS, _DAY_MS = 60_000, 3_600_000, 86_400_000
_SAMPLE_AGES_MS = (
    0, 15 * _MINUTE_MS, _HOUR_MS, 4 * _HOUR_MS, _DAY_MS, 3 * _DAY_MS, 7 * _DAY_MS, 14 * _DAY_MS, 30 * _DAY_MS,
    90 * _DAY_MS, 365 * _DAY_MS,
)  # fmt: skip
_MAX_SAMPLES = 1000


def read_punches(
    store: Store,
    nodes: Iterable[Node],
    hours: int,
    ahead: Mapping[str, int] | None = None,
    was_rolled_back: bool = False,
) -> PunchHistory:
    """Read a sample of the punches (timestamps with their wall-clock time) in ``store``, up to now.

    Writes nothing. See checks.wall_clock_checks.

    ``ahead`` has the seconds by which the clock of each TimeLock server is ahead of this machine's. A few times in the
    last year are sampled, and the last ``hours`` once a minute, in at most a thousand steps. If the service
    ``was_rolled_back``, any client may have gone back to TimeLock, also one that is not among the ``nodes``.
    """
    now, nodes = int(time.time() * 1000), list(nodes)
    node_clocks = {
        node.name: int(node.probe["clock"] * 1000) for node in nodes if node.running and "clock" in node.probe
    }
    server_clocks = {url: now + seconds * 1000 for url, seconds in (ahead or {}).items()}
    may_use_timelock = was_rolled_back or any(node.timelock_use.is_possible for node in nodes)
    used_clocks = set(server_clocks.values()) if may_use_timelock else set()
    clocks = _drop_near_duplicate_times([now, *used_clocks, *node_clocks.values()])
    step = max(_MINUTE_MS, hours * _HOUR_MS * len(clocks) // _MAX_SAMPLES)
    period = [
        clock - ago for clock in clocks for ago in (range(0, hours * _HOUR_MS + 1, step) if hours else _SAMPLE_AGES_MS)
    ]
    before = [now - ago for ago in _SAMPLE_AGES_MS if hours and ago > hours * _HOUR_MS]
    history: PunchHistory = {
        "now": now,
        "hours": hours,
        "nodes": {},
        "punches": [],
        "servers": server_clocks,
        "unread": None,
    }
    try:
        found = iter(store.punches([*node_clocks.values(), *period, *before]))
        # These are read last, so that none of the others was written later.
        latest = [
            row for clock in _drop_near_duplicate_times(used_clocks) for row in store.punch_rows(clock + _MINUTE_MS)
        ]
        if any(node.runs_old for node in nodes):
            history["of_embedded"] = [*map(_convert_punch_to_dict, store.punch_rows(now + _MINUTE_MS))]
        history["bound_written"] = store.bound_written()
    except Refusal as refusal:
        return {**history, "unread": refusal.found}
    history["nodes"] = {
        name: _convert_punch_to_dict(punch) if punch else None for name, punch in zip(node_clocks, found)
    }
    history["punches"], history["before"] = (
        _sort_unique_punches(islice(found, len(period))),
        _sort_unique_punches(found),
    )
    return {**history, "of_servers": [_convert_punch_to_dict(row) for row in latest]}


def _convert_punch_to_dict(punch: StoredPunch) -> PunchedTimestamp:
    return {"at": punch.at, "timestamp": punch.timestamp}


def _sort_unique_punches(punches: Iterable[StoredPunch | None]) -> list[PunchedTimestamp]:
    seen = {punch.at: _convert_punch_to_dict(punch) for punch in punches if punch}
    return [seen[at] for at in sorted(seen)]


def _drop_near_duplicate_times(clocks: Iterable[int]) -> list[int]:
    """Return the ``clocks`` (times in ms), latest first, thinned out to be more than a minute apart."""
    kept: list[int] = []
    for clock in sorted(clocks, reverse=True):
        if not kept or kept[-1] - clock > _MINUTE_MS:
            kept.append(clock)
    return kept
