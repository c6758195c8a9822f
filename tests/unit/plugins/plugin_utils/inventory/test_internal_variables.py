# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Extra variables that would stand in place of what a role finds out."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory import internal_variables
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.internal_variables import (
    refuse_internal,
    refuse_left_in_the_inventory,
)


@pytest.mark.parametrize(
    ("given", "refused"),
    [
        ("timelock_namespace", True),
        ("timelock_context", True),
        ("timelock_direction", True),
        ("timelock_bound", True),
        ("atlasdb_run", True),
        ("timelock_server_is_new", True),
        ("timelock_highest_issued", False),
        ("timelock_server_urls", False),
        ("timelock_repair", False),
        ("atlasdb_version", False),
        ("atlasdb_password_of_ours", False),
        ("bound", False),
    ],
)
def test_only_what_a_role_gives_a_value_itself_is_refused(monkeypatch, given, refused):
    monkeypatch.setattr(internal_variables, "load_extra_vars", lambda loader: {given: 1, "ansible_user": "ops"})
    refusal = refuse_internal(None)
    assert bool(refusal) == refused
    assert not refused or (refusal.code == "inventory-vars-internal" and given in refusal.found)


def test_what_the_inventory_has_is_refused_only_where_a_role_could_take_it_for_its_own():
    where = "group_vars/all.yml"
    asked_for = ("atlasdb_offline", "timelock_failure", "timelock_lock", "timelock_played", "timelock_recovery")
    found = refuse_left_in_the_inventory(dict.fromkeys((*asked_for, "atlasdb_owner", "step"), where)).found
    assert re.findall(rf"(\w+) \({where}\)", found) == list(asked_for)


def test_a_name_that_a_role_sets_before_it_reads_it_may_be_the_users_own():
    own = "namespace", "order", "plan", "report", "server_plan", "server_run", "step", "times"
    assert refuse_left_in_the_inventory({f"timelock_{name}": "group_vars/all.yml" for name in own}) is None
