# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which nodes may be started, and why each other one may not."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.starts import (
    NodeStartFacts,
    decide_nodes_to_start,
)
from hypothesis import given, strategies as st

HELD, SERVES, FULL = NodeStartFacts(), NodeStartFacts(has_started=True), NodeStartFacts(fault="Its disk is full.")
HANGS, DIES = NodeStartFacts(fault="It hangs.", symptom="hangs"), NodeStartFacts(fault="It dies.", symptom="dies")
IN_DOUBT = NodeStartFacts(fault="It is lost.", is_in_doubt=True)


@pytest.mark.parametrize(
    ("nodes", "one_first", "quorum", "now"),
    [
        ((HELD, HELD, HELD), True, 1, "a"),
        ((HELD, HELD, FULL), False, 2, "ab"),
        ((SERVES, HELD, HELD), True, 1, "bc"),
        ((FULL, HELD, HELD), True, 1, "b"),
        ((FULL, FULL, HANGS, HELD, HELD), True, 1, "d"),
        ((HANGS, HANGS, HELD), True, 1, ""),
        ((HANGS, DIES, HELD, HELD), True, 1, "cd"),
        ((SERVES, HANGS, HANGS, HELD), True, 1, "d"),
        ((IN_DOUBT, HELD, HELD), False, 1, ""),
        ((IN_DOUBT, SERVES, HELD), False, 1, ""),
        ((FULL, HELD), False, 2, ""),
        ((HELD,), False, 2, "a"),  # a workload, whose pods elect the leader
    ],
)
def test_a_node_waits_only_for_a_reason_that_is_named(nodes, one_first, quorum, now, snapshot):
    names = "abcde"[: len(nodes)]
    starts = decide_nodes_to_start(dict(zip(names, nodes, strict=True)), one_first, quorum)
    assert starts.now == list(now)
    assert (names[-1] in starts.now) != (names[-1] in starts.waiting)
    assert starts.waiting.get(names[-1]) == snapshot


_NODES = st.dictionaries(st.text("abc{}"), st.sampled_from([HELD, SERVES, FULL, HANGS, DIES, IN_DOUBT]), min_size=1)


@given(_NODES, st.booleans(), st.integers(1, 3))
def test_no_node_starts_beside_one_that_may_live_elsewhere_and_each_is_told_of(nodes, one_first, quorum):
    starts = decide_nodes_to_start(nodes, one_first, quorum)
    not_started = [name for name, node in nodes.items() if not node.has_started]
    assert sorted([*starts.now, *starts.waiting]) == sorted(not_started)
    if starts.now:
        assert IN_DOUBT not in nodes.values()
        assert not any(nodes[name].fault for name in starts.now)


@given(st.lists(st.sampled_from([SERVES, FULL, HANGS, DIES]), min_size=1, max_size=9))
def test_however_many_nodes_fail_at_most_three_starts_take_their_time_out_one_after_the_other(fates):
    nodes, slow_rounds = {str(number): HELD for number in range(len(fates))}, 0
    while not any(node.has_started for node in nodes.values()) and (now := decide_nodes_to_start(nodes, True, 1).now):
        nodes.update({name: fates[int(name)] for name in now})
        slow_rounds += any(nodes[name].symptom for name in now)
    assert slow_rounds <= 3
