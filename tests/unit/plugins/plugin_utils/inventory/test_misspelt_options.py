# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Variables that are nearly called like an option are named, and somebody's own are not."""

from __future__ import annotations

import pytest
from ansible.parsing.splitter import parse_kv
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.misspelt_options import (
    find_misspelt_options,
    format_misspelling_warnings,
)
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.option_kinds import OPTION_NAMES
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.variable_origins import (
    EXTRA_VARS_ORIGIN,
    VariableOrigin,
)


def given(where=EXTRA_VARS_ORIGIN, **variables):
    return find_misspelt_options([VariableOrigin(where, None, (), 0, variables)])


@pytest.mark.parametrize(
    ("name", "option"),
    [
        ("timelock_skip_refusd", "timelock_skip_refused"),
        ("atlasdb_helth_url", "atlasdb_health_url"),
        ("timelock_wave", "timelock_waves"),
        ("timelok_waves", "timelock_waves"),
        ("timelock_health_url", "atlasdb_health_url"),
        ("timelock-skip-refused", "timelock_skip_refused"),
        ("TIMELOCK_SKIP_REFUSED", "timelock_skip_refused"),
        ("atlasdb_stop_time_out", "atlasdb_stop_timeout"),
        ("atlasdb_versoin", "atlasdb_version"),
        ("atlasdb_ports", "atlasdb_service_ports"),
        ("atlasdb_runtime_path", "atlasdb_runtime_config_path"),
        ("atlasdb_new_login", "atlasdb_kvs_new_login"),
        ("timelock_take_over", "timelock_take_over_run"),
        ("atlas_db_health_url", "atlasdb_health_url"),
        ("timelockSkipRefused", "timelock_skip_refused"),
        ("atlasdb_pre_stop_tasks", "atlasdb_before_stop_tasks"),
        ("atlasdb_after_start_hook", "atlasdb_after_start_tasks"),
        ("timelock_server_user_name", None),
        ("timelock_server_tls_port", None),
        ("atlasdb_rename_to", None),
        ("timelock_ticket", None),
        ("atlasdb_password_of_ours", None),
        ("timelock_report_folder", None),
        ("health_url", None),
        ("timelock_window", None),
        ("timelock_workflow_job", None),
        ("timelock_run", None),
    ],
)
def test_a_near_miss_is_told_from_a_name_of_ones_own(name, option):
    assert given(**{name: 1}) == ({name: (option, EXTRA_VARS_ORIGIN)} if option else {})


def test_an_option_is_no_near_miss_of_another():
    assert given(**dict.fromkeys(OPTION_NAMES, 1)) == {}


def test_a_variable_that_another_one_uses_is_somebodys_own():
    url = {"urls": ["http://localhost:{{ atlasdb_service_port }}/health"]}
    assert given(atlasdb_service_port=8080, atlasdb_health_url=url) == {}


@pytest.mark.parametrize("where", [EXTRA_VARS_ORIGIN, "group orders"])
def test_a_near_miss_is_warned_of_with_its_place(where):
    (warning,) = format_misspelling_warnings(given(where, timelock_skip_refusd=True))
    assert f"timelock_skip_refusd ({where})" in warning and "timelock_skip_refused" in warning


@pytest.mark.parametrize("typed", ["hunter2.yml", "timelock_skip_refused", "timelock_accept_unproven=not hunter2"])
def test_words_that_ansible_ignores_are_warned_of_and_not_repeated(typed):
    found = given(**parse_kv(typed))
    (warning,) = format_misspelling_warnings(found)
    assert "-e @FILE" in warning and "hunter2" not in warning
