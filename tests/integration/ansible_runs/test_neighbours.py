# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Services and hosts do not spoil each other's: a shared runtime file, passwords, and a name."""

from __future__ import annotations

import os
from types import SimpleNamespace

import pytest
import yaml

from support.fleets.fleet import Fleet, fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

SUDO = """#!/bin/sh
# Asks as sudo does, and writes down what it was told.
while [ "$1" != -p ]; do shift; done
printf %s "$2" >&2
read -r password
echo "$password" >"$0.told"
shift 4
exec "$@"
"""
HOOK = [{"ansible.builtin.raw": "/bin/true", "become": True, "become_user": "nobody", "changed_when": False}]


def _share(services: Fleet) -> None:
    """Each node of the second service reads the runtime file of a node of the first, by another path."""
    first, second = services.services
    second.stop()
    for owner, node in zip(first.nodes, second.nodes, strict=True):
        own = node.runtime_path.read_text().replace(node.runtime_root, "second")
        owner.runtime_path.write_text(owner.runtime_path.read_text() + own)
        (node.unit / "shared").symlink_to(owner.runtime_path.parent)
        old = node.command()
        node.runtime_path, node.runtime_root = node.unit / "shared/runtime.yml", "second"
        node.script.write_text(node.script.read_text().replace(old, node.command()))
    second.start()
    second.wait_healthy()


def _switched(services: Fleet) -> list[list[str]]:
    """The blocks that name TimeLock, in each of the shared files."""
    files = [yaml.safe_load(node.runtime_path.read_text()) for node in services.services[0].nodes]
    return [[name for name, block in file.items() if "timelockRuntime" in block] for file in files]


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """Two services move side by side by a plan file. The first goes back, and then the second."""
    folder = tmp_path_factory.mktemp("neighbours")
    with fleet(lab, folder, 2, 2, managers=("command",), rate=3) as services:
        first, second = services.services
        _share(services)
        told = SimpleNamespace(fleet=services, first=first, second=second)
        told.files = {node: (node.config_path.read_text(), node.runtime_path.read_text()) for node in services.nodes}
        (folder / "hook.yml").write_text(yaml.safe_dump(HOOK))
        (folder / "typed").write_text("typed")

        def go_on_with(of_first: dict, **of_all: object) -> None:
            def change(everything: dict) -> None:
                everything["vars"].update(of_all, timelock_quiet_seconds=1)
                groups = everything["children"]["atlasdb_services"]["children"]
                groups[first.name]["vars"].update(of_first)
                for node in services.nodes:
                    own = {"atlasdb_runtime_config_root": node.runtime_root, "ansible_become_exe": f"{node.unit}/sudo"}
                    groups[node.service.name]["hosts"][node.name].update(own)
                groups[first.name]["hosts"][first.nodes[0].name]["ansible_become_password"] = "its own"

            services.write(change)

        for node in first.nodes:
            (node.unit / "sudo").write_text(SUDO)
            (node.unit / "sudo").chmod(0o755)
        go_on_with({"atlasdb_before_stop_tasks": str(folder / "hook.yml")}, timelock_side_by_side=2)
        by_plan = ("-e", f"timelock_plan_file={folder / 'plan.json'}")
        planned = services.play("plan.yml", *by_plan)
        assert planned.ok, planned.tail
        services.migrate(*by_plan, "--become-password-file", str(folder / "typed"))
        services.assert_migrated()
        told.both = _switched(services)

        go_on_with({})
        back = services.play("reverse.yml", "--limit", first.name)
        assert back.ok, back.tail
        told.first_back = _switched(services)
        back = services.play("reverse.yml", "--limit", second.name)
        assert back.ok, back.tail
        told.files_after = {node: (node.config_path.read_text(), node.runtime_path.read_text()) for node in told.files}
        yield told


def test_two_services_with_blocks_in_one_runtime_file_both_move(story):
    assert story.both == [["atlasDbRuntime", "second"]] * 2


def test_side_by_side_each_host_gets_its_own_password_or_else_the_one_that_was_typed(story):
    assert [(node.unit / "sudo.told").read_text() for node in story.first.nodes] == ["its own\n", "typed\n"]


def test_the_way_back_of_one_leaves_the_others_block_and_that_of_both_the_files_as_they_were(story):
    assert story.first_back == [["second"]] * 2
    assert story.files_after == story.files
    story.fleet.assert_as_before()


def test_a_log_that_is_named_by_mistake_is_refused_unread_whatever_it_is_named_as(lab, tmp_path):
    log = tmp_path / "service.log"
    log.touch()
    os.truncate(log, 200_000_000)
    names = ("atlasdb_config_path", "atlasdb_runtime_config_path", "atlasdb_config_template")
    with fleet(lab, tmp_path / "fleet", 1, 1, 1, managers=("command",)) as services:

        def change(everything: dict) -> None:
            for node, name in zip(services.nodes, names, strict=True):
                group = everything["children"]["atlasdb_services"]["children"][node.service.name]
                group["hosts"][node.name][name] = str(log)

        services.write(change)
        reasons = services.play("plan.yml").reasons
        codes = ("config-invalid", "config-invalid", "config-template")
        for service, code in zip(services.services, codes, strict=True):
            (reason,) = [reason for reason in reasons if reason.startswith(f"{service.name}: ")]
            assert f": {code}: " in reason and "200000000" in reason


def test_a_host_with_the_name_of_its_group_is_migrated_with_the_others(lab, tmp_path):
    with fleet(lab, tmp_path, 2, rate=2) as services:
        (service,) = services.services

        def change(everything: dict) -> None:
            hosts = everything["children"]["atlasdb_services"]["children"][service.name]["hosts"]
            hosts[service.name] = hosts.pop(service.nodes[0].name)

        services.write(change)
        services.migrate()
        services.assert_migrated()
