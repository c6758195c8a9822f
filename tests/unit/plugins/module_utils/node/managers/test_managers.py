# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the managers decide from the answers of systemd, Docker and supervisord, which are given here."""

from __future__ import annotations

import json
import os
import pwd

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands import program
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.program import ProgramResult
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.by_name import manager_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.client import ManagerCli
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes.procfs import Processes
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.service import Service
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.hosts import OTHER, WRAPPER, Host
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.managers.test_engine import labels

APP, UNIT = "shop-app-1", "shop.service"


class Machine(Host):
    """A host on which the unit runs ``command`` in the project's folder."""

    def __init__(self, folder, monkeypatch):
        super().__init__(folder)
        self.containers, self.logs = {}, {}
        self.unit = {"LoadState": "loaded", "ActiveState": "active", "SubState": "running", "ControlGroup": ""}
        self.add(APP, "app")
        monkeypatch.setattr(program, "ask", lambda words, _seconds: self._answer(words))

    def add(self, name, service, status="running", pid=OTHER):
        self.containers[name] = {
            "Name": f"/{name}", "State": {"Status": status, "Pid": pid, "ExitCode": 0}, "HostConfig": {},
            "NetworkSettings": {}, "Config": {"Labels": labels(self.folder, service=service)},
        }  # fmt: skip

    def runs(self, command, **properties):
        self.start(WRAPPER, *command.split(), cwd=self.folder)
        (self.root / f"{WRAPPER}/cgroup").write_text(f"0::/system.slice/{UNIT}\n")
        (self.root / f"{WRAPPER}/status").write_text("Uid: 0 0\nGid: 0 0\nGroups:\n")
        self.unit.update(MainPID=WRAPPER, **properties)

    def manager(self, manager="docker", unit=APP, facts=None):
        options = {**vars(self.node().service), "manager": manager, "unit": unit}
        return manager_of(Service(**options), Processes(str(self.root)), facts or {})

    def _answer(self, words):
        if words[0] == "supervisorctl":
            return ProgramResult(0, self.logs[words[-1]], "")
        if words[0] == "systemctl":
            return ProgramResult(0, "".join(f"{key}={value}\n" for key, value in self.unit.items()), "")
        if words[1] == "ps":
            return ProgramResult(0, "\n".join(self.containers), "")
        found = [self.containers[name] for name in words[3:] if name in self.containers]
        return ProgramResult(0, json.dumps(found), "") if found else ProgramResult(1, "[]", "Error: No such container")


@pytest.fixture
def machine(tmp_path, monkeypatch):
    return Machine(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    ("command", "other", "stopped"),
    [
        ("docker compose up", None, UNIT),
        ("docker compose up", "exited", UNIT),
        ("docker compose up", "running", APP),
        ("docker compose up app", "running", UNIT),
        ("docker compose up --abort-on-container-exit", "running", UNIT),
        ("docker compose -p second up", None, APP),
        (f"docker run --rm --name {APP} image", None, UNIT),
        (f"docker logs -f {APP}", None, APP),
    ],
)
def test_a_container_is_stopped_by_the_unit_that_would_end_with_it(machine, command, other, stopped):
    machine.runs(command)
    if other:
        machine.add("shop-other-1", "other", other)
    assert machine.manager().stop[-1] == stopped


def test_a_unit_that_follows_a_containers_log_and_removes_it_afterwards_is_its_manager(machine):
    machine.runs(f"docker logs -f {APP}", ExecStopPost=f"{{ path=docker ; argv[]=docker rm -f {APP} ; pid=0 }}")
    assert machine.manager().stop[-1] == UNIT


@pytest.mark.parametrize("is_alone", [True, False])
def test_a_container_that_compose_has_removed_is_down_and_is_started_by_its_unit(machine, is_alone):
    machine.runs("docker compose up")
    if not is_alone:
        machine.add("shop-other-1", "other")
    facts = machine.manager().state(None).facts
    machine.end(WRAPPER)
    machine.containers.clear()
    machine.unit.update(ActiveState="inactive", SubState="dead", MainPID=0)
    manager = machine.manager(facts=facts)
    assert not manager.state(None).active
    manager.before_start()
    assert manager.start[-2:] == ["start", UNIT]


def test_a_container_that_nothing_is_known_to_make_is_refused_if_it_is_not_there(machine):
    with pytest.raises(Refusal, match="No such container"):
        machine.manager(unit="other").state(None)


@pytest.mark.parametrize(
    ("command", "do"), [("docker compose up", "atlasdb_service_unit"), ("docker run --rm image", "--name")]
)
def test_a_unit_is_refused_if_it_does_not_show_which_container_is_the_service(machine, command, do, snapshot):
    machine.runs(command)
    machine.add("shop-other-1", "other")
    (slip,) = machine.manager("systemd", UNIT).slips()
    assert slip.is_refusal and do in slip.do
    assert slip.do == snapshot


@pytest.mark.parametrize(("name", "is_grave"), [("postgres", True), ("exporter", False)])
def test_a_unit_whose_stop_ends_a_database_is_refused_and_another_container_is_noted(machine, name, is_grave):
    down = f"{{ path=docker ; argv[]=docker compose --project-directory {machine.folder} down ; pid=0 }}"
    machine.runs("docker compose up app", ExecStop=down)
    machine.add("shop-other-1", "other", pid=OTHER + 9)
    machine.start(OTHER + 9, name)
    (machine.root / f"{OTHER + 9}/ns").mkdir()
    (machine.root / f"{OTHER + 9}/ns/mnt").symlink_to("mnt:[7]")
    (slip,) = machine.manager().slips()
    assert slip.is_refusal == is_grave and "shop-other-1" in slip.found


@pytest.mark.parametrize(
    ("stderr", "shown"),
    [("no licence\n", "no licence\n"), ("app: ERROR (no log file)\n", ""), (f"{'x' * 64000}\nlast\n", "last\n")],
    ids=["its own", "redirected", "cut"],
)
def test_supervisord_tells_whole_lines_of_each_stream_that_it_has_a_file_for(machine, stderr, shown):
    machine.logs = {"stdout": "starting\n", "stderr": stderr}
    assert list(machine.manager("supervisord", "app").logs(None).values()) == ["starting\n", shown]


def test_a_users_manager_is_asked_with_that_users_groups_by_options_that_the_setpriv_of_rhel_7_has(monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(pwd, "getpwnam", lambda name: pwd.struct_passwd((name, "", 7, 8, "", "/home/app", "")))
    monkeypatch.setattr(os, "getgrouplist", lambda _name, group: [group, 999])
    assert " ".join(ManagerCli(["id"], "app").build_command()[:5]) == "setpriv --reuid=7 --regid=8 --groups=8,999 env"
