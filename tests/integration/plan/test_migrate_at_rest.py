# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on two services that stay as they are: what refuses is the inventory, an option, the controller or TimeLock."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import Fleet, fleet, lab
from support.machine.mounts import MAY_MOUNT

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")

ROLES = playbooks.ROOT / "roles"
DANGEROUS = {
    "the_invalidation": ("timelock/tasks/procedures/migrate.yml", 5),
    "the_start": ("atlasdb/tasks/start.yml", 0),
    "the_stop": ("atlasdb/tasks/stop.yml", -1),
}

SSH = """\
#!/bin/sh
for command; do :; done
set -- 'mount --bind {boot_id} /proc/sys/kernel/random/boot_id && exec /bin/sh -c "$0"' "$command"
exec unshare --mount /bin/sh -c "$@"
"""


@pytest.fixture(scope="module")
def services(lab, tmp_path_factory):
    """One of a node, and one of two."""
    with fleet(lab, tmp_path_factory.mktemp("fleet"), 1, 2) as made:
        made.rest()
        yield made


@pytest.fixture
def one(lab, services, tmp_path):
    """The former, in an inventory of its own."""
    return Fleet(lab, tmp_path / "fleet", services.services[:1])


@pytest.mark.parametrize("task", DANGEROUS)
def test_a_run_that_starts_at_a_dangerous_task_does_nothing(services, task):
    file, position = DANGEROUS[task]
    name = yaml.safe_load((ROLES / file).read_text())[position]["name"]
    before = services.look()
    run = services.play("migrate.yml", "--start-at-task", name)
    assert run.begun() == [], run.tail
    assert services.look() == before


def test_a_limit_lists_the_nodes_of_its_service_alone(services):
    one, other = services.services
    run = services.play("migrate.yml", "--limit", one.name, "--list-hosts")
    assert run.ok, run.tail
    assert one.nodes[0].name in run.output
    assert other.nodes[0].name not in run.output


@pytest.mark.refuses("inventory-service-split", "controller-requirements")
def test_a_limit_that_splits_a_service_and_a_library_that_is_missing_are_refused(lab, services, tmp_path):
    (whole,), (left, kept) = (service.nodes for service in services.services)
    (tmp_path / "psycopg.py").write_text("raise ImportError('No module named psycopg')\n")
    run = Fleet(lab, tmp_path / "fleet", services.services).refused(
        "--limit", f"{whole.name},{kept.name}", PYTHONPATH=str(tmp_path)
    )
    assert any(": inventory-service-split: " in reason and left.name in reason for reason in run.reasons), run.tail
    (reason,) = [reason for reason in run.reasons if reason.startswith(f"{whole.service.name}: ")]
    assert ": controller-requirements: " in reason and "pip install 'psycopg" in reason


@pytest.mark.refuses("migration-unsuitable", "timelock-unreachable")
def test_a_client_whose_own_migration_does_nothing_and_a_timelock_without_quorum_are_refused(lab, one):
    one.set(timelock_migration="automated", atlasdb_version="0.250.0", timelock_timeout=3)
    killed = lab.timelock.lose_quorum()
    try:
        run = one.refused()
    finally:
        for node in killed:
            lab.timelock.start_node(node)
    codes = sorted(reason.split(": ")[1] for reason in run.reasons)
    assert codes == ["migration-unsuitable", "timelock-unreachable"], run.tail


@pytest.mark.skipif(not MAY_MOUNT, reason="not permitted: to mount another boot")
@pytest.mark.refuses("delegate-elsewhere")
def test_no_service_is_begun_by_way_of_another_machine_and_status_can_look_from_there(one, tmp_path):
    """timelock_delegate is a machine of its own, as its boot says, that has all that the modules need."""
    _delegate_to_another_machine(one, tmp_path)
    run = one.refused()
    assert [reason.partition(":")[0] for reason in run.reasons] == ["delegate-elsewhere"], run.tail
    status = one.play("status.yml")
    assert status.ok, status.tail
    (row,) = [line for line in status.said() if line.startswith(f"{one.services[0].name} ")]
    assert " embedded " in row and row.endswith(" migrate") and status.commands[-1].endswith(" playbooks/migrate.yml")


def _delegate_to_another_machine(services: Fleet, folder: Path) -> None:
    boot_id, ssh = folder / "boot_id", folder / "ssh"
    boot_id.write_text("5f0c9a52-6d2c-4a38-9b59-3a2f5f9a7c11\n")
    ssh.write_text(SSH.format(boot_id=boot_id))
    ssh.chmod(0o755)

    def change(everything: dict) -> None:
        everything["hosts"] = {
            "elsewhere": {
                "ansible_connection": "ssh", "ansible_ssh_executable": str(ssh), "ansible_ssh_retries": 0,
                "ansible_python_interpreter": sys.executable,
            }
        }  # fmt: skip
        everything["vars"]["timelock_delegate"] = "elsewhere"

    services.write(change)
