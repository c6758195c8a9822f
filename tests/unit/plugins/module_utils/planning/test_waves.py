# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The order of the services, and the sizes of the waves."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.waves import NO_HOST, processors, waves


def services(*sizes, todo="migrate"):
    return {
        f"s{number}": {"todo": todo, "nodes": [f"s{number}-{node}" for node in range(size)]}
        for number, size in enumerate(sizes)
    }


def test_a_wave_counts_whole_services_in_the_inventory_s_order_and_the_last_number_holds_for_all_later_ones():
    assert waves(services(3, 1, 2), [1])["sizes"] == [3, 1, 2]
    assert waves(services(1, 2, 3, 4, 5), [1, 2])["sizes"] == [1, 5, 9]
    assert waves(services(2, 1), [5])["order"] == ["s0-0", "s0-1", "s1-0"]


def test_services_that_need_nothing_are_in_no_wave():
    for at_once in (0, 1, 4):
        told = {"order": [NO_HOST], "sizes": [1], "at_once": 1, "widest": 1}
        assert waves(services(3, todo="nothing"), [1], at_once) == told


def test_side_by_side_the_first_node_stands_for_its_service_and_the_last_wave_has_all_the_rest():
    told = waves(services(3, 1, 2, 1), [1], 2)
    assert told == {"order": ["s0-0", "s1-0", "s2-0", "s3-0"], "sizes": [4], "at_once": 2, "widest": 3}
    assert waves(services(3, 1, 2, 1), [1, 2], 2)["sizes"] == [1, 3]


def test_no_more_are_side_by_side_than_there_are_services_forks_or_where_none_are_named_processors():
    assert waves(services(1, 1, 1), [1], 8)["at_once"] == 3
    assert waves(services(1, 1, 1), [1], 8, 2)["at_once"] == 2
    assert waves(services(*[1] * 1000), [1], 0)["at_once"] == min(processors(), 1000)
    assert waves(services(2), [1], 8) == waves(services(2), [1])


@pytest.mark.parametrize("said", ["1,2", "[1, 2]", ["1", "2"]])
def test_numbers_may_be_given_as_text(said):
    assert waves(services(1, 1, 1), said)["sizes"] == [1, 2]
    assert waves(services(1, 1, 1), 2)["sizes"] == waves(services(1, 1, 1), "2")["sizes"] == [2, 1]


@pytest.mark.parametrize("sizes", [[], [0], [1, -1], "", "some", "25%"])
def test_a_wave_of_no_service_is_refused(sizes):
    with pytest.raises(ValueError, match="timelock_waves"):
        waves(services(1), sizes)
