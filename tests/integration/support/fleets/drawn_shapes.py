# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shape of a workload, drawn from a seed."""

from __future__ import annotations

import random

from lab.kubernetes.shape import (
    CONFIG_MAP,
    DEPLOYMENT,
    LABELS,
    NATIVE,
    ON_DELETE,
    PARALLEL,
    PLAIN,
    RECREATE,
    SECRET,
    STATEFUL_SET,
    Quota,
    Restarts,
    Shape,
    WritesBack,
)


def shape_of(seed: int) -> Shape:
    """One that works while no run touches it, also through a rollout by its writer."""
    draw = random.Random(seed)

    def one_in(count: int) -> bool:
        return draw.randrange(count) == 0

    kind, replicas, writer = draw.choice([DEPLOYMENT, STATEFUL_SET]), draw.choice([1, 1, 1, 2, 2, 3]), _writer(draw)
    restarts = isinstance(writer, Restarts)
    if kind == DEPLOYMENT:
        strategy, pod_policy = draw.choice(["", "", RECREATE]), ""
    else:
        strategy, pod_policy = ON_DELETE if one_in(5) and not restarts else "", draw.choice(["", "", PARALLEL])
        if restarts and replicas == 2:
            # The rollout of one of two would take the quorum.
            replicas = 3
    surges = restarts and kind == DEPLOYMENT and not strategy
    quota = Quota(spare_pods=int(surges or one_in(3)), spare_secrets=0 if one_in(5) else 1)
    grace_seconds, pre_stop_seconds = draw.choice([(None, 0), (None, 0), (None, 3), (5, 0), (60, 8)])
    return Shape(
        kind, replicas, draw.choice([CONFIG_MAP, SECRET]), sub_path=one_in(4), runtime_file=one_in(4),
        hashed_name=one_in(3), leader=one_in(3), strategy=strategy, pod_policy=pod_policy,
        init_failures=draw.choice([None, None, None, 0, 0, 2]), sidecar=draw.choice(["", "", PLAIN, NATIVE]),
        grace_seconds=grace_seconds, pre_stop_seconds=pre_stop_seconds, start_seconds=draw.choice([0, 0, 0, 5]),
        restricted=one_in(4), quota=quota if one_in(4) else None, writer=writer,
    )  # fmt: skip


def _writer(draw: random.Random) -> Restarts | WritesBack | None:
    restarts = Restarts(round(draw.expovariate(1 / 5), 1), annotated=draw.random() < 0.5)
    writes_back = WritesBack(
        round(draw.uniform(0, 2), 1), everything=draw.random() < 0.5,
        tool=draw.choice(["", draw.choice(sorted(LABELS))]), manager=f"writer-{draw.randrange(1000)}",
    )  # fmt: skip
    return draw.choices([None, restarts, writes_back], [5, 3, 2])[0]
