# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""After -e NAME=VALUE, the roles' tasks get the same booleans and numbers as from an inventory in YAML."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.option_types import TYPED_OPTIONS

from histories.controller import Run as SimulatedRun, simulating
from histories.playbooks import arguments_of
from histories.world import CLOSED, PORT, World
from lab import playbooks
from support.fleets.fleet import Run

DEFAULTS = {name: option["default"] for name, option in TYPED_OPTIONS.items()}
VALUES = {**DEFAULTS, "atlasdb_service_ports": [PORT]}


def as_text(value):
    return ",".join(map(str, value)) if isinstance(value, list) else str(value).lower()


def test_ansible_gives_a_template_each_variable_in_its_type(tmp_path):
    values = {**VALUES, "timelock_reverse_margin": 2**63 + 1}
    lines = [f"{name}: {{{{ '{name}' | atlasdb.timelock.typed | to_json }}}}" for name in values]
    play = {"hosts": "all", "gather_facts": False, "tasks": [{"atlasdb.timelock.say": {"lines": lines}}]}
    (tmp_path / "read.yml").write_text(yaml.safe_dump([play]))
    extra = " ".join(f"{name}={as_text(value)}" for name, value in values.items())
    command = playbooks.command(Path("node.invalid,"), str(tmp_path / "read.yml"), "-e", extra)
    run = Run(tmp_path / "run", command, (), {}).wait()
    assert run.ok, run.tail
    assert {f"{name}: {json.dumps(value)}" for name, value in values.items()} <= set(run.output.splitlines())


@pytest.fixture
def migrate_and_roll_back(monkeypatch):
    """Return a function that plays both with the given variables, and returns what each task was given."""
    perform, given = SimulatedRun.perform, []

    def watch(run, task, host, value_of):
        if task.action != "say":  # The simulator renders no output.
            settings = run.hostvars[host].get("timelock_settings")
            given.append((task.name, host, repr(arguments_of(task, value_of)), repr(settings)))
        return perform(run, task, host, value_of)

    def play(variables):
        given.clear()
        world = World(3, ())
        for playbook in ("status.yml", "migrate.yml", "reverse.yml"):
            SimulatedRun(world, variables, lambda _run: None).play(playbook)
        assert world.store == CLOSED and all(map(world.serves, world.hosts))
        return list(given)

    monkeypatch.setattr(SimulatedRun, "perform", watch)
    with simulating():
        yield play


def test_a_migration_and_its_rollback_do_the_same_with_every_variable_as_text(migrate_and_roll_back):
    texts = {name: as_text(value) for name, value in VALUES.items()}
    assert migrate_and_roll_back(texts) == migrate_and_roll_back(VALUES)
