# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""New files that would change another setting, or expose a secret, are refused until the printed advice is followed."""

from __future__ import annotations

import os
import re
import shlex
import subprocess

import pytest
import yaml

from support.fleets.fleet import fleet, lab
from support.tls.tls_parts import Authority, key_store

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")

PASSWORD = "of-the-key-store"
FOR_TIMELOCK = {
    "atlasdb:\n": '  namespace: "{{ atlasdb_service_name }}"\n  timelock: {}\n',
    "atlasdb-runtime:\n": (
        "  timelockRuntime:\n    serversList:\n      servers: {{ timelock_server_urls | to_json }}\n"
        "      sslConfiguration: {{ timelock_client_ssl | to_json }}\n"
    ),
}
"""What a template has below these lines of the node's file."""


def _write_template(node, path):
    """The deployment's template, which takes the level of the log from a variable that no run has."""
    text = node.config_path.read_text().replace("level: INFO", "level: {{ log_level | default('DEBUG') }} ")
    for line, added in FOR_TIMELOCK.items():
        text = text.replace(line, line + added, 1)
    path.write_text(text)


@pytest.mark.refuses("config-exposes-secret")
def test_a_password_and_another_setting_are_written_only_once_the_operator_has_done_as_advised(lab, tmp_path):
    with fleet(lab, tmp_path / "fleet", 1) as services:
        (node,), template = services.nodes, tmp_path / "install.yml.j2"
        _write_template(node, template)
        node.config_path.chmod(0o644)
        own = key_store(tmp_path / "own.p12", Authority(tmp_path, "authority").issue("node"), "node", PASSWORD)

        def configure(everything):
            everything["vars"] |= {"atlasdb_config_template": os.path.relpath(template)}
            everything["vars"] |= {"timelock_accept_unproven": "checked", "timelock_accept_start_risk": "checked"}
            ssl = everything["children"]["atlasdb_services"]["vars"]["timelock_client_ssl"]
            ssl |= {"keyStorePath": own, "keyStorePassword": PASSWORD}

        services.write(configure)
        services.rest()
        changes, exposes = services.refused().reasons
        assert "config-template: " in changes and "logging.level" in changes
        assert "config-exposes-secret: " in exposes and PASSWORD not in exposes

        subprocess.run(shlex.split(re.search(r"chmod .*", exposes)[0]), check=True)
        services.load()
        services.migrate("-e", '{"atlasdb_config_template_changes": ["logging.level"]}')
        services.assert_migrated()
        assert PASSWORD in node.config_path.read_text() and node.config_path.stat().st_mode & 0o777 == 0o640
        assert yaml.safe_load(node.config_path.read_text())["logging"] == {"level": "DEBUG"}


def test_the_module_refuses_such_a_template_in_a_playbook_without_a_plan(lab, tmp_path):
    with fleet(lab, tmp_path / "fleet", 1) as services:
        (node,), template, playbook = services.nodes, tmp_path / "install.yml.j2", tmp_path / "own.yml"
        _write_template(node, template)
        options = {
            "state": "timelock", "stage": True, "path": str(node.config_path), "template": str(template),
            "service_name": node.service.name, "atlasdb_version": "0.905.0",
            "service": {"manager": "sls", "unit": "{{ atlasdb_service_unit }}"},
            "timelock": {"servers": list(lab.settings.timelock_urls), "ssl": "{{ timelock_client_ssl }}"},
            "epoch": 1, "run_id": "own", "operator": "ops",
        }  # fmt: skip
        tasks = [{"atlasdb.timelock.client_config": options}]
        playbook.write_text(yaml.safe_dump([{"hosts": node.name, "gather_facts": False, "tasks": tasks}]))
        files = set(node.config_path.parent.iterdir())

        run = services.play(str(playbook))

        assert run.codes == ["config-template"] and "logging.level" in run.output, run.tail
        assert set(node.config_path.parent.iterdir()) == files
