# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What every service manager promises, with the real systemd, supervisord, podman and Docker on booted hosts."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.by_name import MANAGERS

from support.faults.samples import some
from support.node_parts import docker_setups, setups
from support.node_parts.booted import Node, booted

pytestmark = pytest.mark.long("hosts")

SETUPS = (
    setups.systemd, setups.sysvinit, setups.sls, setups.command, setups.supervisord, setups.docker, setups.restarting,
    *some((setups.user_unit, setups.triggered, setups.wrapped, setups.attached)),
)  # fmt: skip
"""One for each manager, and one of the further ways of systemd."""
UNDER_DOCKER = (
    docker_setups.plain, docker_setups.composed, docker_setups.compose_up_by_its_container,
    docker_setups.compose_up_by_its_unit, docker_setups.compose_up_among_others, docker_setups.compose_detached,
    docker_setups.first_compose_in_a_script, docker_setups.run_and_removed, docker_setups.followed_and_removed,
)  # fmt: skip
OF_DOCKER = (docker_setups.restarting, *some(UNDER_DOCKER, 2))
TRIGGERS = ("socket", "timer", "path")


@pytest.fixture(scope="module")
def held():
    with booted() as host:
        yield _held_through_a_boot(host, SETUPS, setups.restarting)


@pytest.fixture(scope="module")
def held_on_docker():
    with booted(docker=True) as host:
        yield _held_through_a_boot(host, OF_DOCKER, docker_setups.restarting)


def _held_through_a_boot(host, all_setups, restarting) -> dict:
    """A node of each setup, on a host that has lost its power while all were held."""
    nodes = {setup: Node(host) for setup in all_setups}
    for setup, node in nodes.items():
        setup(node)
    for node in nodes.values():
        _take_down(node.await_serving())
    host.power_off()
    host.boot()
    host.wait_booted(all_well=False)
    # It starts over and over, which would slow the others.
    assert not nodes[restarting].serves()
    nodes[restarting].do("node_offline")
    return nodes


def _take_down(node: Node) -> None:
    look = node.do("node_info")
    assert (look["objections"], look["why_not_startable"], look["named_instead"]) == ([], None, []), node.service
    assert look["process"]["listening_own"] == [node.port] and look["health"]["ok"], node.service
    node.stage(node.new, node.old)
    assert node.do("node_offline")["proofs"][1]["seen_before"] and not node.serves()


def _comes_up(node: Node, state: str, content: str) -> None:
    assert node.online(state)["proof"]["listening"] == [node.port] and node.serves()
    assert node.config.read_text() == content


def test_every_manager_is_under_the_contract(held):
    assert {node.service["manager"] for node in held.values()} == set(MANAGERS)


@pytest.mark.parametrize("setup", SETUPS, ids=lambda setup: setup.__name__)
def test_a_node_stays_down_while_it_is_held_and_is_put_back_and_migrated(held, setup):
    node = held[setup]
    _put_back_and_migrate(node)
    if setup is setups.triggered:
        states = node.sh(f"systemctl is-active {' '.join(f'{node.name}.{kind}' for kind in TRIGGERS)} || true")
        assert states.split() == ["active"] * len(TRIGGERS)
    if setup is setups.supervisord:
        assert "RUNNING" in node.sh(f"supervisorctl status g{node.port}:beside{node.port}")


@pytest.mark.parametrize("setup", OF_DOCKER, ids=lambda setup: setup.__name__)
def test_a_node_on_dockers_own_engine_stays_down_and_is_put_back_and_migrated(held_on_docker, setup):
    node = held_on_docker[setup]
    others = f"docker ps --format '{{{{.ID}}}}' -f name={node.name}-other"
    before = node.sh(others)
    _put_back_and_migrate(node)
    assert node.sh(others) == before and bool(before) == (setup is docker_setups.compose_up_among_others)


def _put_back_and_migrate(node: Node) -> None:
    assert not node.serves(), "the boot has started it"
    node.host.run("sh", "-c", node.by_hand, check=False)
    assert not node.serves(), "a person has started it"
    _comes_up(node, "embedded", node.old)

    _take_down(node)
    assert node.do("node_offline", state="tried")["proofs"] and not node.serves()
    _comes_up(node, "timelock", node.new)
    assert not node.online("timelock")["changed"]
