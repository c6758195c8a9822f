# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On a booted host, a node that is held stays down whoever starts it.

In the middle of one run, with all services held, their hosts are rebooted, people start them, cron starts them every
minute, systemd has Restart=always, and on two hosts an agent writes the old configuration back.
"""

from __future__ import annotations

import time

import pytest

from lab import playbooks
from lab.hosts.node import CRON
from support.fleets.fleet import ACTIVE, INVALIDATED
from support.fleets.host_fleet import host_fleet

pytestmark = pytest.mark.long("hosts")

MANAGERS = {"units": "systemd", "sls": "sls", "agent": "systemd", "freed": "sls"}
REWRITTEN = ("agent", "freed")
"""An agent writes their configuration back: systemd still keeps the one down, and nobody the other."""
HELD = "begin-fast_forward"
RUNBOOK = playbooks.ROOT / "docs/runbook.md"
BY_HAND = "cp -p .install.yml.timelock-kept-* install.yml"
CRON_SECONDS = 65


def _try_everything(node) -> None:
    """A person starts it, and cron from now on; the host loses its power and boots; a person starts it again."""
    node.on.write(f"/etc/cron.d/{node.service.name}", CRON.format(start=node.start_command))
    _start(node)
    node.on.power_off()
    node.on.boot()
    node.on.wait_booted(all_well=False)
    _start(node)


def _as_the_runbook_says(node) -> None:
    """Of a node that is held and whose file was rewritten."""
    assert BY_HAND.replace("*", "HASH") in RUNBOOK.read_text()
    node.on.run("sh", "-c", f"cd {node.folder}/var/conf && {BY_HAND}")


def _start(node) -> None:
    node.on.run(*node._words("start"), check=False)


def test_a_held_node_stays_down_whoever_starts_it_and_one_whose_file_is_rewritten_is_noticed(tmp_path):
    with host_fleet(tmp_path, dict.fromkeys(MANAGERS, 1), managers=MANAGERS) as fleet:
        units, sls, agent, freed = fleet.nodes
        fleet.set(
            timelock_waves=[len(MANAGERS)], timelock_max_failed_services=len(REWRITTEN),
            timelock_reverse_on_failure=False,
        )  # fmt: skip
        originals = {node: node.config_path.read_bytes() for node in fleet.nodes if node.service.name in REWRITTEN}

        with fleet.paused(HELD) as run:
            for node in fleet.nodes:
                assert node.config_path.read_text().startswith("# held by atlasdb.timelock")
                _try_everything(node)
            for node, original in originals.items():
                node.config_path.write_bytes(original)
            time.sleep(CRON_SECONDS)
            freed.wait_healthy(120)
            assert [node.name for node in (units, sls, agent) if node.health() is None] == []

        for node in (units, sls):
            node.wait_healthy(60)
            assert node.mode() == "timelock", run.tail
        # The one that came up is seen before the invalidation. The other stays held after it.
        said = {name: " ".join(line for line in run.verdict if line.startswith(f"{name}:")) for name in REWRITTEN}
        assert [fleet.store(fleet.lab.services[name])[0] for name in REWRITTEN] == [INVALIDATED, ACTIVE], run.tail
        assert freed.mode() == "embedded" and "kvs-session-open" in said["freed"] and freed.host in said["freed"]
        assert "hold-impossible: agent-1: " in said["agent"]

        for node in fleet.nodes:
            node.on.run("rm", f"/etc/cron.d/{node.service.name}")
        _as_the_runbook_says(agent)
        fleet.migrate()

        fleet.assert_migrated()
