# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run prints into a file while a task keeps it waiting, under the callbacks that teams have."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import PATIENCE_SECONDS, Run, wait_for
from support.machine.awx_here import collections_path

pytestmark = pytest.mark.long("faults")

SERVICES = {"orders-1": "orders", "orders-2": "orders", "users-1": "users"}
HOOK = """
- name: Drain
  ansible.builtin.shell: touch {{ begun }}; until [ -e {{ go }} ]; do sleep 0.2; done
"""
SITE = """
- hosts: all
  gather_facts: false
  tasks:
    - atlasdb.timelock.node_facts:
    - ansible.builtin.import_role: {name: atlasdb.timelock.atlasdb, tasks_from: before_stop.yml}
      vars: {timelock_step: stop}
"""


def _find_waits(output: str) -> dict[str, list[str]]:
    """Return the nodes that the last line on each service names, with the hook's task and a time."""
    lines = re.findall(r"(?m)^(\w+): (.*Drain.*\d\d:\d\d:\d\d.*)$", output)
    return {service: re.findall(r"\w+-\d", line) for service, line in lines}


def _write_site(folder: Path) -> None:
    local = {"ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}"}
    hosts = {host: {"atlasdb_service_name": service} for host, service in SERVICES.items()}
    (folder / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts, "vars": local}}))
    (folder / "hook.yml").write_text(HOOK)
    (folder / "site.yml").write_text(SITE)


def _build_variables(folder: Path, begun: Path) -> dict[str, str]:
    return {"begun": str(begun), "go": str(folder / "go"), "atlasdb_before_stop_tasks": str(folder / "hook.yml")}


def _begin(folder: Path, name: str, **settings: str) -> Run:
    """Begin a run whose hook lasts until the file `go` exists, and return when the hook has begun."""
    begun = folder / f"{name}.begun"
    variables = _build_variables(folder, begun)
    command = playbooks.command(folder / "hosts.yml", str(folder / "site.yml"), "-e", json.dumps(variables))
    run = Run(folder / name, command, (), settings)
    wait_for(lambda: begun.exists() or run.process.poll() is not None, "the hook")
    return run


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    """Three runs at once. `so_far` is what the last, with the default callback, had printed while its hook ran."""
    folder = tmp_path_factory.mktemp("waits")
    _write_site(folder)
    with_posix = f"{os.environ['ANSIBLE_COLLECTIONS_PATH']}:{collections_path()}"
    for_json = {"ANSIBLE_DEPRECATION_WARNINGS": "0", "ANSIBLE_COLLECTIONS_PATH": with_posix}
    try:
        as_json = _begin(folder, "json", ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", **for_json)
        progress = _begin(folder, "progress", ANSIBLE_STDOUT_CALLBACK="atlasdb.timelock.progress")
        default = _begin(folder, "default")
        wait_for(lambda: "users" in _find_waits(default.output) or default.process.poll() is not None, "a line")
        so_far = default.output
    finally:
        (folder / "go").touch()
    for run in (as_json, progress, default):
        assert run.wait().ok, run.tail
    return SimpleNamespace(json=as_json.output, progress=progress.output, so_far=so_far)


def test_each_service_has_one_line_in_the_file_while_its_nodes_are_awaited(runs):
    assert _find_waits(runs.so_far) == {"orders": ["orders-1", "orders-2"], "users": ["users-1"]}
    assert len(re.findall(r"(?m)^orders: ", runs.so_far)) == len(re.findall(r"(?m)^users: ", runs.so_far))


def test_a_hook_says_once_that_it_begins(runs):
    assert runs.so_far.count("atlasdb_before_stop_tasks") == 1


def test_the_progress_callback_says_a_wait_in_its_own_way_only(runs):
    assert re.search("Drain.*users-1", runs.progress) and _find_waits(runs.progress) == {}


def test_the_output_of_the_json_callback_stays_one_document(runs):
    assert set(json.loads(runs.json)["stats"]) == set(SERVICES)


def test_awx_gets_the_line_as_an_event_while_the_run_waits(tmp_path):
    import ansible_runner

    def end_hook_after_line(event: dict) -> bool:
        if re.search("users: .*Drain", event.get("stdout", "")):
            (tmp_path / "go").touch()
        return True

    _write_site(tmp_path)
    try:
        run = ansible_runner.run(
            private_data_dir=str(tmp_path), playbook=str(tmp_path / "site.yml"), inventory=str(tmp_path / "hosts.yml"),
            extravars=_build_variables(tmp_path, tmp_path / "begun"), envvars=playbooks.environment(), quiet=True,
            event_handler=end_hook_after_line, timeout=PATIENCE_SECONDS, cancel_callback=lambda: False,
        )  # fmt: skip
    finally:
        (tmp_path / "go").touch()
    assert run.status == "successful"
