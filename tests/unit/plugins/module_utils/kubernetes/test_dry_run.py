# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The dry runs cover the writes that a run makes, and only what would have ended wrong is refused."""

from __future__ import annotations

import copy
import json
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes import workload
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.kubectl import (
    Kubectl,
    RetryableRefusal,
    WriteRequest,
    get_kind_and_name,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.pods import GATE_AND_FINALIZER
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.on_kubernetes import (
    DRY_RUN,
    run_module_on_workload,
)
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.kubernetes.cluster import (
    NEW,
    OLD,
    Cluster,
    Run,
)


class Admitting(Cluster):
    """``rule`` gets each dry run, and returns what kubectl prints if that is rejected."""

    mutate = staticmethod(lambda admitted: admitted)

    def __init__(self, *shape, rule=lambda _write: "", may_create=True, **more):
        super().__init__(*shape, **more)
        self.rule, self.may_create, self.asked = rule, may_create, []

    def query_permissions(self, requests):
        return [self.may_create or (one["verb"], one["resource"]) != ("create", "pods") for one in requests]

    def dry_run(self, write):
        self.asked.append(write)
        printed = self.rule(write)
        answer = SimpleNamespace(status=bool(printed), words=printed, output=self.mutate(json.dumps(write.body)))
        return Kubectl("", "", True, lambda *_call: answer).dry_run(write)


def ask(run, files=NEW, embedded=False, from_timelock=False):
    install, runtime = (text.encode() for text in files.values())
    change = {"install": install, "runtime": runtime, "embedded": embedded, "from_timelock": from_timelock}
    paths = {"path": "/etc/o/install.yml", "runtime_path": "/etc/o/runtime.yml"}
    arguments = {**paths, "service_name": "orders", "service": run.service, "change": change}
    return run_module_on_workload(DRY_RUN, arguments, check_mode=True, runner=None)["objections"]


def values_in(patch, path=()):
    """Each field that a patch sets. Texts that name a run count as the same."""
    for key, value in patch.items():
        if isinstance(value, dict):
            yield from values_in(value, (*path, key))
        elif value is not None and "$" not in key + json.dumps(value):
            yield (*path, key), "of a run" if "epoch" in str(value) else json.dumps(value)


@pytest.mark.parametrize("shape", [(1, "Deployment"), (2, "Deployment"), (3, "StatefulSet")])
def test_all_that_a_migration_and_its_rollback_write_was_asked_before_and_nothing_was_stored(monkeypatch, shape):
    cluster, unit = Admitting(*shape).stand_in(monkeypatch), f"{shape[1].lower()}/orders"
    cluster.settle()
    cluster.quorum, before = min(shape[0], 2), copy.deepcopy(cluster.objects)

    assert ask(Run(1, unit=unit)) == [] and cluster.objects == before

    asked = {(one.names[0].partition("/")[0], *value) for one in cluster.asked for value in values_in(one.body or {})}
    written, patch, patch_each = set(), cluster.patch, cluster.patch_objects

    def note(name, change):
        kind, stored = name.partition("/")[0], set(values_in(before.get(name, {})))
        written.update((kind, *value) for value in values_in(change) if kind != "secret" and value not in stored)

    cluster.patch = lambda found, change: note(get_kind_and_name(found), change) or patch(found, change)
    cluster.patch_objects = lambda names, change: note(names[0], change) or patch_each(names, change)
    results = [*Run(1, unit=unit).migrate(), *Run(2, unit=unit, start_timeout=60).roll_back()]
    assert not any(result.get("failed") for result in results)
    assert len(written) >= 7 and written - asked == set()
    assert {(one.verb, one.names[0].partition("/")[0]) for one in cluster.asked} >= {
        ("create", "secret"), ("delete", "pod"), ("create", "pod"),
    }  # fmt: skip
    assert len(cluster.asked) <= 17


def no_deadline(write):
    return "(Forbidden): exceeded quota: ending" if "activeDeadlineSeconds" in str(write.body) else ""


def test_a_write_is_refused_only_for_a_run_that_makes_it(monkeypatch, snapshot):
    Admitting(1, rule=no_deadline).stand_in(monkeypatch)
    (objection,) = ask(Run(1))
    assert objection["is_grave"] and "patch pod/orders-1" in objection["found"] and objection["do"] == snapshot
    assert objection["is_of_dry_run"]
    Run(1).migrate()
    assert ask(Run(2), OLD, embedded=True, from_timelock=True) == []
    assert ask(Run(2), {**NEW, "install.yml": "timelock: {client: shop}"}, from_timelock=True) == []


@pytest.mark.parametrize(
    ("sent", "admitted", "undone"),
    [
        ('"Recreate"', '"RollingUpdate"', ["spec.strategy.type"]),
        (f'{{"name": "{GATE_AND_FINALIZER}"}}', "", ["spec.template.spec.schedulingGates"]),
        (f'"{GATE_AND_FINALIZER}"]', f'"{GATE_AND_FINALIZER}", "of/another"]', []),
    ],
)
def test_a_write_that_a_mutating_rule_undoes_is_refused(monkeypatch, sent, admitted, undone):
    Admitting(1).stand_in(monkeypatch).mutate = lambda text: text.replace(sent, admitted)
    assert [one["found"].rstrip(".").rpartition(" ")[2] for one in ask(Run(1))] == undone


def test_a_pod_that_has_left_since_it_was_read_is_no_rejection(monkeypatch):
    Admitting(rule=lambda write: "(NotFound)" * write.names[0].startswith("pod/")).stand_in(monkeypatch)
    assert ask(Run(1)) == []


def test_a_workload_that_is_down_is_not_kept_down_by_a_dry_run(monkeypatch):
    cluster = Admitting(rule=lambda _write: "(Forbidden)").stand_in(monkeypatch)
    Run(1).stop()
    assert ask(Run(2)) == cluster.asked == []


@pytest.mark.parametrize(
    ("requested", "used", "limited", "is_refused"),
    [
        ("pods=1", "pods=2", "pods=2", False),
        ("pods=1", "pods=3", "pods=2", True),
        ("cpu=500m,memory=512Mi", "cpu=1,memory=1Gi", "cpu=1,memory=1Gi", False),
        ("limits.memory=512Mi", "limits.memory=1Gi", "limits.memory=1G", True),
        ("limits.cpu=2", "limits.cpu=0", "limits.cpu=1", True),
    ],
)  # fmt: skip
def test_a_quota_is_judged_by_the_room_that_the_stop_makes(monkeypatch, requested, used, limited, is_refused):
    full = f"(Forbidden): exceeded quota: small, requested: {requested}, used: {used}, limited: {limited}\n"
    Admitting(rule=lambda write: full if write.names == ("pod",) else "").stand_in(monkeypatch)
    assert [one["is_grave"] for one in ask(Run(1))] == [True] * is_refused


@pytest.mark.parametrize(("scopes", "is_refused"), [({}, True), ({"scopes": ["Terminating"]}, False)])
def test_a_quota_that_is_just_full_hides_none_that_is_exceeded(monkeypatch, scopes, is_refused):
    full = "(Forbidden): exceeded quota: small, requested: pods=1, used: pods=2, limited: pods=2"
    cluster = Admitting(rule=lambda write: full if write.names == ("pod",) else "").stand_in(monkeypatch)
    status, find = {"hard": {"limits.memory": "1G"}, "used": {"limits.memory": "1Gi"}}, cluster.list_objects
    quota = {"kind": "ResourceQuota", "metadata": {"name": "low"}, "spec": {"hard": {}, **scopes}, "status": status}
    cluster.list_objects = lambda kinds, *selectors: [quota] if kinds == "resourcequotas" else find(kinds, *selectors)
    assert ["resourcequota/low" in one["found"] for one in ask(Run(1))] == [True] * is_refused


@pytest.mark.parametrize(
    ("said", "is_grave"),
    [("", False), ('webhook "images" denied the request', False), ("(Forbidden): violates PodSecurity", True)],
)
def test_a_login_that_may_not_create_pods_is_warned_unless_pod_security_answers(monkeypatch, said, is_grave):
    cluster = Admitting(may_create=False, rule=lambda write: said * ("image" in str(write.body)))
    cluster.stand_in(monkeypatch).pods[0]["spec"]["containers"][0]["image"] = "orders:1"
    assert [one["is_grave"] for one in ask(Run(1))] == [is_grave]
    assert not any(write.names == ("pod",) for write in cluster.asked)


@pytest.mark.parametrize("name", ["ValidatingAdmissionPolicy 'pods'", 'admission webhook "pods.example"'])
@pytest.mark.parametrize(
    ("may_impersonate", "admitted", "is_grave"),
    [(False, "replicaset-controller", False), (True, "replicaset-controller", False), (True, "nobody", True)],
)
def test_a_rule_against_pods_is_refused_only_if_it_rejects_the_controllers(
    monkeypatch, name, may_impersonate, admitted, is_grave
):
    def rule(write):
        return f"{name} denied the request" * (write.names == ("pod",) and admitted not in write.as_user)

    cluster = Admitting(rule=rule).stand_in(monkeypatch)
    cluster.pods[0]["spec"]["containers"][0]["image"] = "orders:1"
    cluster.query_permissions = lambda requests: [may_impersonate or one["verb"] != "impersonate" for one in requests]
    assert [one["is_grave"] for one in ask(Run(1))] == [is_grave]
    assert any(write.as_user for write in cluster.asked) == may_impersonate


def test_the_pod_of_a_statefulset_has_its_claims_and_no_gate(monkeypatch):
    cluster = Admitting(1, "StatefulSet", volumeClaimTemplates=[{"metadata": {"name": "data"}}]).stand_in(monkeypatch)
    claim = {"name": "data", "persistentVolumeClaim": {"claimName": "data-orders-0"}}
    cluster.pods[0]["spec"]["volumes"] += [claim, {"name": "injected", "emptyDir": {}}]
    ask(Run(1, unit="statefulset/orders"))
    pod = cluster.asked[-1].body
    assert [volume["name"] for volume in pod["spec"]["volumes"]] == ["config", "data"]
    assert GATE_AND_FINALIZER not in str(pod)


def test_a_rule_is_named_with_all_its_lines_unless_those_may_quote_the_configuration():
    printed = 'Error from server: admission webhook "rules.example" denied the request:\n\nno-gates:\n  hunter22\n  end'
    kubectl = Kubectl("", "", True, lambda *_call: SimpleNamespace(status=1, words=printed))
    plain, hidden = (
        kubectl.dry_run(WriteRequest("patch", ("a/b",), {key: {}})).refusal.found for key in ("spec", "data")
    )
    assert "no-gates: hunter22 end" in plain and "rules.example" in hidden and "hunter22" not in hidden


def test_an_api_server_that_is_not_reached_has_rejected_nothing():
    answer = SimpleNamespace(status=1, words="Unable to connect to the server: i/o timeout", output="")
    with pytest.raises(RetryableRefusal, match="node-unreachable"):
        Kubectl("", "", True, lambda *_call: answer).dry_run(WriteRequest("delete", ("pod/a",)))


def test_the_writes_are_asked_about_also_if_only_the_keys_of_a_config_map_show_the_template(monkeypatch):
    cluster = Admitting(1, rule=no_deadline).stand_in(monkeypatch)
    cluster.settle()
    spec = cluster.workload["spec"]["template"]["spec"]
    mounts = [{"name": name, "mountPath": f"/{name}"} for name in ("config", "templates")]
    spec["initContainers"] = [{"name": "render", "command": ["/init.sh"], "volumeMounts": mounts}]
    spec["volumes"] = [{"name": "config", "emptyDir": {}}, {"name": "templates", "configMap": {"name": "orders"}}]
    # The copy on which the writes are recorded has a runner of its own, which reaches no cluster.
    monkeypatch.setattr(workload, "Kubectl", lambda *given: Kubectl(*given) if given[-1] else cluster(*given))
    (objection,) = ask(Run(1))
    assert objection["is_grave"] and "exceeded quota" in objection["found"]
