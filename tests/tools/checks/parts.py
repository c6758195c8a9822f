# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The parts of `make test-long`. A test joins one with `@pytest.mark.long("NAME")`."""

from __future__ import annotations

from typing import NamedTuple


class Part(NamedTuple):
    """What it repeats, and how long that has taken on two cores beside other tests."""

    about: str
    minutes: int
    is_dealt_singly: bool = False
    """Whether most of its time is spent in one file, whose tests must be dealt out singly to use all processors."""


PARTS = {
    "faults": Part("rarer faults and refusals of each procedure, on PostgreSQL", 61),
    "draws": Part("drawn faults that the simulator lacks, its histories, and drawn calls", 80, is_dealt_singly=True),
    "kills": Part("a run killed at each effect of each procedure", 65, is_dealt_singly=True),
    "cassandra": Part("the procedures on Cassandra, its clusters and its other versions", 21),
    "hosts": Part("every service manager, faults of booted hosts, TimeLock's servers", 73),
    "kubernetes": Part("a real cluster: 40 drawn shapes, other writers, Helm, faults, kills and refusals", 145),
    "lab": Part("the lab itself: its nodes, stores, hosts and simulator", 6),
    "pairs": Part("each pair of the options that change the course of a run", 23, is_dealt_singly=True),
}
