# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a node is run by Docker's own engine, as in ``setups``."""

from __future__ import annotations

import json

from lab.hosts import containers
from support.node_parts import setups
from support.node_parts.booted import SERVICE, Node

DOCKER = "/usr/bin/docker"
IDLE = {"image": containers.IMAGE, "volumes": ["/usr:/usr:ro"], "command": "sleep 3600", "stop_signal": "KILL"}


def options(node: Node, more: str = "", **how: str) -> str:
    """What follows docker run."""
    return setups.container_options(node, more, engine="docker", **how)


def project(node: Node, file: str = "compose.yml", beside: dict | None = None, **more: object) -> str:
    """Write a file of compose with the service ``app`` and those ``beside``; the name that its container gets."""
    options(node)
    app = {
        **IDLE, "command": f"python3 -S {SERVICE} /conf/install.yml /pid", "ports": [f"{node.port}:{node.port}"],
        "volumes": [*IDLE["volumes"], "/opt/parts:/opt/parts:ro", f"{node.folder}/conf:/conf"], **more,
    }  # fmt: skip
    node.host.write(f"{node.folder}/{file}", json.dumps({"services": {"app": app, **(beside or {})}}))
    return f"{node.name}-app-1"


def under_a_unit(node: Node, text: str, container: str = "") -> None:
    """The inventory names the ``container``, or else the unit."""
    after = "[Unit]\nRequires=docker.service\nAfter=docker.service"
    node.sh("systemctl enable --now " + setups.write_unit(node, f"WorkingDirectory={node.folder}\n{text}\n{after}"))
    named = {"unit": container} if container else {}
    setups.managed(node, "docker" if container else "systemd", f"systemctl start {node.name}", **named)


def up_and_down(arguments: str = "") -> str:
    return f"ExecStart={DOCKER} compose up {arguments}\nExecStop={DOCKER} compose down\n"


def plain(node: Node, more: str = "--init", **how: str) -> None:
    node.sh(f"docker run -d {options(node, more, **how)}")
    setups.managed(node, "docker", f"docker start {node.name}")


def restarting(node: Node) -> None:
    """Only the file itself is mounted."""
    plain(node, "--restart always", mount=f"-v {node.path}:/conf/install.yml")


def composed(node: Node) -> None:
    name, up = project(node), f"cd {node.folder} && docker compose up -d"
    node.sh(up)
    setups.managed(node, "docker", up, unit=name)


def compose_up_by_its_container(node: Node) -> None:
    under_a_unit(node, up_and_down() + "Restart=always", project(node))


def compose_up_by_its_unit(node: Node) -> None:
    """Another container of the project has done its work before the service starts."""
    first = {"first": {"condition": "service_completed_successfully"}}
    project(node, beside={"first": {**IDLE, "command": "true"}}, depends_on=first)
    under_a_unit(node, up_and_down())


def compose_up_among_others(node: Node) -> None:
    under_a_unit(node, up_and_down(), project(node, beside={"other": IDLE}))


def compose_detached(node: Node) -> None:
    project(node)
    under_a_unit(node, up_and_down("-d") + "Type=oneshot\nRemainAfterExit=yes")


def first_compose_in_a_script(node: Node) -> None:
    project(node, "deploy/live.yml")
    compose = f"docker-compose -f deploy/live.yml -p shop{node.port}"
    node.host.write(f"{node.folder}/up", f"#!/bin/sh\n{compose} up | cat\n", 0o755)
    text = f"ExecStart={node.folder}/up\nExecStopPost=/usr/bin/{compose} down"
    under_a_unit(node, text, f"shop{node.port}_app_1")


def run_and_removed(node: Node) -> None:
    run = f"ExecStartPre=-{DOCKER} rm -f %N\nExecStart={DOCKER} run --rm {options(node)}"
    under_a_unit(node, f"{run}\nExecStop={DOCKER} stop %N\nRestart=always", node.name)


def followed_and_removed(node: Node) -> None:
    run = f"ExecStartPre=-{DOCKER} rm -f %N\nExecStartPre={DOCKER} run -d {options(node)}"
    under_a_unit(node, f"{run}\nExecStart={DOCKER} logs -f --tail 9 %N\nExecStopPost={DOCKER} rm -f %N", node.name)
