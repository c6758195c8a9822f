# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan refuses a Java option that would undo a run's edit, and no other that is declared harmless."""

from __future__ import annotations

import base64

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.node_facts import NodeConfig, describe
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.conftest import (
    CASSANDRA,
    LEADER,
    POSTGRES,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import Cluster, Run
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

TIMELOCK = {"servers": ["https://tl-1:8421", "https://tl-2:8421"], "ssl": {"trustStorePath": "/trust.jks"}}
OPTIONS = {
    "config_root": None,
    "runtime_config_root": None,
    "kvs_overrides": {},
    "atlasdb_version": "0.905.0",
    "timelock": TIMELOCK,
}
FENCE = {"new_login": {"username": "orders_new", "password": "hunter22"}}
REVERSE = {"reverse": True}
RENAME = {"rename_to": "shop"}
NEW_LIST = {"new_list": True, "timelock": {**TIMELOCK, "servers": ["https://tl-1:8421", "https://tl-3:8421"]}}

EMBEDDED = POSTGRES + LEADER
WITH_RUNTIME = EMBEDDED + "atlasdb-runtime:\n  sweep: {enabled: true}\n"
LOCAL_SERVER = "dw.atlasdb.leader.localServer"
CONNECTION = "dw.atlasdb.keyValueService.connection."
INSTALL_LIST = "dw.atlasdb.timelock.serversList."
RUNTIME_LIST = "dw.atlasdb-runtime.timelockRuntime.serversList."


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def probe_of(text, java_options=(), runtime=None, former=None):
    """What node_info returns of a host with the install file ``text``."""
    usual = {"path": "/install.yml", "exists": True, "is_symlink": False, "is_mount": False, "writable": {"ok": True}}
    return {
        "files": {
            "install": {**usual, "content_b64": encoded(text)},
            "runtime": runtime and {**usual, "content_b64": encoded(runtime)},
        },
        "embedded": former and {"install_b64": encoded(former), "runtime_b64": None},
        "java_options": list(java_options),
        "hold": None,
        "missing_files": [],
        "unreadable_files": [],
        "why_not_startable": None,
    }


def migrated(text, run):
    return NodeConfig(probe_of(text), {**OPTIONS, **run, "timelock": TIMELOCK}).transformed().install_text


def planned(text, option, run, runtime=None, rendered=None):
    """The change that is planned for a node with the ``option``. Unless ``run`` is a migration, one comes first."""
    probe = probe_of(text, [option], runtime)
    if run.keys() & {"reverse", "rename_to", "new_list"}:
        probe = probe_of(migrated(text, run), [option], former=text)
    look = describe(probe, {**OPTIONS, **run, "harmless_keys": [option]}, rendered)
    assert look["problems"] == []
    return look["planned"]


@pytest.mark.parametrize(
    ("text", "option", "run"),
    [
        (EMBEDDED, LOCAL_SERVER, {}),
        (POSTGRES, "dw.atlasdb.leader.leaders[0]", {}),
        (POSTGRES, "dw.atlasdb.timestamp.servers", {}),
        (EMBEDDED, INSTALL_LIST + "servers", {}),
        (EMBEDDED, CONNECTION + "dbLogin", FENCE),
        (EMBEDDED, CONNECTION + "dbPassword", FENCE),
        (EMBEDDED, CONNECTION + "connectionParameters.user", FENCE),
        (CASSANDRA, "dw.atlasdb.keyValueService.credentials.password", FENCE),
        (EMBEDDED, INSTALL_LIST + "sslConfiguration.keyStorePassword", REVERSE),
        (WITH_RUNTIME, RUNTIME_LIST + "servers[0]", REVERSE),
        (EMBEDDED, CONNECTION + "dbPassword", {**REVERSE, **FENCE}),
        (EMBEDDED, "dw.atlasdb.namespace", RENAME),
        (EMBEDDED, "dw.atlasdb.timelock.client", RENAME),
        (EMBEDDED, "dw.atlasdb.keyValueService.namespace", RENAME),
        (EMBEDDED, INSTALL_LIST + "servers", NEW_LIST),
        (WITH_RUNTIME, RUNTIME_LIST + "servers[1]", NEW_LIST),
    ],
)
def test_an_option_that_would_undo_an_edit_is_named_although_it_is_declared_harmless(text, option, run, snapshot):
    (problem,) = planned(text, option, run)["problems"]
    assert option in problem["found"] and "atlasdb_config_harmless_keys" not in problem["do"]
    assert problem["found"] == snapshot


@pytest.mark.parametrize(
    ("text", "option", "run"),
    [
        (EMBEDDED, "dw.atlasdb.namespace", {}),
        (EMBEDDED, CONNECTION + "dbPassword", {}),
        (EMBEDDED, CONNECTION + "host", FENCE),
        (EMBEDDED, "dw.other.leader.localServer", {}),
        (WITH_RUNTIME, "dw.atlasdb-runtime.sweep.enabled", {}),
        (EMBEDDED, LOCAL_SERVER, REVERSE),
        (EMBEDDED, "dw.atlasdb.namespace", REVERSE),
        (EMBEDDED, INSTALL_LIST + "servers", RENAME),
        (EMBEDDED, INSTALL_LIST + "servers[0]", NEW_LIST),
        (EMBEDDED, INSTALL_LIST + "sslConfiguration.trustStorePath", NEW_LIST),
        (WITH_RUNTIME, INSTALL_LIST + "servers", NEW_LIST),
    ],
)
def test_an_option_that_leaves_the_edit_in_force_is_accepted_and_is_not_written_into_the_file(text, option, run):
    change = planned(text, option, run)
    assert change["problems"] == []
    assert change["diff"] == planned(text, "dw.orders.currency", run)["diff"]


def test_no_option_reaches_a_password_in_a_runtime_file_of_its_own():
    runtime = "atlasdb:\n  keyValueService: {type: relational, dbPassword: old}\n"
    assert planned(EMBEDDED, CONNECTION + "dbPassword", FENCE, runtime)["problems"] == []


def test_the_file_of_a_template_is_read_with_the_options_too():
    (problem,) = planned(EMBEDDED, LOCAL_SERVER, {}, rendered=migrated(EMBEDDED, {}))["problems"]
    assert LOCAL_SERVER in problem["found"]


def test_the_options_of_a_workload_count_like_those_of_a_host(monkeypatch):
    cluster = Cluster().stand_in(monkeypatch)
    cluster.files.update({"install.yml": EMBEDDED, "runtime.yml": "atlasdb: {}\n"})
    (container,) = cluster.workload["spec"]["template"]["spec"]["containers"]
    container["env"] = [{"name": "JAVA_OPTS", "value": f"-Xmx1g -D{LOCAL_SERVER}=https://orders-0:3828"}]
    (problem,) = describe(Run(1).info(), {**OPTIONS, "harmless_keys": [LOCAL_SERVER]})["planned"]["problems"]
    assert LOCAL_SERVER in problem["found"]


def test_nobody_is_advised_to_declare_an_option_of_the_leader_block_harmless():
    (problem,) = read_config(EMBEDDED, java_options=[LOCAL_SERVER]).problems
    assert LOCAL_SERVER in problem.found and "atlasdb_config_harmless_keys" not in problem.do


def with_option(nodes):
    nodes[1]["look"]["planned"] = planned(EMBEDDED, LOCAL_SERVER, {})
    return nodes


@pytest.mark.parametrize("asked", [{}, {"rehearsal": "whole"}, {"accept_unproven": "a reason"}])
def test_the_plan_refuses_before_the_stop_and_names_node_and_option(asked):
    (refusal,) = fleets.orders(with_option(fleets.three()), **asked)["refusals"]
    assert refusal["code"] == "config-invalid"
    assert refusal["found"].startswith("orders-2: ") and LOCAL_SERVER in refusal["found"]


def test_the_option_keeps_no_abort_from_restoring_the_nodes():
    store = fleets.store(record=fleets.record())
    plan = fleets.way_out(with_option(fleets.three("held")), {"orders": store}, fleets.TIMELOCK, way_out="abort")
    aborted = plan["services"]["orders"]
    assert (aborted["refusals"], aborted["todo"]) == ([], "put back")
