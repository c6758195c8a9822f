# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which template an init container makes a workload's file of, and whether the file in a pod bears that out."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.node_facts import describe
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import Cluster, Run

TEMPLATE = """atlasdb:
  keyValueService:
    type: relational
    connection: {type: postgres, host: db, port: 1, dbName: orders, dbLogin: orders, dbPassword: "SECRET"}
  leader: {quorumSize: 1, leaders: ["https://POD:1"], localServer: "https://POD:1"}
"""
RUNTIME = "atlasdb: {}\n"


def rendering(monkeypatch, keys, command="/scripts/init.sh", made=TEMPLATE, volume=None, **more):
    """A cluster whose workload has these ``keys`` at /templates, and whose pods have ``made`` of them."""
    cluster = Cluster().stand_in(monkeypatch)
    cluster.files.clear()
    cluster.files.update({**dict.fromkeys(keys, TEMPLATE), "runtime.yml": RUNTIME})
    cluster._add("ConfigMap", "scripts", data={"init.sh": "", "install.sh": ""})
    spec = cluster.workload["spec"]["template"]["spec"]
    mounts = [{"name": name, "mountPath": f"/{name}"} for name in ("config", "templates", "scripts", "certificates")]
    spec["initContainers"] = [{"name": "render", "command": ["sh", "-c", command], "volumeMounts": mounts, **more}]
    spec["volumes"] = [
        {"name": "config", **(volume or {"emptyDir": {}})}, {"name": "templates", "configMap": {"name": "orders"}},
        {"name": "scripts", "configMap": {"name": "scripts"}},
        {"name": "certificates", "secret": {"secretName": "tls"}},
    ]  # fmt: skip
    get, cluster.settle = cluster.get, lambda: None

    def get_but_certificates(names):
        if "secret/tls" in names:
            raise Refusal("workload-denied", "It is forbidden.")
        return get(names)

    def read_file(_pod, _container, path):
        if made is None:
            raise Refusal("workload-denied", "pods/exec is forbidden.")
        return made if path == "/etc/o/install.yml" else RUNTIME

    cluster.get, cluster.read_file = get_but_certificates, read_file
    return cluster


@pytest.mark.parametrize(
    ("keys", "command", "named", "key"),
    [
        (["install.yml"], "/scripts/init.sh", {}, "install.yml"),
        (["install.yml", "install.yml.tpl"], "cp /templates/* /config/", {}, "install.yml"),
        (["install.yml", "install.yml.tpl"], "envsubst </templates/install.yml.tpl", {}, "install.yml.tpl"),
        (["install-template.yml", "log.yml"], "/scripts/install.sh", {}, "install-template.yml"),
        (["install.tmpl"], "/scripts/install.sh", {}, "install.tmpl"),
        (["a", "b"], "/scripts/init.sh", {"/etc/o/install.yml": "/templates/b"}, "b"),
    ],
)
def test_the_template_is_found_by_its_name_or_is_named(monkeypatch, keys, command, named, key):
    rendering(monkeypatch, keys, command)
    told = Run(1, templates=named).info()["workload"]["template"]["key"].split()
    assert (told[0], told[-1]) == (key, "configmap/orders")


@pytest.mark.parametrize(
    ("keys", "volume", "named", "code", "said"),
    [
        (["a", "b"], None, {}, "config-not-writable", "atlasdb_kubernetes_templates"),
        (["install.yml.a", "install.yml.b"], None, {}, "config-not-writable", "/templates/install.yml.a, "),
        (["a"], None, {"/etc/o/install.yml": "/opt/a"}, "config-missing", "/opt/a"),
        (["a"], None, {"/etc/o/install.yml": "/templates/b"}, "config-missing", " b "),
        (["install.yml"], {"persistentVolumeClaim": {}}, {}, "config-not-writable", "persistentVolumeClaim"),
    ],
)
def test_a_template_that_is_in_doubt_is_refused_with_what_is_needed(
    monkeypatch, keys, volume, named, code, said, snapshot
):
    rendering(monkeypatch, keys, volume=volume)
    refusal = Run(1, templates=named).info()
    assert refusal["code"] == code and said in refusal["msg"] and refusal["found"] == snapshot


def look(**overrides):
    timelock = {"servers": ["https://tl:8421"], "ssl": {"trustStorePath": "/trust.jks"}}
    options = {"config_root": None, "runtime_config_root": None, "atlasdb_version": "0.905.0", "timelock": timelock}
    return describe(Run(1).info(), {**options, "kvs_overrides": overrides})


@pytest.mark.parametrize(
    ("made", "overrides", "differences"),
    [
        (TEMPLATE.replace("POD", "orders-0") + "logging: {}\n", {}, []),
        (TEMPLATE.replace("SECRET", "hunter22"), {}, ["password"]),
        (TEMPLATE.replace("SECRET", "hunter22"), {"password": "hunter22"}, []),
        (TEMPLATE.replace("dbName: orders", "dbName: other"), {}, ["database", "namespace"]),
        (TEMPLATE + "  namespace: other\n", {}, ["config-namespace-mismatch"]),
        (TEMPLATE.partition("  leader")[0], {}, ["leader_count", "mode"]),
        ("no: atlasdb\n", {}, ["config-invalid"]),
    ],
)
def test_the_file_in_a_pod_is_compared_with_the_template_and_stays_out_of_the_plan(
    monkeypatch, made, overrides, differences
):
    rendering(monkeypatch, ["install.yml"], made=made)
    found = look(**overrides)
    assert [told.split()[-1] for told in found["config"]["differs_in_pod"]] == differences
    assert "hunter22" not in repr({key: value for key, value in found.items() if key not in ("kvs", "content")})


def test_a_variable_of_the_init_container_fills_in_the_template(monkeypatch):
    made, variables = TEMPLATE.replace("SECRET", "hunter22"), [{"name": "PASSWORD", "value": "hunter22"}]
    cluster = rendering(monkeypatch, ["install.yml"], made=made, env=variables)
    cluster.files["install.yml"] = TEMPLATE.replace("SECRET", "${PASSWORD}")
    found = look()
    assert (found["kvs"]["password"], found["config"]["differs_in_pod"]) == ("hunter22", [])
    assert found["config"]["leader_block"] == {"local_server": "", "leaders": [], "quorum": 1}, "a pod's are unknown"


def test_it_is_said_why_no_pod_has_shown_its_file(monkeypatch):
    rendering(monkeypatch, ["install.yml"], made=None)
    assert Run(1).info()["workload"]["template"]["why_unread"] == "pods/exec is forbidden."
