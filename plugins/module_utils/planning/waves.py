# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""In which order the services move, and how many at a time."""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Mapping, Sequence
from typing import TypedDict

from ..typed_values import is_count, to_numbers
from .action_plan import RUN_ACTIONS
from .service_plan import PlanResult, ServicePlan, parse_service_plans

NO_HOST = "all:!all"


class Waves(TypedDict):
    order: list[str]
    sizes: list[int]
    at_once: int
    widest: int


def sizes_of(said: list | int | str) -> list:
    """The number of services in each wave. With -e the numbers may come as text, such as "1,5". Raises ValueError."""
    sizes = to_numbers(said)
    if not (isinstance(sizes, list) and sizes and all(map(is_count, sizes))):
        raise ValueError(f"timelock_waves must be numbers of services, each 1 or more, not {said}.")
    return sizes


def waves(
    services: Mapping[str, PlanResult], per_wave: list | int | str, side_by_side: int = 1, forks: int | None = None
) -> Waves:
    """The hosts in the ``order`` of the play, whole services together, and the ``sizes`` of its batches in hosts.

    ``services`` are plans by name. ``per_wave`` counts services, and its last number holds for all later waves, as with
    Ansible's serial. ``widest`` is how many nodes are to stop at once. Raises ValueError for an empty wave.

    ``side_by_side`` is how many services may have their own play ``at_once``, capped by ``forks``; 0 means one per
    processor. With more than one, each service is represented by its first host, and the last wave of ``per_wave``
    takes all remaining services.

    Services that share a file are never in one wave.
    """
    sizes = sizes_of(per_wave)
    moving = {name: plan for name, plan in parse_service_plans(services).items() if plan.todo in RUN_ACTIONS}
    at_once = min(side_by_side or processors(), forks or len(moving), len(moving))
    own = max((len(plan.nodes) for plan in moving.values()), default=1)
    if at_once > 1:
        sizes[-1] = len(moving)
    hosts = {name: plan.nodes[:1] if at_once > 1 else plan.nodes for name, plan in moving.items()}
    rounds = [[host for name in names for host in hosts[name]] for names in rounds_without_shared_files(moving, sizes)]
    order = [host for wave in rounds for host in wave] or [NO_HOST]
    sizes = [len(wave) for wave in rounds] or [1]
    return {"order": order, "sizes": sizes, "at_once": max(at_once, 1), "widest": own if at_once > 1 else max(sizes)}


def processors() -> int:
    """The number of processors that this process may use."""
    # Only Linux tells which processors a process may use.
    return len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1


def rounds_without_shared_files(plans: Mapping[str, ServicePlan], sizes: Sequence[int]) -> list[list[str]]:
    """The names of ``plans`` in rounds of these ``sizes``, of which the last holds for all later ones.

    A service that shares a file with one of its round waits for a later round.
    """
    rounds: list[list[str]] = []
    waiting = deque(plans)
    while waiting:
        size = sizes[min(len(rounds), len(sizes) - 1)]
        taken: dict[str, None] = {}
        put_off = []
        while waiting and len(taken) < size:
            name = waiting.popleft()
            if any(other in taken for other in plans[name].shares_with):
                put_off.append(name)
            else:
                taken[name] = None
        rounds.append(list(taken))
        waiting.extendleft(reversed(put_off))
    return rounds
