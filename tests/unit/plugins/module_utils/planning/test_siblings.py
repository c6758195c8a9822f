# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan and the status make of workloads with one file, with a template, or with a file that was replaced."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning.fleets import codes

NAMES = {1: "deployment/web", 2: "deployment/worker"}
ENDED = {"unfinished": False, "holder": None, "numbers": {"bound": "2000000", "fresh": "2000009"}}
REPLACED = {"earlier": ["pod/a"], "serving": 1, "later": ["pod/b"], "command": "kubectl mend"}


def workload(number, mode="leader", is_shared=True, files=("o:install", None), config=None, **facts):
    look = fleets.look(number, mode)
    look["config"].update({"own_digest": "one", **(config or {})})
    look["probe"].update(same_file=files[0], same_runtime_file=files[1])
    look["probe"]["switched"] = {"how": "switched", "run_id": "earlier"} if facts.get("replaced") else None
    look["probe"]["process"]["pids"] = [{"pid": "pod/a", "start": "a"}]
    look["probe"]["workload"] = {
        "name": NAMES[number], "uid": number, "replicas": 1, "ready": 1, "addresses": [[f"10.0.0.{number}"]],
        "proxies": [], "rollout": None, "lost": [], "ending": [], "settings": {"unit": NAMES[number]},
        "shared_with": [NAMES[3 - number]] * is_shared, "namespace_id": "shop", **facts,
    }  # fmt: skip
    return fleets.node(number, look=look, workload=NAMES[number])


def plan(nodes, record=None, **settings):
    names = [node["name"] for node in nodes]
    store = fleets.invalidated(record=fleets.record(nodes=names, **record)) if record else fleets.store()
    store["sessions"] = store["sessions"][: len(nodes)]
    timelock = {**fleets.TIMELOCK, "namespaces": ["orders"] if record else [], "fresh": {"orders": 3_000_000}}
    return fleets.plan(nodes, store, timelock, playing=names, **settings)


def planned(nodes, record=None, **settings):
    return plan(nodes, record, **settings)["services"]["orders"]


@pytest.mark.parametrize(("files", "is_same"), [(("o:install", None), True), (("o:worker", None), False)])
def test_workloads_that_mount_one_object_are_one_service_and_each_is_told_of_the_other(files, is_same):
    service = planned([workload(1), workload(2, files=files)])
    (sibling,) = service["siblings"]["orders-1"]
    assert (codes(service), sibling["settings"]["unit"], sibling["has_same_file"]) == ([], NAMES[2], is_same)


@pytest.mark.parametrize(
    ("nodes", "code"),
    [
        ([workload(1)], "config-shared"),
        ([workload(1), workload(2, is_shared=False, files=("other", None), namespace_id="other")], "config-shared"),
        ([workload(1), workload(2, files=("o:install", "o:runtime"))], "config-shared"),
        ([workload(1), workload(2, config={"own_digest": "two"})], "inventory-vars-disagree"),
        ([workload(1, "embedded"), workload(2, "embedded")], "workload-unsupported"),
        ([workload(1, is_shared=False), workload(2, is_shared=False, uid=1)], "inventory-node-shared"),
    ],
)
def test_a_file_that_cannot_move_with_all_who_mount_it_is_refused(nodes, code):
    assert codes(planned(nodes)) == [code]


def test_a_stop_of_one_is_a_stop_of_both_and_a_new_list_takes_them_in_one_turn():
    service = planned([workload(1, "timelock"), workload(2, "held")], {"unfinished": True})
    assert service["nodes_to_stop"] == ["orders-1", "orders-2"]
    old = {"timelock": {"servers": fleets.SERVERS[:2]}}
    service = planned([workload(number, "timelock", config=old) for number in NAMES], ENDED, direction="new list")
    assert service["turns"] == [["orders-1", "orders-2"]]


def test_one_that_hangs_is_not_stopped_while_the_other_serves():
    hanging = workload(2, "timelock", ready=0, ready_beside=1)
    hanging["look"]["probe"]["health"]["ok"] = False
    service = planned([workload(1, "timelock"), hanging], ENDED, direction="new list")
    assert (service["nodes_to_stop"], service["turns"]) == ([], [["orders-2"]])


@pytest.mark.parametrize(
    ("why_unread", "differences", "accepted", "found"),
    [
        (None, [], "", []),
        ("Forbidden.", [], "", [("proof-missing", "pods/exec")]),
        ("Forbidden.", [], "I have compared both files", []),
        (None, ["password"], "", [("config-invalid", "atlasdb_kvs_overrides")]),
        (None, ["namespace"], "I have compared both files", [("config-invalid", "atlasdb_kubernetes_templates")]),
    ],
)
def test_a_template_needs_a_pod_that_bears_it_out(why_unread, differences, accepted, found):
    template = {"key": "a of configmap/o", "container": "render", "pod": "pod/a", "why_unread": why_unread}
    node = workload(1, is_shared=False, template=template, config={"differs_in_pod": differences})
    refusals = planned([{**node, "accept_unproven": accepted}])["refusals"]
    assert all(one["code"] == code and said in one["do"] for one, (code, said) in zip(refusals, found, strict=True))


def test_the_status_names_the_side_of_each_pod_and_the_command_stops_none(snapshot):
    nodes = [workload(1, replaced=REPLACED, can_surge=True), workload(2, replaced={**REPLACED, "serving": 0})]
    found = plan(nodes, ENDED)
    service, said = found["services"]["orders"], "\n".join(fleet_status(found)["lines"])
    assert (codes(service), service["nodes_to_stop"], service["in_place"]) == ([], [], ["orders-1", "orders-2"])
    assert "migrate.yml --limit" in said and found["rehearsal_lines"] == []
    assert "node-on-old-service" not in said and "Recreate" not in said
    assert said.splitlines()[2:] == snapshot


@pytest.mark.parametrize(
    ("replaced", "record", "alarms"),
    [
        ({**REPLACED, "serving": 0}, ENDED, ["config-drifted"]),
        (None, ENDED, ["node-on-old-service"]),
        (
            REPLACED,
            {**ENDED, "numbers": {"bound": "1000000", "fresh": "1000009"}},
            ["node-on-old-service", "config-drifted"],
        ),
    ],
    ids=["no pod serves", "nothing tells", "the store has given blocks since"],
)
def test_the_workload_is_stopped_unless_a_pod_is_known_to_serve_on_timelock(replaced, record, alarms):
    service = planned([workload(1, is_shared=False, replaced=replaced)], record)
    assert (service["nodes_to_stop"], [one["code"] for one in service["drifted"]]) == (["orders-1"], alarms)


def test_the_file_from_before_a_rename_gets_a_command_that_spares_the_right_pods(snapshot):
    found = plan([workload(1, "timelock", is_shared=False, replaced=REPLACED)],
                 {**ENDED, "namespace": "shop", "renamed_from": "orders"})  # fmt: skip
    said = "\n".join(fleet_status(found)["lines"])
    assert "kubectl mend" in said and said.splitlines()[2:] == snapshot


def test_a_rollback_without_a_leader_block_does_not_count_on_one_of_a_file_to_stay_held():
    first = workload(1, "timelock", config={"leaderless": True, "leaders_back": None})
    joined = workload(2, "timelock", config={"former": False, "leaders_back": None})
    assert codes(planned([first, joined], ENDED, direction="reverse")) == ["reverse-multi-node"]


@pytest.mark.parametrize("how", ["put back", "reversed"])
def test_a_pod_that_no_run_has_brought_to_timelock_is_not_taken_to_be_there(how):
    node = workload(1, is_shared=False, replaced=REPLACED)
    node["look"]["probe"]["switched"] = {"how": how}
    service = planned([node], ENDED)
    assert (service["in_place"], [one["code"] for one in service["drifted"]]) == ([], ["node-on-old-service"])


@pytest.mark.parametrize(
    ("serving", "is_of_dry_run", "found"),
    [(1, True, []), (0, True, ["workload-denied"]), (1, False, ["workload-denied"])],
)
def test_a_dry_run_of_the_stop_refuses_no_run_that_stops_nothing(serving, is_of_dry_run, found):
    node = workload(1, is_shared=False, replaced={**REPLACED, "serving": serving})
    objection = {"code": "workload-denied", "found": "No.", "do": "", "is_grave": True, "is_of_dry_run": is_of_dry_run}
    node["look"]["probe"]["objections"] = [objection]
    assert codes(planned([node], ENDED)) == found


@pytest.mark.parametrize("how", ["reversed", "switched"])
def test_only_the_pods_of_a_workload_that_was_rolled_back_are_called_embedded(how, snapshot):
    node = workload(1, "timelock", is_shared=False, replaced=REPLACED)
    node["look"]["probe"]["switched"]["how"] = how
    node["look"]["probe"]["process"].update(older_than_file=True, sockets=[])
    store = fleets.store(guarded=True, record=fleets.record(nodes=["orders-1"], outcome="reversed", **ENDED))
    found = fleets.plan([node], store, fleets.TIMELOCK, playing=["orders-1"])
    assert [line for line in fleet_status(found)["lines"] if "pod/a" in line] == snapshot


@pytest.mark.parametrize(("bound_on_record", "is_offered"), [("1000010", True), ("9000000", False)])
def test_pods_are_replaced_by_embedded_ones_only_if_the_store_is_no_older_than_its_record(bound_on_record, is_offered):
    node = workload(1, "timelock", is_shared=False, replaced=REPLACED)
    node["look"]["probe"]["switched"]["how"] = "reversed"
    node["look"]["probe"]["process"].update(older_than_file=True, sockets=[])
    ended = {**ENDED, "numbers": {"bound": "1000000", "fresh": "1000009"}, "seen_bound": bound_on_record}
    store = fleets.store(guarded=True, record=fleets.record(nodes=["orders-1"], outcome="reversed", **ended))
    store["sessions"] = store["sessions"][:1]
    said = "\n".join(fleet_status(fleets.plan([node], store, fleets.TIMELOCK, playing=["orders-1"]))["lines"])
    assert ("kubectl mend" in said) is is_offered, said


def test_the_status_gives_no_timestamp_source_to_a_pod_that_may_have_either_file(snapshot):
    replaced = {**REPLACED, "earlier": [], "later": ["pod/b"], "unknown": ["pod/b"]}
    said = "\n".join(fleet_status(plan([workload(1, is_shared=False, replaced=replaced)], ENDED))["lines"])
    assert said.splitlines()[2:] == snapshot
