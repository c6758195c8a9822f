# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node's new files change no other setting, and put no secret where anybody can read it."""

from __future__ import annotations

import base64

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.node_facts import NodeConfig, describe
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

SSL = {"trustStorePath": "/trust.jks"}
OPTIONS = {
    "config_root": None,
    "runtime_config_root": None,
    "kvs_overrides": None,
    "atlasdb_version": "0.905.0",
    "timelock": {"servers": ["https://tl-1:8421"], "ssl": SSL},
}
STORE = """\
  keyValueService:
    type: relational
    ddl: {type: postgres}
    connection:
      type: postgres
      host: db
      port: 5432
      dbName: orders
      dbLogin: orders
      dbPassword: s3cret
      connectionParameters: {sslmode: require}
"""
OWN = "gateway: live\nauthentication:\n  realm: orders\npeers: [orders-1, orders-2]\n"
OLD = f"{OWN}atlasdb:\n{STORE}"
RUNTIME = """\
atlasdb-runtime:
  timelockRuntime:
    serversList: {servers: ['https://tl-1:8421'], sslConfiguration: {trustStorePath: /trust.jks}}
"""
FOR_TIMELOCK = f"atlasdb:\n  namespace: orders\n  timelock: {{}}\n{STORE}{RUNTIME}"


def probe(install=OLD, runtime=None, **of_files):
    def file(path, text):
        content = base64.b64encode(text.encode()).decode()
        usual = {"exists": True, "is_symlink": False, "is_mount": False, "writable": {"ok": True}, "mode": "0640"}
        return {**usual, "path": path, "content_b64": content, **of_files}

    return {
        "files": {"install": file("/install.yml", install), "runtime": runtime and file("/run time.yml", runtime)},
        "java_options": [], "hold": None, "missing_files": [], "unreadable_files": [], "why_not_startable": None,
    }  # fmt: skip


def side_effects(node, rendered=None, **options):
    snapshot = describe(node, {**OPTIONS, **options}, rendered)
    assert snapshot["problems"] == []
    return snapshot["planned"]["side_effects"]


@pytest.mark.parametrize(
    ("own", "keys"),
    [
        ("gateway: sandbox\npeers: [orders-1, orders-2]\n", "gateway, authentication"),
        (OWN.replace("orders-2]", "orders-2, users-1]"), "peers"),
        (OWN.replace("realm: orders", "realm: orders\n  anonymous: true"), "authentication.anonymous"),
        (f"{OWN}debug: {{port: 1}}\n", "debug"),
    ],
)
def test_a_template_that_changes_another_key_is_refused_by_its_name_unless_that_is_listed(own, keys):
    (refusal,) = side_effects(probe(), own + FOR_TIMELOCK)
    assert refusal["code"] == "config-template" and refusal["found"].endswith(f": {keys}.")
    assert side_effects(probe(), own + FOR_TIMELOCK, template_changes=keys.split(", ")) == []


def test_a_template_may_spell_the_same_settings_otherwise():
    own = "# Managed.\npeers:\n  - orders-1\n  - 'orders-2'\nauthentication: {realm: orders}\ngateway: live\n"
    assert side_effects(probe(), own + FOR_TIMELOCK) == []


def test_a_run_that_cannot_be_refused_edits_the_file_in_place_of_such_a_template():
    made = NodeConfig(probe(), OPTIONS, f"gateway: sandbox\n{FOR_TIMELOCK}").transformed()
    assert made.install_text.startswith(OWN) and "serversList" in made.install_text


def test_a_template_does_not_change_how_the_service_protects_its_password():
    options = {**OPTIONS, "kvs_overrides": {"ca_path": "/ca.pem"}}
    (problem,) = describe(probe(), options, OWN + FOR_TIMELOCK.replace("require", "prefer"))["problems"]
    assert problem["code"] == "config-template" and "TLS" in problem["found"]


def with_key_store(password):
    return {"timelock": {**OPTIONS["timelock"], "ssl": {**SSL, "keyStorePath": "/k", "keyStorePassword": password}}}


@pytest.mark.parametrize(
    ("file", "advice"), [({"mode": "0644"}, "chmod o-r '/run time.yml'"), ({"is_in_config_map": True}, "Secret")]
)
def test_a_password_goes_into_no_file_that_anybody_can_read(file, advice):
    node = probe(runtime="atlasdb: {}\n", **file)
    (refusal,) = side_effects(node, **with_key_store("hunter22"))
    assert refusal["code"] == "config-exposes-secret" and advice in refusal["do"] and "hunter" not in str(refusal)
    assert side_effects(node, **with_key_store("${KEY_STORE_PASSWORD}")) == []
    assert side_effects(probe(runtime="atlasdb: {}\n"), **with_key_store("hunter22")) == []


def test_a_fence_may_put_its_password_in_the_place_of_one_that_anybody_could_read():
    assert side_effects(probe(mode="0644"), new_login={"username": "orders_2", "password": "hunter22"}) == []


def test_no_reason_lifts_a_side_effect_and_none_keeps_a_service_down():
    def nodes(*states):
        made = fleets.nodes(*states)
        made[0]["look"]["planned"]["side_effects"] = [{"code": "config-template", "found": "It changes gateway."}]
        return made

    def ways_out(store):
        for way_out in ("resume", "abort"):
            plan = fleets.way_out(nodes(*["held"] * 3), {"orders": store}, fleets.LISTED, way_out=way_out)
            yield plan["services"]["orders"]

    assert fleets.codes(fleets.orders(nodes(*["leader"] * 3), accept_unproven="looked")) == ["config-template"]
    resume, abort = ways_out(fleets.store(record=fleets.record(), sessions=[]))
    assert (fleets.codes(resume), abort["todo"]) == (["config-template"], "put back")
    assert resume["next"]["otherwise"].startswith("abort.yml")
    resume, abort = ways_out(fleets.invalidated(record=fleets.record(), sessions=[]))
    assert (resume["todo"], abort["todo"]) == ("migrate", "reverse")
