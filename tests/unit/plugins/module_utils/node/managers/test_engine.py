# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which container a command line stands for, and what is made of the answers of an engine and of systemd."""

from __future__ import annotations

import json
import os
from unittest.mock import Mock

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.program import ProgramResult
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers import command_lines, engine, systemd
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Processes
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


@pytest.mark.parametrize(
    ("command", "named"),
    [
        ("/usr/bin/docker run --rm --name=orders -p 80:80 shop/orders --name other", ("/usr/bin/docker", "orders")),
        ("docker container run --name orders image start", ("docker", "orders")),
        ("docker start -a orders", ("docker", "orders")),
        ("/usr/bin/conmon --api-version 1 -c 0a1b -n orders", ("podman", "orders")),
        ("docker start orders users", None),
        ("docker exec orders start x", None),
        ("docker attach --sig-proxy=false orders", ("docker", "orders")),
        ("docker compose run --name orders x", ("docker", "orders")),
        ("docker compose exec orders start", None),
        ("docker run image --name", ("docker", "")),
        ("podman run image --name", None),
        ("java run --name orders", None),
        ("", None),
    ],
)
def test_a_client_stands_for_the_one_container_that_it_names(command, named):
    found = command_lines.parse_container_command(command.split())
    assert (found and found[:2]) == named


def labels(folder, files="compose.yml", **more):
    said = {"project": "shop", "project.working_dir": str(folder), "project.config_files": files, "service": "app"}
    return {f"com.docker.compose.{key}": value for key, value in {**said, **more}.items()}


@pytest.mark.parametrize(
    ("command", "folder", "variables", "is_ours"),
    [
        ("docker compose up", "shop", {}, True),
        ("docker compose up", "shop/below", {}, True),
        ("docker compose up", "other", {}, False),
        ("docker compose up", "with-env", {}, True),
        ("/usr/libexec/docker/cli-plugins/docker-compose compose up --timeout 9 app", "shop", {}, True),
        ("docker compose up other", "shop", {}, False),
        ("docker compose logs -f app", "shop", {}, True),
        ("docker compose run app", "shop", {}, False),
        ("python3 -s /usr/bin/docker-compose --file=shop/compose.yml up", "", {}, True),
        ("docker compose -f staging.yml up", "shop", {}, False),
        ("docker compose --project-directory shop -f other/compose.yml up", "", {}, True),
        ("docker compose -p Shop up", "other", {}, True),
        ("docker compose -p second up", "shop", {}, False),
        ("docker compose up", "shop", {"COMPOSE_PROJECT_NAME": "second"}, False),
        ("docker compose up", "other", {"COMPOSE_FILE": "../shop/compose.yml"}, True),
    ],
)
def test_compose_is_about_the_containers_of_the_project_that_it_finds(tmp_path, command, folder, variables, is_ours):
    for name in ("shop/below", "other", "with-env"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "shop/compose.yml").touch()
    (tmp_path / "with-env/.env").write_text("A=b\nCOMPOSE_FILE='../shop/compose.yml'\r\n")
    named = command_lines.parse_container_command(command.split(), str(tmp_path / folder), variables)
    assert named.project.matches_labels(labels(tmp_path / "shop")) == is_ours


def inspect(answer):
    return engine.inspect_container(
        Mock(**{"run.return_value": ProgramResult(0, json.dumps(answer), "")}), "orders", Processes()
    )


def of_docker(**state):
    ports = {"8080/tcp": [{"HostIp": "0.0.0.0", "HostPort": "32768"}], "8081/tcp": None}
    settings = {"AutoRemove": False, "PortBindings": {"8080/tcp": [{"HostIp": "", "HostPort": ""}]}}
    return [{"State": state, "HostConfig": settings, "NetworkSettings": {"Ports": ports}}]


def test_a_container_between_two_restarts_has_to_be_stopped():
    state = inspect(of_docker(Status="restarting", Restarting=True, Pid=0)).state
    assert (state.active, state.coming, state.main, state.published) == (True, True, set(), {32768: 8080})


@pytest.mark.parametrize(
    "state",
    [
        {"Status": "exited", "ExitCode": 137, "OOMKilled": True},
        {"Status": "restarting", "ExitCode": 137},
        {"Status": "created", "ExitCode": 0},
    ],
)
def test_an_engine_tells_the_restarts_and_how_the_container_ended(state, snapshot):
    found = inspect([{**of_docker(Pid=0, **state)[0], "RestartCount": 4}]).state
    assert found.restarts == 4 and (found.ended and found.ended.words) == snapshot


@pytest.mark.parametrize(
    "shown",
    [
        "ExecMainCode=2 ExecMainStatus=9 Result=oom-kill",
        "ExecMainCode=3 ExecMainStatus=11 Result=core-dump",
        "ExecMainCode=1 ExecMainStatus=3 Result=exit-code",
        "ExecMainCode=0 ExecMainStatus=0 Result=success",
    ],
)
def test_systemd_tells_the_restarts_and_how_the_process_ended(monkeypatch, shown, snapshot):
    shown += " LoadState=loaded ActiveState=activating SubState=auto-restart MainPID=0 ControlGroup= NRestarts=4"
    monkeypatch.setattr(systemd.ManagerCli, "run", lambda *_asked: ProgramResult(0, shown.replace(" ", "\n"), ""))
    found = systemd.Systemd(Mock(unit="orders", manager_user="", manager_command=[]), Processes()).state(None)
    assert (found.restarts, found.coming) == (4, True) and (found.ended and found.ended.words) == snapshot


def test_the_number_that_an_engine_on_another_machine_gives_is_not_believed(snapshot):
    assert (
        refused(inspect, of_docker(Status="running", Pid=os.getpid())).found.replace(str(os.getpid()), "PID")
        == snapshot
    )


def test_an_answer_that_cannot_be_read_is_not_quoted():
    assert "hunter2" not in str(refused(inspect, [{"Config": {"Env": ["PASSWORD=hunter2"]}}]))
