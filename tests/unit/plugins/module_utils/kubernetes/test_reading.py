# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What follows from a pod's status and from its mounts, and what is told of kubectl's errors."""

from __future__ import annotations

import os
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.environment import read_container_environment
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.kubectl import (
    Kubectl,
    RetryableRefusal,
    WriteBlockedInCheckMode,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.mounts import (
    MountedKey,
    find_keys_mounted_at,
    is_key_mounted_in_pod,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.pods import GATE_AND_FINALIZER, Pod
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.java import parse_config_override_options
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.node_action import run_on_controller
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

ENDED, NOT_FOUND = {"terminated": {"reason": "Error"}}, {"terminated": {"reason": "ContainerStatusUnknown"}}
WRITTEN_BY = {
    "kubelet": [{"f:phase": {}, "f:startTime": {}}],
    "control plane": [{"f:startTime": {}}, {"f:phase": {}, "f:conditions": {}}],
}


@pytest.mark.parametrize(
    ("phase", "writer", "state", "has_sandbox", "may_run"),
    [
        ("Running", "kubelet", ENDED, False, True),
        ("Pending", "kubelet", None, False, True),
        ("Failed", "kubelet", ENDED, True, False),
        ("Succeeded", "kubelet", ENDED, False, False),
        ("Failed", "kubelet", {"waiting": {}}, False, False),
        ("Failed", "kubelet", None, False, False),
        ("Failed", "kubelet", NOT_FOUND, False, False),
        ("Failed", "kubelet", NOT_FOUND, True, True),
        ("Failed", "control plane", {"waiting": {}}, False, True),
        ("Failed", "control plane", None, False, True),
        ("Failed", "control plane", NOT_FOUND, False, True),
        ("Failed", "control plane", ENDED, True, True),
        ("Failed", "control plane", ENDED, False, False),
    ],
)
def test_only_its_kubelet_can_say_that_a_pod_has_ended(phase, writer, state, has_sandbox, may_run):
    assert pod_with(phase, writer, state, has_sandbox).may_run is may_run


def pod_with(phase, writer, state, has_sandbox):
    sandbox = {"type": "PodReadyToStartContainers", "status": str(has_sandbox)}
    status = {"phase": phase, "conditions": [sandbox], "containerStatuses": [{"state": state}] if state else []}
    managers = [{"fieldsV1": {"f:status": fields}} for fields in WRITTEN_BY[writer]]
    metadata = {"deletionTimestamp": "now", "managedFields": managers}
    return Pod({"metadata": metadata, "spec": {"nodeName": "machine"}, "status": status})


def test_a_container_that_runs_outweighs_every_other_sign():
    assert pod_with("Failed", "kubelet", {"running": {}}, has_sandbox=False).may_run


@pytest.mark.parametrize(
    ("value", "read"),
    [
        ("a$$b", "a$b"), ("$$$", "$$"), ("a$b$", "a$b$"), ("$(A)$(A)", "11"), ("$$(A)", "$(A)"), ("$$$(A)", "$1"),
        ("$(A", "$(A"), ("$($$", "$($"), ("$(LATER)", "$(LATER)"), ("$(B$$)", "$(B$$)"), ("$()", "$()"),
        ("$(POD)", None), ("$(DB_SERVICE_HOST)", None),
    ],
)  # fmt: skip
def test_a_variable_is_read_as_the_kubelet_reads_it_or_else_is_unknown(value, read):
    earlier = [{"name": "A", "value": "1"}, {"name": "POD", "valueFrom": {"fieldRef": {}}}]
    container = {"env": [*earlier, {"name": "X", "value": value}, {"name": "LATER", "value": "2"}]}
    found = read_container_environment(SimpleNamespace(container=container)).get("X")
    assert (found and found.value) == read


def test_a_pod_without_a_machine_may_run_unless_it_is_gated():
    assert Pod({"metadata": {}, "spec": {}}).may_run
    assert not Pod({"metadata": {}, "spec": {"schedulingGates": [{"name": GATE_AND_FINALIZER}]}}).may_run


def spec_with(volume, **mount):
    everything = [{"name": "other", "mountPath": "/etc"}, {"name": "config", "mountPath": "/etc/o/", **mount}]
    volumes = [{"name": "other", "configMap": {"name": "other"}}, {"name": "config", **volume}]
    return {"containers": [{"name": "orders", "volumeMounts": everything}], "volumes": volumes}


def found_in(spec):
    return find_keys_mounted_at(spec, spec["containers"][0], "/etc/o/install.yml")


ITEMS = [{"key": "a", "path": "install.yml"}, {"key": "b", "path": "deep/install.yml"}]


@pytest.mark.parametrize(
    ("volume", "mount", "key"),
    [
        ({"configMap": {"name": "o"}}, {}, MountedKey("configmap/o", "install.yml")),
        ({"secret": {"secretName": "o", "items": ITEMS}}, {}, MountedKey("secret/o", "a")),
        ({"secret": {"secretName": "o", "items": ITEMS}}, {"subPath": "deep"}, MountedKey("secret/o", "b")),
        (
            {"configMap": {"name": "o"}},
            {"mountPath": "/etc/o/install.yml", "subPath": "c"},
            MountedKey("configmap/o", "c"),
        ),
        (
            {"projected": {"sources": [{"downwardAPI": {}}, {"secret": {"name": "o"}}]}},
            {},
            MountedKey("secret/o", "install.yml"),
        ),
    ],
)
def test_the_mounts_lead_from_a_path_to_its_key(volume, mount, key):
    spec = spec_with(volume, **mount)
    assert found_in(spec) == [key] and is_key_mounted_in_pod(spec, key)


def test_a_pod_that_mounts_only_other_keys_does_not_share_the_file():
    key = MountedKey("configmap/o", "install.yml")
    assert not is_key_mounted_in_pod(spec_with({"configMap": {"name": "o", "items": ITEMS}}), key)
    assert not is_key_mounted_in_pod(spec_with({"configMap": {"name": "o"}}, subPath="install"), key)


@pytest.mark.parametrize(
    "spec",
    [
        {"containers": [{"name": "orders", "volumeMounts": [{"name": "x", "mountPath": "/etc/o/in"}]}]},
        spec_with({"hostPath": {}}),
        spec_with({"configMap": {"name": "o"}}, subPathExpr="$(POD)"),
    ],
)
def test_a_file_that_no_run_can_write_is_refused_with_its_origin(spec, snapshot):
    refusal = refused(found_in, spec)
    assert refusal.code == "config-not-writable" and refusal.found == snapshot


def test_options_that_override_the_file_are_found_in_a_shells_line():
    line = "sh -c exec java -Xmx1g '-Ddw.atlasdb.namespace=x' -Ddw.server.port=1 -jar o.jar"
    assert parse_config_override_options(line) == ["dw.atlasdb.namespace"]


SECRET = {"kind": "Secret", "metadata": {"name": "o", "resourceVersion": "7"}}


def install_kubectl(folder, monkeypatch, script):
    (folder / "kubectl").write_text(f"#!/bin/sh\n{script}\n")
    (folder / "kubectl").chmod(0o700)
    monkeypatch.setenv("PATH", f"{folder}{os.pathsep}{os.defpath}")


@pytest.mark.parametrize(
    ("printed", "code", "is_repeated"),
    [
        ("The request is invalid: ", "workload-denied", False),
        ("Error from server (Forbidden): ", "workload-denied", False),
        ("Error from server (Conflict): ", "config-changed", True),
        ("Unable to connect to the server: invalid certificate ", "node-unreachable", True),
    ],
)
def test_an_error_that_quotes_a_secret_is_told_without_it(tmp_path, monkeypatch, printed, code, is_repeated):
    install_kubectl(tmp_path, monkeypatch, f'echo "$@" > {tmp_path}/line\necho "{printed}hunter22" >&2\nexit 1')
    with pytest.raises(Refusal) as raised:
        Kubectl("", "shop", False, run_on_controller).patch(SECRET, {"data": {"install.yml": "hunter22"}})
    assert (raised.value.code, isinstance(raised.value, RetryableRefusal)) == (code, is_repeated)
    assert "hunter22" not in f"{raised.value} {(tmp_path / 'line').read_text()}"


@pytest.mark.parametrize(
    ("printed", "found"),
    [
        ('(Forbidden): secrets is forbidden: User "a" cannot create resource "secrets"', "Forbidden"),
        ("You must be logged in to the server (Unauthorized)", "must be logged in"),
        ("error: invalid configuration: no server found for cluster", "invalid"),
        ('(Forbidden): secrets "o" is forbidden: exceeded quota: small, requested: secrets=1', "quota: small"),
        ('(Forbidden): admission webhook "w" denied the request: hunter22', "Forbidden"),
    ],
)
def test_what_a_quota_or_an_admission_rule_rejects_is_not_laid_to_the_login(printed, found, snapshot):
    kubectl = Kubectl("", "shop", False, lambda *_call: SimpleNamespace(status=1, words=printed))
    with pytest.raises(Refusal, match="^workload-denied") as raised:
        kubectl.create({**SECRET, "data": {"install.yml": "hunter22"}})
    assert found in raised.value.found and "hunter22" not in str(raised.value)
    assert raised.value.do == snapshot


def test_no_preference_of_the_operator_reaches_kubectl(monkeypatch):
    monkeypatch.setenv("KUBERC", "preferences.yml")
    assert run_on_controller(["sh", "-c", "echo $KUBERC"], "", 600).output == "off\n"


def test_check_mode_writes_nothing_and_a_missing_kubectl_is_named(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(WriteBlockedInCheckMode):
        Kubectl("", "", check_mode=True, runner=run_on_controller).patch(SECRET, {})
    with pytest.raises(Refusal, match="controller-requirements.*kubectl"):
        Kubectl("", "", check_mode=True, runner=run_on_controller).get(["secret/o"])


def test_a_write_that_kubectl_never_answers_is_of_unknown_fate(tmp_path, monkeypatch):
    install_kubectl(tmp_path, monkeypatch, "exec sleep 600")
    kubectl = Kubectl("", "shop", False, lambda command, given, _seconds: run_on_controller(command, given, 0.1))
    with pytest.raises(RetryableRefusal, match="node-unreachable.*kubectl patch secret/o"):
        kubectl.patch(SECRET, {})
