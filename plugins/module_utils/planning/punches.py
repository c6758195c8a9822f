# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads what a service's clients have written down by wall clock, by each clock that may have dated it."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from itertools import islice

from ..refusal import Refusal
from ..stores.interface import Store
from ..stores.punch import Punch as StoredPunch
from .nodes import Node
from .store_look import Punch, Punches

_MINUTE, _HOUR, _DAY = 60_000, 3_600_000, 86_400_000
_AGO = (0, 15 * _MINUTE, _HOUR, 4 * _HOUR, _DAY, 3 * _DAY, 7 * _DAY, 14 * _DAY, 30 * _DAY, 90 * _DAY, 365 * _DAY)
_MOST_STEPS = 1000


def read_punches(store: Store, nodes: Iterable[Node], hours: int, ahead: Mapping[str, int] | None = None) -> Punches:
    """The punches in ``store`` up to now; see checks.wall_clock_checks. Writes nothing.

    ``ahead`` has the seconds by which the clock of each TimeLock server is ahead of this machine's. A few times in the
    last year are sampled, and the last ``hours`` once a minute, in at most a thousand steps.
    """
    now, nodes = int(time.time() * 1000), list(nodes)
    of_nodes = {node.name: int(node.probe["clock"] * 1000) for node in nodes if node.running and "clock" in node.probe}
    of_servers = {url: now + seconds * 1000 for url, seconds in (ahead or {}).items()}
    used = set(of_servers.values()) if any(node.runs_on_timelock for node in nodes) else set()
    clocks = _distinct([now, *used, *of_nodes.values()])
    step = max(_MINUTE, hours * _HOUR * len(clocks) // _MOST_STEPS)
    period = [clock - ago for clock in clocks for ago in (range(0, hours * _HOUR + 1, step) if hours else _AGO)]
    before = [now - ago for ago in _AGO if hours and ago > hours * _HOUR]
    probe: Punches = {"now": now, "hours": hours, "nodes": {}, "punches": [], "servers": of_servers, "unread": None}
    try:
        found = iter(store.punches([*of_nodes.values(), *period, *before]))
        # These are read last, so that none of the others was written later.
        latest = [row for clock in _distinct(used) for row in store.punch_rows(clock + _MINUTE)]
        probe["bound_written"] = store.bound_written()
    except Refusal as refusal:
        return {**probe, "unread": refusal.found}
    probe["nodes"] = {name: _told(punch) if punch else None for name, punch in zip(of_nodes, found)}
    probe["punches"], probe["before"] = _in_order(islice(found, len(period))), _in_order(found)
    return {**probe, "of_servers": [_told(row) for row in latest]}


def _told(punch: StoredPunch) -> Punch:
    return {"at": punch.at, "timestamp": punch.timestamp}


def _in_order(punches: Iterable[StoredPunch | None]) -> list[Punch]:
    seen = {punch.at: _told(punch) for punch in punches if punch}
    return [seen[at] for at in sorted(seen)]


def _distinct(clocks: Iterable[int]) -> list[int]:
    """Of clocks that are within a minute of each other, the latest stands for all."""
    kept: list[int] = []
    for clock in sorted(clocks, reverse=True):
        if not kept or kept[-1] - clock > _MINUTE:
            kept.append(clock)
    return kept
