# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options that cannot be used are named before a service stops."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.module_utils.common.yaml import yaml_load
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory import option_kinds
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.options import (
    OF_THE_PLAN,
    file_warnings,
    refuse_options,
    version_warnings,
)
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.variable_origins import VariableOrigin
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

ROLES = Path(__file__).parents[5] / "roles"
NAMES = set(option_kinds.KINDS_BY_OPTION)


def documented():
    for role in ("atlasdb", "timelock"):
        specs = yaml_load((ROLES / role / "meta/argument_specs.yml").read_text(encoding="utf-8"))
        for entry in specs["argument_specs"].values():
            yield from entry["options"].items()


def refusal_of(options):
    with pytest.raises(Refusal) as caught:
        refuse_options(options, value_of)
    assert caught.value.code == "inventory-vars-invalid"
    return caught.value


def value_of(value):
    if isinstance(value, AnsibleError):
        raise value
    return value


def test_an_option_that_cannot_be_read_is_named():
    found = refusal_of({"timelock_window_limit": AnsibleError("'night' is undefined")}).found
    assert "timelock_window_limit" in found and "'night'" in found
    assert "--ask-vault-pass" in refusal_of({"atlasdb_kvs_overrides": AnsibleError("Decryption failed.")}).do
    assert "timelock_reverse_margin" in refusal_of({"timelock_reverse_margin": AnsibleValueOmittedError()}).found


def test_each_of_several_slips_keeps_its_advice_and_only_that_on_a_list_speaks_of_json():
    slips = {"atlasdb_after_start_tasks": None, "timelock_waves": "many"}
    first, second = (refusal_of({name: value}).do for name, value in slips.items())
    assert first in refusal_of(slips).do and second in refusal_of(slips).do
    assert "JSON" in second and "JSON" not in refusal_of({"atlasdb_stop_timeout": "long"}).do


def test_every_option_is_looked_at():
    """But those that the plan, or the look at a node, reads itself, and names."""
    by_the_plan = {
        "timelock_server_urls", "atlasdb_service_name", "timelock_highest_issued",
        "timelock_accept_start_risk", "timelock_accept_jump", "timelock_accept_old_namespace",
        "timelock_accept_unproven", "timelock_accept_identity", "timelock_client_ssl", "atlasdb_kvs_new_login",
    }  # fmt: skip
    assert {name for name, _option in documented()} - by_the_plan == NAMES
    assert set(OF_THE_PLAN) <= NAMES


@pytest.mark.parametrize(
    ("declared", "good", "bad"),
    [
        ({"type": "bool"}, [True, "no", 1], ["maybe", "", None, [], 2]),
        ({"type": "int"}, [0, "7"], ["7s", "inf", -1, True, 0.5, None]),
        ({"type": "float"}, [0.5, "7"], ["7s", "inf", True, None, [1]]),
        ({"type": "str"}, ["a", 42, None], [["a"], {"a": 1}, True]),
        ({"type": "str", "choices": ["a", "b"]}, ["a"], ["c", "", None]),
        ({"type": "list", "elements": "int"}, [[], [1], "1,2"], [["a"], [{"a": 1}], "[1]", None]),
        ({"type": "dict"}, [{"a": [1]}, "a=1", None], ["a", [{"a": 1}]]),
    ],
)
def test_a_new_option_needs_nothing_but_its_declaration(declared, good, bad):
    fits = option_kinds.build_value_kind("timelock_new", declared).accepts
    assert [value for value in (*good, *bad) if fits(value)] == good


def test_equal_values_of_many_nodes_are_validated_once(monkeypatch):
    given = {"timelock_window_limit": 4711.5, "atlasdb_service_ports": [4711], "timelock_lost": "Off"}
    refuse_options(given, value_of)
    monkeypatch.delattr(option_kinds, "ArgumentSpecValidator")
    refuse_options(given, value_of)


def test_no_default_is_refused():
    defaults = {name: option["default"] for name, option in documented() if name in NAMES and "default" in option}
    refuse_options(defaults, value_of)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("timelock_window_limit", "600"),
        ("timelock_window_limit", 0.5),
        ("timelock_reverse_margin", "10000000"),
        ("timelock_lost", "False"),
        ("timelock_lost", "yes"),
        ("atlasdb_service_ports", "8080, 8081"),
        ("atlasdb_service_ports", 8080),
        ("timelock_kvs_known_clients", "10.0.3.17,10.1.0.0/16"),
        ("timelock_ignore_sessions", ""),
        ("timelock_ignore_sessions", [{"user": "metrics", "application": ""}]),
        ("atlasdb_stop_timeout", 60.0),
        ("timelock_kvs_known_clients", None),
        ("timelock_kvs_poolers", "pgbouncer-2:6433, [fd00::2]:6432"),
        ("timelock_adopt_namespace", None),
        ("atlasdb_start_timeout", AnsibleValueOmittedError()),
        ("atlasdb_service_unit", 42),
        ("timelock_waves", "1,5"),
        ("timelock_waves", 3),
        ("atlasdb_version", 0.905),
        ("atlasdb_health_url", None),
        ("timelock_kvs_known_clients", "10.0.3.17, 10.1.0.0/16"),
        ("atlasdb_kvs_overrides", "user=dba port=5433"),
        ("timelock_client_log", None),
    ],
)
def test_text_that_says_it_is_as_good(name, value):
    refuse_options({name: value}, value_of)


@pytest.mark.parametrize(("name", "elements", "text"), [
    (name, option["elements"], option.get("choices", ["db" if name == "timelock_via_kubernetes" else "::1"])[0])
    for name, option in documented() if option["type"] == "list"
])  # fmt: skip
def test_one_value_is_as_good_as_a_list_of_one(name, elements, text):
    refuse_options({name: {"int": 8080, "dict": {"user": "metrics", "application": ""}}.get(elements, text)}, value_of)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("timelock_window_limit", "10m"),
        ("timelock_window_limit", ""),
        ("timelock_window_limit", -1),
        ("timelock_window_limit", True),
        ("timelock_max_proof_age", "nan"),
        ("timelock_max_proof_age", float("inf")),
        ("timelock_reverse_margin", "1e7"),
        ("timelock_reverse_margin", 1e7),
        ("timelock_max_failed_services", "all"),
        ("atlasdb_stop_timeout", 0.5),
        ("timelock_adopt_namespace", "if needed"),
        ("atlasdb_stop_kill", []),
        ("atlasdb_service_ports", "[8080]"),
        ("timelock_kvs_known_clients", '["10.0.3.17"]'),
        ("timelock_ignore_sessions", "[{'user': 'metrics', 'application': ''}]"),
        ("atlasdb_service_manager", "Systemd"),
        ("timelock_waves", "all"),
        ("timelock_waves", [0]),
        ("timelock_report_dir", None),
        ("timelock_report_dir", ""),
        ("atlasdb_start_timeout", 0),
        ("timelock_max_proof_age", "0"),
        ("timelock_timeout", 0),
        ("timelock_ignore_sessions", [{"user": "metrics"}]),
        ("timelock_ignore_sessions", {"user": "metrics", "application_name": ""}),
        ("timelock_kvs_known_clients", ["backup.example.org"]),
        ("timelock_kvs_known_clients", "10.0.3.17:9042"),
        ("timelock_protocol", "htps"),
        ("atlasdb_service_manager", None),
    ],
)
def test_what_no_task_could_use_is_refused(name, value):
    assert re.match(rf"{name} .*{re.escape(repr(value))}", refusal_of({name: value, "timelock_port": 8421}).found)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("atlasdb_config_path", ["/hunter2/install.yml"]),
        ("atlasdb_start_command", ["/opt/orders/bin/start", "--password=hunter2"]),
        ("atlasdb_service_unit", True),
        ("atlasdb_health_url", "localhost:8080/health?token=hunter2"),
        ("atlasdb_kvs_overrides", [{"password": "hunter2"}]),
        ("atlasdb_kvs_overrides", "dba:hunter2"),
        ("timelock_ignore_sessions", [{"user": "metrics", "password": "hunter2"}]),
        ("timelock_kvs_poolers", ["hunter2:65536"]),
        ("timelock_kvs_poolers", ["postgres://o:hunter2@pgbouncer-2:6432"]),
        ("timelock_kvs_poolers", {"hunter2": 1}),
    ],
)
def test_what_may_hold_a_secret_is_refused_without_its_value(name, value):
    refusal = refusal_of({name: value})
    assert name in refusal.found and "hunter2" not in str(refusal)


def test_the_plan_of_the_fleet_is_held_up_by_its_own_options_alone():
    refuse_options({"timelock_window_limit": "10m"}, value_of, OF_THE_PLAN)
    with pytest.raises(Refusal):
        refuse_options({"timelock_timeout": "10m"}, value_of, OF_THE_PLAN)


@pytest.mark.parametrize(
    "name", ["atlasdb_after_start_tasks", "atlasdb_before_stop_tasks", "timelock_client_log", "timelock_plan_file"]
)
def test_a_line_without_a_value_is_refused_before_a_task_fails_on_it(name):
    assert name in refusal_of({name: None, "timelock_migration": "automated"}).found
    refuse_options({name: ""}, value_of)


def test_no_folder_of_reports_is_made_that_the_next_run_would_read_as_inventory(tmp_path, snapshot):
    (tmp_path / "prod/earlier").mkdir(parents=True)

    def check(path):
        given = {"timelock_report_dir": str(tmp_path / path)}
        refuse_options({**given, "ansible_inventory_sources": [str(tmp_path / "prod"), "localhost,"]}, value_of)

    for path in ("reports", "prod-reports", "prod/.reports", "prod/.runs/reports", "prod/earlier"):
        check(path)
    assert refused(check, "prod/reports").found.replace(str(tmp_path), "DIR") == snapshot


@pytest.mark.parametrize("name", ["timelock_plan_file", "timelock_status_file"])
def test_a_file_that_the_next_run_would_read_as_inventory_is_warned_of_and_the_inventory_itself_refused(
    tmp_path, name, snapshot
):
    given = {name: str(tmp_path / "plan.json"), "ansible_inventory_sources": [str(tmp_path)]}
    refuse_options(given, value_of, OF_THE_PLAN)
    (warning,) = file_warnings(given, value_of)
    assert name in warning and warning.replace(str(tmp_path), "DIR") == snapshot
    assert file_warnings({**given, name: str(tmp_path / ".plan.json")}, value_of) == []
    (tmp_path / "plan.json").touch()
    refusal = refused(refuse_options, {**given, "ansible_inventory_sources": [given[name]]}, value_of, OF_THE_PLAN)
    assert refusal.found.replace(str(tmp_path), "DIR") == snapshot


def test_an_option_that_is_switched_off_is_refused_only_where_a_task_would_fail_on_that():
    refuse_options({"timelock_ca_path": False, "atlasdb_before_stop_tasks": []}, value_of)
    with pytest.raises(Refusal, match="atlasdb_before_stop_tasks"):
        refuse_options({"atlasdb_before_stop_tasks": False}, value_of)


@pytest.mark.parametrize("written", ["0.910", "0.1130", "0.600"])
def test_a_version_of_which_yaml_makes_another_one_is_warned_of(written, snapshot):
    def warnings(version):
        return version_warnings([VariableOrigin("the group orders", None, (), 0, {"atlasdb_version": version})])

    assert warnings(written) == []
    (warning,) = warnings(yaml_load(written))
    assert "the group orders" in warning and warning == snapshot
