# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan refuses of a workload of Kubernetes, and which sessions it takes for those of its pods."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.node_facts import diff_to_show
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.nodes import Node
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.sessions.pods import infer_pod_sockets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets

PODS = [["10.0.0.1"], ["10.0.0.2"], ["10.0.0.3"]]
NAMES = [{"user": "orders", "application": "PostgreSQL JDBC Driver"}]


def workload(mode="leader", host="10.0.9.9", config=None, **facts):
    look = fleets.look(1, mode)
    look["config"].update(config or {}, way={"hosts": [host], "ports": [5432]})
    look["probe"]["process"]["sockets"] = []
    usual = {"name": "deployment/orders", "replicas": 3, "addresses": PODS, "proxies": [], "rollout": None, "lost": []}
    look["probe"]["workload"] = {**usual, "ending": [], **facts}
    return fleets.node(1, look=look)


def refusals(node, store=None, **settings):
    return fleets.codes(planned(node, store, **settings))


def planned(node, store=None, **settings):
    store = store or fleets.store()
    seen = {**store, "view": {"names": NAMES}, "server": {"straight": ["10.0.9.9:5432"]}}
    stores = {"orders": {**store, "pod_sockets": infer_pod_sockets(seen, [Node.of(node)])}}
    timelock = {**fleets.TIMELOCK, "namespaces": ["orders"] if store["backup"] else []}
    return fleets.orders([node], stores, timelock, playing=["orders-1"], **settings)


@pytest.mark.parametrize(("ready", "stopped"), [(2, []), (0, ["orders-1"])])
def test_a_workload_whose_start_has_failed_is_stopped_again_only_if_no_pod_serves(ready, stopped):
    node = workload("timelock", ready=ready)
    node["look"]["probe"].update(health={"ok": False, "detail": "a pod is missing"}, as_switched=True)
    node["look"]["anew"] = {"changed": False, "problems": []}
    assert planned(node, fleets.invalidated(record=fleets.record()))["nodes_to_stop"] == stopped


def test_a_leader_block_is_compared_with_the_replicas():
    three, two = workload(), workload(replicas=2)
    for node in (three, two):
        node["look"]["config"]["shared"]["leader_count"] = 3
    assert (refusals(three), refusals(two)) == ([], ["inventory-node-missing"])


@pytest.mark.parametrize(
    ("node", "code"),
    [
        (workload(rollout="1 of its 3 pods have its latest template"), "workload-rollout"),
        (workload(ending=["pod/orders-0"]), "workload-rollout"),
        (workload(proxies=["istio-proxy"]), "workload-unsupported"),
        (workload(host="127.0.0.1"), "workload-unsupported"),
        ({**workload(), "migration": "automated"}, "workload-unsupported"),
        (workload("embedded"), "workload-unsupported"),
        (workload(lost=["pod/orders-0"]), "proof-missing"),
    ],
)
def test_what_cannot_be_proved_on_kubernetes_is_refused(node, code):
    assert refusals(node) == [code]


@pytest.mark.parametrize("can_surge", [True, False])
def test_a_lone_pod_that_a_rollout_would_double_is_warned_of_and_a_refusal_asks_for_recreate_first(can_surge):
    node = workload("embedded", replicas=1, addresses=PODS[:1], can_surge=can_surge)
    plan = planned(node)
    assert plan["todo"] == "migrate" and any("Recreate" in note for note in plan["notes"]) == can_surge
    node["look"]["problems"] = [{"code": "config-tls-missing", "found": "There is no trust store."}]
    (refusal,) = planned(node)["refusals"]
    assert bool(re.search("deployment/orders .*Recreate", refusal["do"])) == can_surge


@pytest.mark.parametrize(("begun", "codes"), [(None, ["workload-rollout"]), (fleets.SERVERS, [])])
def test_a_rollout_that_a_new_list_has_left_does_not_keep_the_next_run_from_ending_it(begun, codes):
    node = workload("timelock", config={"timelock": {"servers": fleets.SERVERS[:2]}}, rollout="a pod is gated")
    node["look"]["servers"] = fleets.SERVERS
    store = {**fleets.invalidated(), "record": {"new_list": begun}}
    assert refusals(node, store, direction="new list") == codes


def test_the_plan_says_that_pods_start_in_order(snapshot):
    assert planned(workload(starts_in_turn=True))["notes"] == snapshot


def test_a_rolling_rehearsal_is_refused_by_name():
    assert "workload-unsupported" in refusals(workload(), rehearsal="rolling")


def test_pods_under_other_addresses_count_only_if_no_pooler_can_lie_between():
    hidden = [["10.1.0.1"], ["10.0.0.2"], ["10.0.0.3"]]
    assert refusals(workload(addresses=hidden)) == []
    assert refusals(workload(addresses=hidden, host="10.0.9.8")) == ["probe-blind"]
    assert refusals(workload(addresses=[*hidden, ["10.1.0.4"]])) == ["probe-blind"]


@pytest.mark.parametrize(
    ("replicas", "leaders", "codes"), [(1, None, []), (3, 3, []), (3, None, ["reverse-multi-node"])]
)
def test_several_replicas_roll_back_only_to_a_leader_block(replicas, leaders, codes):
    node = workload("timelock", config={"leaders_back": leaders}, replicas=replicas)
    assert refusals(node, fleets.invalidated(), direction="reverse") == codes


def test_a_workload_whose_client_runs_only_one_embedded_node_is_told_to_scale_down():
    config = {"version": "0.910.0", "leaders_back": None}
    service = planned(workload("timelock", config=config), fleets.invalidated(), direction="reverse")
    assert re.search(r"orders-1 \D*1\b", service["refusals"][0]["do"])
    assert refusals(workload("timelock", config=config, replicas=1), fleets.invalidated(), direction="reverse") == []


@pytest.mark.parametrize(("most", "codes"), [(1, []), (3, ["workload-unsupported"])])
def test_no_embedded_pod_without_a_leader_block_is_started_under_an_autoscaler_that_may_add_one(most, codes):
    scaled = {"replicas": 1, "autoscalers": {"horizontalpodautoscaler/orders": most}}
    embedded = workload("embedded", **scaled)
    embedded["look"]["config"]["shared"]["mode"] = "embedded"
    assert refusals(embedded) == refusals(embedded, rehearsal="whole") == codes
    for config in ({"leaders_back": None}, {"leaderless": True}):  # as a rollback reads it, and as the status does
        migrated = workload("timelock", config=config, **scaled)
        assert refusals(migrated, fleets.invalidated(), direction="reverse") == codes
    assert refusals(workload(autoscalers=scaled["autoscalers"])) == []


@pytest.mark.parametrize(("mode", "ready", "alarms"), [("embedded", 2, 1), ("embedded", 1, 0), ("leader", 2, 0)])
def test_two_embedded_pods_without_a_leader_block_are_an_alarm(mode, ready, alarms):
    drifted = planned(workload(mode, replicas=ready, ready=ready))["drifted"]
    assert [one["code"] for one in drifted] == ["second-timestamp-service"] * alarms


def test_a_pod_that_still_ends_beside_its_successor_is_an_alarm_and_nothing_is_to_be_scaled(snapshot):
    (alarm,) = planned(workload("embedded", replicas=1, ready=1, ending=["pod/a"]))["drifted"]
    assert alarm["code"] == "second-timestamp-service" and alarm["do"] == snapshot


def test_of_a_secret_only_the_changed_lines_are_shown():
    diff = "@@ -1,2 +1,2 @@\n licence: abc\n-leader: {}\n+timelock: {}\n"
    assert diff_to_show(diff, {}) == diff
    assert diff_to_show(diff, {"workload": {"is_secret": True}}) == diff.replace(" licence: abc\n", "")


def plan_on_cassandra(kind, *addresses, **settings):
    """The plan, if Cassandra's hosts show connections from these addresses."""
    view = {"kind": kind, "addresses": ["10.0.9.9"], "ports": [9042, 9160], "hosts": [], "unseen": []}
    sessions = [{"user": "", "application": "", "address": one, "port": 1, "at": "10.0.9.9:9160"} for one in addresses]
    node = workload()
    node["look"]["config"]["shared"].update(store="cassandra", leader_count=3)
    return fleets.orders([node], fleets.store(view=view, sessions=sessions), playing=["orders-1"], **settings)


def on_cassandra(*connections, **settings):
    """Code and advice of each refusal of that plan."""
    return {one["code"]: one["do"] for one in plan_on_cassandra(*connections, **settings)["refusals"]}


def test_on_cassandra_a_workload_needs_its_hosts_or_a_fence():
    ((code, do),) = on_cassandra("nodes").items()
    assert code == "proof-missing" and "cassandra_nodes" in do and "atlasdb_kvs_new_login" in do
    assert plan_on_cassandra("nodes")["sessions_seen"] == []


def test_the_hosts_of_cassandra_must_show_each_pod_and_nobody_else():
    pods = [address for (address,) in PODS]
    assert not on_cassandra("hosts", *pods)
    assert list(on_cassandra("hosts", *pods[1:])) == ["probe-blind"]
    assert list(on_cassandra("hosts", *pods, "10.0.0.4")) == ["kvs-session-open"]
    assert list(on_cassandra("hosts", *pods, known_clients=["10.0.0.0/16"])) == ["proof-missing"]


def held(mode="leader", **facts):
    node = workload("held", **facts)
    node["look"]["config"]["shared"]["mode"] = mode
    probe = node["look"]["probe"]
    probe["hold"], probe["process"]["running"] = {"epoch": 3, "since": "2026-01-01T00:00:00Z"}, False
    return node


def take(way_out, node, record):
    stores = {"orders": fleets.store(record=record, sessions=[])}
    plan = fleets.way_out([node], stores, fleets.TIMELOCK, playing=["orders-1"], way_out=way_out)
    return plan["services"]["orders"]


ENDED = fleets.record(nodes=["orders-1"], unfinished=False, holder=None, outcome="put back")


@pytest.mark.parametrize("way_out", ["resume", "abort"])
def test_a_hold_that_a_finished_run_has_left_is_named_and_released(way_out, snapshot):
    plan = planned(held(), fleets.store(record=ENDED, sessions=[]))
    assert plan["refusals"][0]["found"] == snapshot
    assert plan["next"]["do"].startswith("resume.yml") and not plan["next"]["refusals"]
    assert take(way_out, held(), ENDED)["todo"] == "put back"


def test_a_hold_that_the_store_knows_nothing_of_is_released_only_on_the_operators_word():
    assert fleets.codes(take("resume", held(), None)) == ["kvs-identity"]
    assert take("resume", {**held(), "accept_identity": "nothing was lost"}, None)["todo"] == "put back"


@pytest.mark.parametrize(("replicas", "codes"), [(1, []), (3, ["reverse-multi-node"])])
def test_several_replicas_never_get_a_file_without_a_leader_block_back(replicas, codes):
    plan = take("abort", held("embedded", replicas=replicas), fleets.record(nodes=["orders-1"]))
    assert fleets.codes(plan) == codes
    old_file_is_back = {**workload("embedded", replicas=replicas), "adopt_namespace": True}
    old_file_is_back["look"]["config"]["shared"]["mode"] = "embedded"
    assert refusals(old_file_is_back, fleets.invalidated(), direction="reverse") == codes
