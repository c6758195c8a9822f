# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shape of a workload, drawn from a seed."""

from __future__ import annotations

import random
from dataclasses import replace

from lab.kubernetes.shape import (
    CONFIG_MAP,
    DEPLOYMENT,
    FINISHED,
    LABELS,
    NATIVE,
    ON_DELETE,
    PARALLEL,
    PLAIN,
    RECREATE,
    SCHEDULED,
    SECRET,
    STATEFUL_SET,
    SUSPENDED,
    TEMPLATE,
    VARIABLE,
    Quota,
    Restarts,
    Shape,
    WritesBack,
)

_KAFKA = {"kind": STATEFUL_SET, "pod_policy": PARALLEL, "origin": TEMPLATE, "sub_path": True, "checksum": True}
CHARTS = {
    # bitnami/charts: an init container copies a template into an emptyDir, and replaces words in it.
    "Kafka": _KAFKA,
    "Kafka with SASL": {**_KAFKA, "password_placeholder": True},
    # trinodb/charts: a coordinator and its workers, each with a ConfigMap of its own.
    "Trino": {
        "kind": DEPLOYMENT, "worker": DEPLOYMENT, "worker_has_own_file": True, "checksum": True, "liveness": True,
    },
    # MarquezProject/marquez: Dropwizard's file by subPath, with the database's password in a variable.
    "Marquez": {"kind": DEPLOYMENT, "sub_path": True, "password_variable": True, "liveness": True},
    # apache/pulsar-helm-chart: the container's start writes the file from variables, which a ConfigMap gives.
    "Pulsar": {
        "kind": STATEFUL_SET, "pod_policy": PARALLEL, "strategy": "", "origin": VARIABLE, "sub_path": False,
        "runtime_file": False, "liveness": True,
    },
    # apache/dolphinscheduler: a Deployment, a StatefulSet and a hook's Job have a ConfigMap in common. There it gives
    # them variables, and here their file.
    "DolphinScheduler": {"kind": DEPLOYMENT, "worker": STATEFUL_SET, "job": FINISHED, "liveness": True},
}  # fmt: skip
"""What the public charts of some Java services have that bears on a run. All else of a shape is drawn."""


def chart_of(seed: int) -> str:
    """The name of one of CHARTS, or an empty one. Any eight seeds in a row have them all."""
    return ("", *CHARTS, "")[seed % 8]


def shape_of(seed: int) -> Shape:
    """One that works while no run touches it, also through a rollout by its writer."""
    draw, chart = random.Random(seed), CHARTS.get(chart_of(seed), {})

    def one_in(count: int) -> bool:
        return draw.randrange(count) == 0

    kind, replicas, writer = draw.choice([DEPLOYMENT, STATEFUL_SET]), draw.choice([1, 1, 1, 2, 2, 3]), _writer(draw)
    kind, restarts = chart.get("kind", kind), isinstance(writer, Restarts)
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
    shape = Shape(
        kind, replicas, draw.choice([CONFIG_MAP, SECRET]), sub_path=one_in(4), runtime_file=one_in(4),
        hashed_name=one_in(3), leader=one_in(3), strategy=strategy, pod_policy=pod_policy,
        init_failures=draw.choice([None, None, None, 0, 0, 2]), sidecar=draw.choice(["", "", PLAIN, NATIVE]),
        grace_seconds=grace_seconds, pre_stop_seconds=pre_stop_seconds, start_seconds=draw.choice([0, 0, 0, 5]),
        restricted=one_in(4), quota=quota if one_in(4) else None, writer=writer,
    )  # fmt: skip
    shape = replace(shape, **{"job": draw.choice(["", "", SUSPENDED, SCHEDULED]), **chart}) if chart else shape
    if shape.quota and shape.worker:
        # Each workload needs a Secret, and a Job's pod needs room while it runs.
        shape = replace(shape, quota=Quota(shape.quota.spare_pods + 1, shape.quota.spare_secrets * 2))
    return shape


def _writer(draw: random.Random) -> Restarts | WritesBack | None:
    restarts = Restarts(round(draw.expovariate(1 / 5), 1), annotated=draw.random() < 0.5)
    writes_back = WritesBack(
        round(draw.uniform(0, 2), 1), everything=draw.random() < 0.5,
        tool=draw.choice(["", draw.choice(sorted(LABELS))]), manager=f"writer-{draw.randrange(1000)}",
    )  # fmt: skip
    return draw.choices([None, restarts, writes_back], [5, 3, 2])[0]
