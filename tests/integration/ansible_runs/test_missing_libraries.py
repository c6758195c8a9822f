# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan refuses a set-up whose library is missing, and names the README's line for it."""

import re
import socket
import subprocess

import pytest
import yaml

from lab import playbooks


def find_readme_line(library):
    _before, after = (playbooks.ROOT / "README.md").read_text().split("<!-- further libraries -->")
    return re.search(f"pip install '{library}.*?'", after)[0]


@pytest.fixture
def closed_port():
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield held.getsockname()[1]


@pytest.mark.parametrize(
    ("library", "variables"), [("cassandra-driver", {}), ("websocket-client", {"timelock_via_kubernetes": ["stores"]})]
)
def test_a_migration_ends_at_its_plan(tmp_path, closed_port, library, variables):
    for module in ("cassandra", "websocket"):
        (tmp_path / f"{module}.py").write_text("raise ImportError")
    store = {"type": "cassandra", "keyspace": "orders", "servers": [f"127.0.0.1:{closed_port}"], "replicationFactor": 1}
    configuration = tmp_path / "install.yml"
    configuration.write_text(before := yaml.safe_dump({"atlasdb": {"keyValueService": store}}))
    node = {
        "ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}",
        "atlasdb_service_name": "orders", "atlasdb_config_path": str(configuration), "atlasdb_version": "0.905.0",
        "atlasdb_service_manager": "command", "atlasdb_pid_file": str(tmp_path / "pid"),
        "atlasdb_start_command": "/bin/true", "atlasdb_stop_command": "/bin/true",
    }  # fmt: skip
    variables = {
        "timelock_server_urls": [f"http://127.0.0.1:{closed_port}"], "timelock_timeout": 1,
        "timelock_client_ssl": {"trustStorePath": str(tmp_path / "trust.jks")}, **variables,
    }  # fmt: skip
    inventory, hosts = tmp_path / "inventory.yml", {"orders-1": node}
    inventory.write_text(yaml.safe_dump({"all": {"vars": variables}, "atlasdb_services": {"hosts": hosts}}))

    run = subprocess.run(
        playbooks.command(inventory, "migrate.yml"), env=playbooks.environment(PYTHONPATH=str(tmp_path)),
        cwd=playbooks.ROOT, input="", capture_output=True, text=True,
    )  # fmt: skip
    refusals = re.findall("controller-requirements: .*", run.stdout)
    assert run.returncode == 2 and refusals and all(find_readme_line(library) in one for one in refusals), run.stdout
    assert configuration.read_text() == before and not list(tmp_path.glob(".install.yml.*"))
