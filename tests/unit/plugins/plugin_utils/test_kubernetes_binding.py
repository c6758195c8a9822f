# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The calls of a run go where its first one went."""

from __future__ import annotations

import json
import os
import sys

import pytest
from ansible_collections.atlasdb.timelock.plugins.plugin_utils import kubernetes_binding
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.kubectl_proxy import KubectlProxy
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.node_action import call_workload
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.kubernetes_binding import (
    CONTEXTS_VARIABLE,
    format_pinned_contexts_env_var,
    start_pinning_for_new_run,
)
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.memory_files import open_memory_file
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import Cluster

KUBECTL = """\
import json, os, sys
options = dict(word[2:].split("=", 1) for word in sys.argv if "=" in word)
config = json.load(open(options.get("kubeconfig", os.environ["KUBECONFIG"])))
name = options.get("context", config["current-context"])
(context,) = (one for one in config["contexts"] if one["name"] == name)
(cluster,) = (one for one in config["clusters"] if one["name"] == name)
if "view" not in sys.argv:
    sys.exit(f"at {cluster['cluster']['server']} in {options.get('namespace', context['context']['namespace'])}")
print(json.dumps({"current-context": name, "contexts": [context], "clusters": [cluster]}))
"""
"""It shows a context, and fails any other call with where that would have gone."""


@pytest.fixture
def configure(monkeypatch, tmp_path):
    """Writes the kubeconfig of a run that has begun."""
    (tmp_path / "kubectl").write_text(f"#!{sys.executable} -S\n{KUBECTL}")
    (tmp_path / "kubectl").chmod(0o700)
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.defpath}")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    monkeypatch.setattr(kubernetes_binding, "_BINDINGS_FILE", open_memory_file())

    def write(current="production", namespace="shop", production="one"):
        servers = {"production": production, "staging": "two"}
        config = {
            "current-context": current,
            "contexts": [{"name": name, "context": {"namespace": namespace}} for name in servers],
            "clusters": [{"name": name, "cluster": {"server": server}} for name, server in servers.items()],
        }
        (tmp_path / "config").write_text(json.dumps(config))

    write()
    start_pinning_for_new_run("")
    return write


def look(**service):
    arguments = {"path": "/etc/o/install.yml", "service_name": "orders"}
    return call_workload("node_info", {**arguments, "service": {"unit": "deployment/orders", **service}}, False)


@pytest.mark.parametrize("change", [{"current": "staging"}, {"namespace": "other"}, {"production": "three"}])
@pytest.mark.parametrize("named", ["", "production"])
def test_no_change_of_the_kubeconfig_turns_a_run_elsewhere(configure, named, change):
    assert "at one in shop" in look(context=named)["found"]
    configure(**change)
    assert "at one in shop" in look(context=named)["found"]
    assert KubectlProxy(named).kubectl_command[-1] == "--context=production"


def test_the_next_run_goes_where_the_kubeconfig_says_unless_its_command_was_printed(configure, monkeypatch):
    look()
    printed = format_pinned_contexts_env_var()
    configure("staging", "other")
    start_pinning_for_new_run("first")
    assert "at two in other" in look()["found"]

    monkeypatch.setenv(CONTEXTS_VARIABLE, printed)
    start_pinning_for_new_run("second")
    assert "at one in shop" in look()["found"] and format_pinned_contexts_env_var() == printed

    configure(production="three")
    start_pinning_for_new_run("third")
    assert look()["code"] == "plan-stale"


def test_a_workload_that_was_made_anew_is_left_to_the_next_run(configure, monkeypatch):
    cluster = Cluster().stand_in(monkeypatch)
    assert look()["start_command"].startswith("KUBECONFIG=")
    cluster.workload["metadata"]["uid"] = "another"
    assert look()["code"] == "plan-stale"
    start_pinning_for_new_run("first")
    assert look()["workload"]["uid"] == "another"
