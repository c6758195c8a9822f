# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan says of Docker's own engine and of compose, and what a start does where they have removed things."""

from __future__ import annotations

import pytest

from support.node_parts import docker_setups, setups
from support.node_parts.booted import Node, booted
from support.node_parts.docker_setups import DOCKER, IDLE, project, under_a_unit, up_and_down

pytestmark = pytest.mark.long("hosts")


@pytest.fixture(scope="module")
def host():
    with booted(docker=True) as made:
        yield made


@pytest.fixture
def node(host):
    return Node(host)


def objection(node: Node) -> tuple[bool, str]:
    (one,) = node.await_serving().do("node_info")["objections"]
    return one["is_grave"], f"{one['found']} {one['do']}"


def migrate(node: Node, **options) -> dict:
    node.stage(node.new, node.old)
    node.do("node_offline")
    assert not node.serves()
    return node.online("timelock", **options)


@pytest.mark.parametrize(("program", "is_store"), [("postgres", True), ("exporter", False)])
def test_a_stop_that_ends_other_containers_is_told_and_refused_if_one_is_a_database(node, program, is_store):
    name = project(node, beside={"other": {**IDLE, "command": f"bash -c 'exec -a {program} sleep 3600'"}})
    under_a_unit(node, up_and_down("--abort-on-container-exit"), name)
    is_grave, said = objection(node)
    assert is_grave == is_store and f"{node.name}-other-1" in said


def test_a_container_that_is_named_by_its_id_outlasts_its_removal(node):
    docker_setups.compose_up_by_its_container(node)
    node.await_serving()
    node.service["unit"] = node.sh(f"docker ps -q -f name={node.name}")
    assert migrate(node)["started"] and node.serves()


def test_a_project_that_was_removed_since_all_its_containers_have_ended_is_made_anew(node):
    docker_setups.compose_up_among_others(node)
    node.await_serving().stage(node.new, node.old)
    node.do("node_offline")
    node.sh(f"docker stop {node.name}-other-1; while [ $(systemctl show -P MainPID {node.name}) != 0 ]; do :; done")
    node.sh(f"systemctl stop {node.name}")
    assert not node.sh(f"docker ps -aq -f name={node.name}") and node.do("node_offline")["proofs"]
    assert node.online("timelock")["started"] and node.serves()


def test_compose_under_supervisord_is_noted_if_the_inventory_names_the_container(node):
    name = project(node)
    setups.supervisord(node, f"{DOCKER} compose -f {node.folder}/compose.yml up\nstopasgroup=true")
    program = dict(node.service)
    node.service.update(manager="docker", unit=name)
    is_grave, said = objection(node)
    assert not is_grave and "supervisord" in said
    node.service = program
    assert migrate(node)["started"] and node.serves()


def test_a_container_that_ends_under_a_unit_that_stays_active_gives_its_cause_and_is_started_again(node):
    project(node, command=["sh", "-c", f"cat /conf/licence && exec python3 -S {setups.SERVICE} /conf/install.yml /pid"])
    licence = node.host.write(f"{node.folder}/conf/licence", "")
    under_a_unit(node, up_and_down("-d") + "Type=oneshot\nRemainAfterExit=yes")
    node.await_serving()
    licence.unlink()
    with pytest.raises(AssertionError, match="cat: /conf/licence: No such file"):
        migrate(node)
    licence.touch()
    assert node.online("timelock")["started"] and node.serves()


def test_timelock_is_found_by_a_name_that_only_dockers_own_dns_knows(node):
    listen = "import socket, time; server = socket.create_server(('', 8421)); time.sleep(3600)"
    node.old, node.new = (f"{text}timelock: timelock:8421\n" for text in (node.old, node.new))
    node.config.write_text(node.old)
    name = project(node, beside={"timelock": {**IDLE, "command": ["python3", "-c", listen]}}, restart="on-failure")
    node.sh(f"cd {node.folder} && docker compose up -d")
    setups.managed(node, "docker", "", unit=name)
    asked = {"servers": ["http://timelock:8421"], "ssl_json": "{}", "connect": True}
    assert node.await_serving().do("node_info", timelock=asked)["reach"]["servers"] == {"http://timelock:8421": None}
    assert migrate(node, timelock_endpoints=["timelock:8421"])["proof"]["timelock"]
