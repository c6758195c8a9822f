# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which servers get limits on their logs, and what the others are told."""

import re

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.filter.fleet import server_configuration
from ansible_collections.atlasdb.timelock.plugins.module_utils.server.logs import (
    should_limit_logs,
    warn_of_unlimited_logs,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.server.test_configuration import CLUSTER
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.server.test_plan_and_gates import made, node

CONSOLE = [{"type": "console"}]


def run_role(before, settings):
    """The configuration that a run writes on a server that has the one ``before``."""
    cluster = {**CLUSTER, "settings": settings, "limits_logs": should_limit_logs(before)}
    return server_configuration(cluster, CLUSTER["members"][0], False, "secret")


def without_limits(settings):
    return server_configuration({**CLUSTER, "settings": settings}, CLUSTER["members"][0], False, "secret")


def test_a_new_server_gets_rotated_files_for_both_logs_and_keeps_them():
    first = run_role("", {"logging": {"level": "WARN"}})
    written = yaml.safe_load(first)
    appenders = written["logging"]["appenders"] + written["server"]["requestLog"]["appenders"]
    assert [(one["type"], one["maxFileSize"]) for one in appenders] == [("file", "50MB")] * 2
    assert written["logging"]["level"] == "WARN"
    assert run_role(first, {"logging": {"level": "WARN"}}) == first


@pytest.mark.parametrize("own", [{"appenders": CONSOLE}, {"appenders": []}, {"type": "external"}])
def test_a_log_that_the_operator_directs_stays_as_it_is(own):
    settings = {"logging": own, "server": {"requestLog": own}}
    assert run_role("", settings) == without_limits(settings)
    assert warn_of_unlimited_logs(["tl-1"], settings) == []


@pytest.mark.parametrize("settings", [{}, {"logging": {"appenders": CONSOLE}}])
def test_an_existing_server_keeps_its_file_and_the_printed_setting_gives_it_the_limits_of_a_new_one(settings):
    before = without_limits(settings)
    assert run_role(before, settings) == before

    (warning,) = warn_of_unlimited_logs(["tl-1"], settings)
    advised = {**settings, **yaml.safe_load(warning.partition("timelock_server_settings:")[2])}

    assert yaml.safe_load(run_role(before, advised)) == yaml.safe_load(run_role("", settings))
    assert warn_of_unlimited_logs(["tl-1"], advised) == []


def test_the_plan_names_the_servers_whose_logs_are_not_limited(snapshot):
    nodes = [node("tl-1", limits_logs=True), node("tl-2", limits_logs=False), node("tl-3", limits_logs=True)]
    (caution,) = made(nodes)["cautions"]
    assert re.findall(r"tl-\d", caution) == ["tl-2"] and caution == snapshot
