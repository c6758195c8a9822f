# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventories that are refused before anything runs that they name: the playbooks on them, without a fleet."""

from __future__ import annotations

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import Run

NODE = {"atlasdb_config_path": "/nowhere/install.yml", "atlasdb_service_manager": "sls", "atlasdb_helth_url": "/"}


@pytest.fixture
def production(tmp_path):
    """An inventory that is a folder: two services with two hosts in common, each named in its group's own file."""
    groups = {name: {"hosts": {"h1": None, "h2": None}} for name in ("service3", "service4")}
    local = {"ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}"}
    folder = tmp_path / "production"
    (folder / "group_vars").mkdir(parents=True)
    hosts = {"all": {"vars": local, "children": {"atlasdb_services": {"vars": NODE, "children": groups}}}}
    (folder / "hosts.yml").write_text(yaml.safe_dump(hosts))
    for name in groups:
        (folder / "group_vars" / f"{name}.yml").write_text(yaml.safe_dump({"atlasdb_service_name": name}))
    return folder


def test_a_host_of_two_services_is_refused_and_what_the_run_leaves_keeps_no_other_from_starting(production, tmp_path):
    def play(number, playbook, *arguments):
        command = playbooks.command(production, playbook, *arguments)
        strict = {"ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "true"}
        return Run(tmp_path / f"run-{number}", command, (), strict).wait()

    run = play(1, "migrate.yml", "--limit", "service3", "-e", "timelock_skip_refusd=true")
    assert any(all(name in one for name in ("h1", "h2", "service3", "service4")) for one in run.reasons), run.reasons
    assert any("timelock_skip_refusd" in line and "-e" in line for line in run.said()), run.tail
    assert any("atlasdb_helth_url" in line and "atlasdb_services" in line for line in run.said()), run.tail
    assert {path.suffix for path in production.glob(".timelock-reports/*")} == {".html", ".json"}
    again = play(2, "status.yml")
    assert any("inventory-vars-disagree" in line for line in again.said()), again.tail
