# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan for all servers, and the gates between two of them."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import CLOSED_PORT
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.server import gates
from ansible_collections.atlasdb.timelock.plugins.module_utils.server.plan import plan
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock import remedies
from ansible_collections.atlasdb.timelock.tests.unit.hostile import TEXTS
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.server.test_configuration import CLUSTER
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused
from hypothesis import given, strategies as st

NAMES = ["tl-1", "tl-2", "tl-3"]
MEMBERS = [f"{name}:8421" for name in NAMES]
URLS = [f"https://{member}" for member in MEMBERS]
SUM = "sha256:" + "0" * 64
PACKAGE = {"distribution": "/timelock.tgz", "checksum": SUM}
PLAIN = re.compile(r"[A-Za-z0-9_.:@+,=~/\[\]-]*")
"""In one place or another."""
INSTALLATION = {
    "folders": ["/opt/timelock", "/data/time-lock_2/paxos"],
    "names": ["timelock", "timelock@1", "0.1175.0"],
}


def node(name, state="serving", version="0.1175.0", listening=True, fresh="7", **changes):
    record = {"state": state, "cluster": "c1", "members": MEMBERS, "version": version, "fresh": fresh}
    return {
        "name": name,
        "member": f"{name}:8421",
        "record": record,
        "version": version,
        "versions": {version: SUM},
        "paxos": "present",
        "paxos_directory": "/data/paxos",
        "sqlite": "present",
        "sqlite_directory": "/data/sqlite",
        "listening": listening,
        "changed_files": [],
        "java": {"home": "/java", "version": "17"},
        "java_looked": ["/java"],
        **changes,
    }


def bare(name):
    nothing = {"record": None, "version": None, "versions": {}, "paxos": "absent", "sqlite": "absent"}
    return node(name, listening=False, **nothing)


def made(nodes, group=None, package=None, accept_old="", installation=None, **changes):
    group, cluster = NAMES if group is None else group, {**CLUSTER, **changes}
    return plan(nodes, group, cluster, accept_old, package or PACKAGE, installation or INSTALLATION)


def code_of(*arguments, **changes):
    return refused(made, *arguments, **changes).code


@pytest.mark.parametrize("begun", [False, True])
def test_no_cluster_is_founded_where_another_timelock_answers_already(begun):
    """One in a container, or of another folder: clients that use it would be given every timestamp again."""
    nodes = [bare("tl-1"), {**bare("tl-2"), "listening": True}, bare("tl-3")]
    for each in nodes if begun else []:
        each["record"] = node(each["name"], state="founding")["record"]
    refusal = refused(made, nodes)
    assert refusal.code == "server-data-unknown" and "tl-2:8421" in refusal.found


def test_a_server_that_is_down_comes_first_and_without_a_quorum_all_such_are_started_as_they_are():
    found = made([node("tl-1"), node("tl-2"), node("tl-3", listening=False)])
    assert (found["order"], found["start_first"]) == (["tl-3", "tl-1", "tl-2"], [])
    found = made([node("tl-1"), node("tl-2", listening=False), node("tl-3", listening=False)])
    assert (found["start_first"], found["new"]) == (["tl-2", "tl-3"], [])


def test_two_of_five_that_are_down_are_started_before_one_is_taken_over_which_needs_all_others():
    names = [f"tl-{number}" for number in range(1, 6)]
    members = [f"{name}:8421" for name in names]
    nodes = [node(name, listening=name < "tl-4") for name in names]
    for each in nodes:
        each["record"]["members"] = members
    assert made(nodes, group=names, members=members)["start_first"] == ["tl-4", "tl-5"]


def test_the_highest_timestamp_on_record_is_compared_as_a_number():
    assert made([node("tl-1", fresh="9"), node("tl-2", fresh="10"), node("tl-3", fresh=None)])["highest"] == "10"


def test_an_upgrade_is_told():
    found = made([node(name, version="0.1000.0") for name in NAMES])
    assert set(found["changes"].values()) == {"upgrade"}
    assert re.search("0.1000.0 .*0.1175.0", found["lines"][0])


def test_a_version_that_the_link_names_counts_as_having_written_the_data():
    nodes = [node(name, version="0.400.0") for name in NAMES]
    nodes[0]["version"] = "0.1175.0"
    assert code_of(nodes, version="0.400.0", accept_old="why not") == "server-downgrade"


def test_a_run_for_a_part_of_the_servers_for_none_or_with_a_context_path_is_code_of():
    assert code_of([node("tl-1"), node("tl-2")]) == "server-cluster-split"
    assert code_of([], group=[]) == "inventory-empty"
    assert code_of([bare(name) for name in NAMES], context_path="timelock/api") == "server-config-invalid"


@pytest.mark.parametrize(
    ("fault", "code"),
    [
        ({"java": None}, "server-java-missing"),
        ({"java": {"home": "/opt/jdk-17.0.9+9", "version": "17"}}, "server-config-invalid"),  # as Temurin is unpacked
        ({"admin": {"address": "10.1.2.3", "problem": "Cannot assign requested address"}}, "server-config-invalid"),
    ],
)
def test_one_server_that_could_not_start_is_code_of(fault, code):
    assert code_of([node("tl-1"), node("tl-2"), node("tl-3", **fault)]) == code


@given(TEXTS.filter(lambda text: not PLAIN.fullmatch(text)), st.sampled_from(["folder", "name", "java", "member"]))
def test_what_is_more_than_a_name_to_a_unit_or_a_command_is_code_of(text, place):
    servers = [node(name) for name in NAMES]
    installation, changes = {**INSTALLATION}, {}
    if place == "folder":
        installation["folders"] = ["/opt/timelock", f"/opt/{text}"]
    elif place == "name":
        installation["names"] = ["timelock", text]
    elif place == "java":
        servers[2]["java"] = {"home": f"/usr/lib/jvm/{text}", "version": "17"}
    else:
        servers[2]["member"] = f"{text}:8421"
        changes["members"] = [*MEMBERS[:2], servers[2]["member"]]
    assert code_of(servers, installation=installation, **changes) == "server-config-invalid"


@pytest.mark.parametrize("folder", ["", "opt/timelock", "-x", "/opt/timelock\n", "/opt/a b", "/opt/%h", "/opt/a:b"])
def test_a_folder_is_absolute_and_plain(folder):
    installation = {**INSTALLATION, "folders": [folder]}
    assert code_of([node(name) for name in NAMES], installation=installation) == "server-config-invalid"


@pytest.mark.parametrize("name", ["tl-[1:3]", "!tl", "tl 1", "../tl", "tl\n"])
def test_a_server_that_a_play_or_a_file_cannot_name_is_code_of(name):
    group = [*NAMES[:2], name]
    assert code_of([node(each) for each in group], group=group) == "inventory-name-unusable"


@pytest.mark.parametrize(
    "package", [{"distribution": "", "checksum": SUM}, {"distribution": "/x", "checksum": ""},
                {"distribution": "/x", "checksum": "md5:" + "0" * 32}]
)  # fmt: skip
def test_a_version_that_is_to_be_installed_needs_a_package_and_its_checksum(package):
    assert code_of([bare(name) for name in NAMES], package=package) == "server-package"


def test_a_version_is_one_package():
    other = {"distribution": "/x", "checksum": "sha256:" + "1" * 64}
    assert code_of([node(name) for name in NAMES], package=other) == "server-package"
    assert made([node(name) for name in NAMES], package={"distribution": "", "checksum": ""})["new"] == []


def cluster(*silent, leader=URLS[0], fresh=10, **seen):
    return {
        "nodes": [
            {"url": url, "reachable": url not in silent, "error": "refused", "leader_seen": seen.get(name, leader)}
            for name, url in zip(("a", "b", "c"), URLS, strict=True)
        ],
        "leader": leader,
        "fresh_timestamp": fresh,
    }


def test_a_server_may_stop_only_while_all_others_answer():
    gates.may_stop("tl-1", URLS[0], URLS[:1], {})  # too small to lose one
    gates.may_stop("tl-1", URLS[0], URLS, cluster())
    gates.may_stop("tl-1", URLS[0], URLS, cluster(URLS[0]))
    assert refused(gates.may_stop, "tl-1", URLS[0], URLS, cluster(URLS[2])).code == "server-quorum"
    unreachable = {"code": "timelock-unreachable", "found": "No quorum.", "do": "Look."}
    assert refused(gates.may_stop, "tl-1", URLS[0], URLS, unreachable).code == "timelock-unreachable"


@pytest.mark.parametrize("fresh", [9, 10])
def test_a_timestamp_that_is_not_above_the_one_before_is_code_of(fresh):
    assert refused(gates.increased, "10", cluster(fresh=fresh)).code == "timelock-went-backwards"
    assert gates.increased("9", cluster(fresh=10)) == "10"


def test_a_cluster_is_proved_when_every_server_sends_clients_to_the_leader():
    assert gates.proved("9", cluster()) == "10"
    assert refused(gates.proved, "9", cluster(URLS[1])).code == "server-not-serving"
    assert refused(gates.proved, "9", cluster(b=URLS[1])).code == "timelock-clusters-differ"
    assert refused(gates.proved, "9", cluster(c=None)).code == "timelock-clusters-differ"


def test_a_server_that_does_not_answer_after_its_start_is_named_with_the_reason():
    gates.answers("tl-1", URLS[0], cluster())
    refusal = refused(gates.answers, "tl-1", URLS[0], cluster(URLS[0]))
    assert refusal.code == "server-not-serving" and "https://tl-1:8421 refused" in refusal.found


def test_a_server_is_left_alone_only_if_nothing_differs():
    look = node("tl-1")
    assert gates.outdated(look, "0.1175.0", False) == []
    assert gates.outdated(look, "0.1175.0", True)
    assert gates.outdated(look, "0.1176.0", False)
    assert gates.outdated({**look, "version": "0.1.0"}, "0.1175.0", False)
    assert gates.outdated({**look, "changed_files": ["/etc/x"]}, "0.1175.0", False)
    assert gates.outdated({**look, "listening": False}, "0.1175.0", False)
    assert gates.outdated(node("tl-1", state="founded"), "0.1175.0", False)


def test_a_package_is_the_one_that_was_named():
    gates.package({"checksum": SUM}, SUM, "")
    gates.package({"version": ""}, "", "0.1.0")
    assert refused(gates.package, {"checksum": "sha256:1"}, SUM, "").code == "server-package"
    assert refused(gates.package, {"version": "0.2.0"}, "", "0.1.0").code == "server-package"
    refusal = refused(gates.package, {"error": "Request failed: HTTP Error 404: Not Found"}, "", "")
    assert refusal.code == "server-package" and "HTTP Error 404" in refusal.found


def test_the_plan_warns_of_the_admin_ports_that_are_left_open():
    admin = {"address": "0.0.0.0", "is_left_open": True, "problem": None}
    (caution,) = made([node("tl-1"), node("tl-2", admin=admin), node("tl-3")])["cautions"]
    assert "tl-2 (0.0.0.0)" in caution and re.search("timelock_server_admin_address .*127.0.0.1", caution)
    assert made([node(name) for name in NAMES])["cautions"] == []


@pytest.mark.parametrize(
    ("do", "concerns"), [(remedies.SLOW_SERVER_REMEDY, ""), (remedies.CLOSED_PORT_REMEDY, CLOSED_PORT)]
)
def test_a_wait_of_the_role_that_ends_names_the_role_s_timeout(do, concerns):
    refusal = refused(gates.increased, "1", Refusal("timelock-unreachable", "No quorum.", do, concerns).result())
    assert "timelock_server_start_timeout" in refusal.do and "timelock_timeout" not in refusal.do


def test_an_unfinished_bootstrap_is_told_with_what_each_server_has(snapshot):
    done = node("tl-1", configured_as_new=False)
    gates.bootstrapped({"tl-1": done})
    looks = {"tl-1": done, "tl-2": node("tl-2", "founded", configured_as_new=True), "tl-3": {"unreachable": True}}
    refusal = refused(gates.bootstrapped, looks)
    assert refusal.code == "server-bootstrap-unfinished"
    assert refusal.found == snapshot
