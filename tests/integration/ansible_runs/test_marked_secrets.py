# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each secret that a user can give is marked, other programs repeat it, and nothing that a failed run leaves has it."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import Run, fleet, lab
from support.machine import programs_here

__all__ = ["lab"]

MARK = re.compile(r"\w*Marked\w*")
REPEATS = '#!/bin/sh\necho "refused: $* $ANSIBLE_OF_A_SCRIPT" >&2\nexit 1\n'


@pytest.fixture
def repeats(tmp_path) -> Path:
    """A program that fails, and prints its arguments."""
    (tmp_path / "repeats").write_text(REPEATS)
    (tmp_path / "repeats").chmod(0o755)
    return tmp_path / "repeats"


def marks_in(*paths: Path) -> dict[str, set[str]]:
    return {path.name: marks for path in paths if (marks := set(MARK.findall(path.read_text())))}


@pytest.mark.parametrize(
    "playbook", ["migrate.yml", pytest.param("timelock_servers.yml", marks=pytest.mark.long("faults"))]
)
def test_no_secret_that_ssh_or_become_repeats_is_on_the_screen_or_in_log_or_report(tmp_path, repeats, playbook):
    programs_here.require("ssh")
    hosts = {
        "by-option": {},
        "by-inventory": {"ansible_ssh_common_args": f"-o ProxyCommand='{repeats} Marked1 %h'"},
        "by-become": {"ansible_connection": "local", "ansible_become": True, "ansible_become_user": "nobody"},
    }
    node = {"atlasdb_service_name": "orders", "atlasdb_config_path": "/install.yml", "atlasdb_service_unit": "orders"}
    server = {"timelock_server_version": "0.905.0", "timelock_server_distribution": "https://a:Marked2@b.invalid/t"}
    groups = {"atlasdb_services": {"hosts": hosts, "vars": node}, "timelock_servers": {"hosts": hosts, "vars": server}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(groups))
    variables = {
        "ansible_become_exe": f"{repeats} -p Marked3", "ansible_become_pass": "Marked4", "ansible_ssh_retries": 0,
        "timelock_server_urls": ["https://a:Marked5@127.0.0.1:1", "https://127.0.0.1:2/?Marked6"],
        "atlasdb_health_url": "http://a:Marked7@127.0.0.1:1/?k=Marked8", "atlasdb_start_command": "start Marked9",
        "atlasdb_kvs_overrides": {"password": "Marked10"}, "ansible_python_interpreter": "env PIN=Marked11 python3",
    }  # fmt: skip
    proxy = f"--ssh-common-args=-v -o ProxyCommand='{repeats} --auth a:Marked12 %h %p'"
    command = playbooks.command(tmp_path / "hosts.yml", playbook, "-vvv", proxy, "-e", json.dumps(variables))
    settings = {
        "ANSIBLE_BECOME_FLAGS": "--pin=Marked13", "ANSIBLE_OF_A_SCRIPT": "Marked14",
        "ANSIBLE_LOG_PATH": str(tmp_path / "log"), "ANSIBLE_SSH_ARGS": "-F none",
    }  # fmt: skip

    run = Run(tmp_path / "run", command, (), settings).wait()

    reports = list(tmp_path.glob("timelock-reports/*"))
    assert not run.ok and run.output.count("refused: ") >= len(hosts), run.tail
    assert playbook != "migrate.yml" or any("refused: " in path.read_text() for path in reports), run.tail
    assert marks_in(run.folder / "output", tmp_path / "log", *reports) == {}


@pytest.mark.long("faults")
def test_nor_is_one_that_a_hook_or_a_start_command_repeats_in_journal_or_record(lab, tmp_path, repeats):
    with fleet(lab, tmp_path, 1, 1, managers=("sls", "command"), rate=2) as services:
        hooked, _other = services.nodes
        task = {"ansible.builtin.fail": {"msg": "refused: {{ pin }} {{ token }}"}}
        (tmp_path / "hook.yml").write_text(yaml.safe_dump([task]))
        services.set_for(hooked, atlasdb_before_stop_tasks=str(tmp_path / "hook.yml"))
        variables = {
            "pin": "Marked1", "token": "Marked2", "atlasdb_start_command": f"{repeats} --pin Marked3",
            "timelock_waves": [2], "atlasdb_start_timeout": 2, "timelock_quiet_seconds": 1,
        }  # fmt: skip

        run = services.play("migrate.yml", "-e", json.dumps(variables))

        _report, page = services.report()
        assert not run.ok and "refused: ******** ********" in page and "refused: --pin ********" in page, run.tail
        assert marks_in(run.folder / "output", *services.reports.iterdir()) == {}
        assert not MARK.search(services.look()["databases"])
