# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The functions between the inventory and the modules."""

from __future__ import annotations

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.atlasdb.timelock.plugins.filter import fleet
from jinja2 import StrictUndefined


def test_a_server_s_url_has_the_address_for_clients_and_not_the_one_that_ansible_logs_in_at():
    hostvars = {
        "tl-1": {"ansible_host": "192.168.0.1", "timelock_server_address": "tl-1.example.com"},
        "tl-2": {"ansible_host": "fd00::2", "timelock_port": 9000},
        "tl-3": {"ansible_host": "192.168.0.3", "timelock_server_address": "[fd00::3]"},
        "tl-4": {},
    }
    ends = ("tl-1.example.com:8421", "[fd00::2]:9000", "[fd00::3]:8421", "tl-4:8421")
    assert fleet.server_urls([*hostvars], hostvars, "https", 8421, "/api") == [f"https://{end}/api" for end in ends]


@pytest.mark.parametrize(
    ("said", "meant"),
    [
        (["https://tl-1:8421/", " https://tl-2:8421/api/ "], ["https://tl-1:8421", "https://tl-2:8421/api"]),
        ("tl-1:8421, HTTPS://tl-2:8421,", ["http://tl-1:8421", "https://tl-2:8421"]),
        (["[fd00::3]:8421/api", "10.0.0.1:8421"], ["http://[fd00::3]:8421/api", "http://10.0.0.1:8421"]),
        (["tl-1", "tl-1/api", "ftp://tl-1:21"], ["tl-1", "tl-1/api", "ftp://tl-1:21"]),
        (["https://a:b/c@tl-1?d", "a:b@tl-1:1"], ["https://********@tl-1?********", "********@tl-1:1"]),
        (None, []),
    ],
)
def test_a_server_is_taken_as_meant_where_its_port_says_enough(said, meant):
    assert fleet.base_urls(said, "http") == meant


@pytest.mark.parametrize(
    ("beside", "source", "name"),
    [
        ([], "hosts.yml", "reports"),
        ([], "", ".reports"),
        (["group_vars"], "hosts.yml", "reports"),
        (["group_vars", ".reports"], "hosts.yml", ".reports"),
        ([".reports", "reports"], "hosts.yml", "reports"),
        (["dynamic"], "dynamic", "reports"),
        (["group_vars", "roles"], "hosts.yml", "reports"),
        (["group_vars", "reports"], "hosts.yml", "reports"),
        (["reports"], "", ".reports"),
    ],
)
def test_what_runs_write_is_not_read_as_inventory(tmp_path, beside, source, name):
    for folder in beside:
        (tmp_path / folder).mkdir()
    (tmp_path / "hosts.yml").touch()
    found = fleet.beside_inventory("reports", str(tmp_path), [str(tmp_path / source)])
    assert found == str(tmp_path / name)


def test_what_a_later_run_needs_stays_where_it_was_made(tmp_path):
    (tmp_path / "ca").mkdir()
    assert fleet.beside_inventory("ca", str(tmp_path), [str(tmp_path)], read_again=True) == str(tmp_path / "ca")


def test_an_endpoint_is_where_a_connection_leads():
    assert fleet.endpoints(["https://tl-1:8421/timelock/api", "http://tl-2", "https://[::1]"]) == [
        "tl-1:8421",
        "tl-2:80",
        "::1:443",
    ]


def test_a_node_s_password_and_the_login_of_a_fence_go_to_the_store_alone_and_the_login_only_whole():
    login = {"username": "orders_2", "password": "hunter2"}
    look = {"config": {"mode": "leader"}, "kvs": {"password": "hunter2"}}
    hostvars = {"one": {"atlasdb_service_name": "orders", "atlasdb_look": look, "atlasdb_kvs_new_login": login}}
    (node,), (store,) = fleet.fleet_nodes(["one"], hostvars), fleet.fleet_stores(["one"], hostvars)
    assert node["look"] == {"config": {"mode": "leader"}}
    assert "hunter2" not in str(node) and node["variables"]["atlasdb_kvs_new_login"] == "orders_2"
    assert (store["service"], store["kvs"], store["new_login"]) == ("orders", {"password": "hunter2"}, login)
    for wrong in ({}, "orders_2", {"username": "orders_2"}, {**login, "host": "db"}):
        hostvars["one"]["atlasdb_kvs_new_login"] = wrong
        assert "new_login" not in fleet.fleet_stores(["one"], hostvars)[0]


def test_a_service_has_the_store_of_its_first_node_that_knows_one():
    hostvars = {
        "orders-1": {"atlasdb_service_name": "orders", "atlasdb_look": {"failed": True}},
        "orders-2": {"atlasdb_service_name": "orders", "atlasdb_look": {"kvs": {"type": "postgres"}}},
        "users-1": {"atlasdb_service_name": "users"},
    }
    (store,) = fleet.fleet_stores(list(hostvars), hostvars)
    assert (store["service"], store["kvs"]) == ("orders", {"type": "postgres"})


@pytest.mark.parametrize("name", [None, 42, True, 1e3])
def test_what_yaml_does_not_read_as_text_is_no_name_of_a_service(name):
    hostvars = {"one": {"atlasdb_service_name": name, "atlasdb_look": {"kvs": {"type": "postgres"}}}}
    (node,) = fleet.fleet_nodes(["one"], hostvars)
    assert node["service"] == "" and fleet.fleet_stores(["one"], hostvars) == []


def test_a_node_with_an_option_that_cannot_be_read_is_told_so_and_the_others_are_planned(snapshot):
    failed = {"failed": True, "msg": "Finalization of task args failed."}
    wrong = {
        "atlasdb_service_name": "orders", "ansible_host": StrictUndefined("'address' is undefined"),
        "atlasdb_config_path": StrictUndefined("'base' is undefined"), "atlasdb_look": failed,
    }  # fmt: skip
    hostvars = {"orders-1": wrong, "users-1": {"atlasdb_service_name": "users"}}
    one, other = fleet.fleet_nodes(list(hostvars), hostvars)
    assert (one["host"], one["config_path"], other["service"]) == ("orders-1", "", "users")
    assert one["look"]["code"] == "inventory-vars-invalid"
    assert "atlasdb_config_path" in one["look"]["found"] and "'base' is undefined" in one["look"]["found"]
    del wrong["atlasdb_config_path"]
    assert fleet.fleet_nodes(["orders-1"], hostvars)[0]["look"]["found"] == snapshot


def test_a_server_of_which_a_variable_cannot_be_read_is_named():
    hostvars = {"tl-1": {"timelock_port": StrictUndefined("'port' is undefined")}}
    with pytest.raises(AnsibleFilterError, match="timelock_port.*tl-1.* 'port' is undefined"):
        fleet.server_urls(["tl-1"], hostvars, "https", 8421, "")


@pytest.mark.parametrize("order", [("orders-1", "users-1"), ("users-1", "orders-1")])
def test_what_is_said_of_one_service_is_said_of_no_other_whichever_comes_first(order):
    look, monitor = {"kvs": {"type": "cassandra"}}, {"user": "monitor", "application": "exporter"}
    hostvars = {
        "orders-1": {"atlasdb_service_name": "orders", "atlasdb_look": look},
        "users-1": {
            "atlasdb_service_name": "users", "atlasdb_look": look,
            "timelock_accept_unproven": "a pooler", "timelock_accept_identity": "a failover",
            "timelock_kvs_known_clients": ["10.0.3.17"], "timelock_ignore_sessions": monitor,
        },
    }  # fmt: skip
    nodes = {node["service"]: node for node in fleet.fleet_nodes(order, hostvars)}
    stores = {store["service"]: store for store in fleet.fleet_stores(order, hostvars)}
    reasons = ("accept_unproven", "accept_identity")
    sessions = ("known_clients", "ignore_sessions")
    assert [nodes["users"][name] for name in reasons] == ["a pooler", "a failover"]
    assert [stores["users"][name] for name in sessions] == [["10.0.3.17"], [monitor]]
    assert [nodes["orders"][name] for name in reasons] == ["", ""]
    assert [stores["orders"][name] for name in sessions] == [[], []]


def test_a_reason_that_is_false_is_none_and_one_that_is_true_stays_for_the_plan_to_refuse():
    for said, told in ((False, ""), (None, ""), (True, "True"), ("false", "false")):
        (node,) = fleet.fleet_nodes(["one"], {"one": {"timelock_accept_unproven": said}})
        assert node["accept_unproven"] == told


def test_a_service_whose_first_node_is_lost_to_the_play_is_a_failed_one_though_nobody_said_so():
    services = {name: {"number": at, "coordinator": f"{name}-1"} for at, name in enumerate(("orders", "users"))}
    assert fleet.failed_services({}, services, ["orders-1", "users-2"]) == ["timelock_failed_0"]
    assert fleet.failed_services({"timelock_failed_0": True, "timelock_plan": {}}, services, ["orders-1"]) == [
        "timelock_failed_0"
    ]
    in_hook = {"timelock_in_hook_0": False, "timelock_in_hook_1": True}
    assert fleet.failed_services(in_hook, services, []) == ["timelock_failed_1"]


def test_where_the_first_node_of_a_service_is_lost_the_verdict_has_what_another_says_and_how_they_were_left(snapshot):
    service = {"coordinator": "one", "nodes": ["one", "two"], "service": "orders", "todo": "migrate"}
    service.update(refusals=[], namespace="orders", renamed_from=None, backup=None, highest_issued=None)
    failure = {"step": "stop", "code": "node-lost", "msg": "node-lost: one was left out."}
    plan = {"run_id": "r", "services": {"orders": service}, "left_out": [], "refusals": []}
    hostvars = {"localhost": {}, "one": {"timelock_lock": {"epoch": 1}}, "two": {"timelock_failure": failure}}
    _failed, why, how = fleet.run_verdict(plan, hostvars, "/nowhere", False)["lines"]
    assert "one was left out" in why
    assert how == snapshot


def test_a_wave_of_no_service_is_an_error_in_words():
    with pytest.raises(AnsibleFilterError, match="timelock_waves"):
        fleet.service_waves({}, [0])


def test_a_command_that_was_copied_from_an_sls_service_is_seen_to_be_that_services():
    hostvars = {
        "orders-1": {"atlasdb_service_manager": "sls", "atlasdb_service_unit": "/orders/"},
        "users-1": {"atlasdb_service_manager": "command", "atlasdb_stop_command": "/orders/service/bin/init.sh stop"},
    }
    orders, users = fleet.fleet_nodes([*hostvars], hostvars)
    assert orders["stop_command"] == users["stop_command"] != ""
