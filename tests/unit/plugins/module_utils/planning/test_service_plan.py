# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service's plan has one definition, which all that is returned, kept and documented follows."""

import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning import service_plan
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.document import SERVICE
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_state import ServiceState
from ansible_collections.atlasdb.timelock.plugins.modules.fleet_plan import RETURN
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

FIELDS = set(ServicePlan._fields)


@pytest.mark.parametrize(
    ("direction", "own"), [("migrate", set()), ("reverse", {"start_first"}), ("rename", {"renames_back"})]
)
def test_a_plan_returns_every_field_but_those_of_other_procedures(direction, own):
    plan = fleets.orders(fleets.nodes("leader"), direction=direction, rename_to="shop")
    assert set(plan) == FIELDS - {"start_first", "renames_back", "drops_namespace"} | own
    assert ServicePlan.from_result(plan).result() == plan


def test_what_was_not_read_is_returned_as_null():
    plan = fleets.orders([fleets.node(1, look=None)], {"orders": None})
    assert [plan[key] for key in ("version", "identity", "view", "record", "store")] == [None] * 5


def test_a_plan_of_another_release_is_read_with_what_it_has():
    assert ServicePlan.from_result({"service": "orders", "of_a_later_release": 1}) == ServicePlan(service="orders")


def test_the_module_and_the_document_name_only_fields_of_the_plan():
    assert {*yaml.safe_load(RETURN)["services"]["contains"], *SERVICE} <= FIELDS


def test_each_field_names_the_release_that_brought_it():
    source = Path(service_plan.__file__).read_text(encoding="utf-8")
    assert set(re.findall(r'^    (\w+): .* = .*\n    """\d+\.\d+\.\d+: ', source, re.MULTILINE)) == FIELDS


def test_the_state_is_found_in_a_plan_as_ansible_gives_it_to_a_filter():
    class LazyDictionary(dict):
        def values(self):
            yield from super().values()

    plan = {"store": "active", "modes": LazyDictionary({"orders-1": "held"}), "embedded": ["orders-1"]}
    assert ServicePlan.from_result(plan).state is ServiceState.LEFT_HELD
