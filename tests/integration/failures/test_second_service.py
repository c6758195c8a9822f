# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A job with a copy of the old file takes a block during the outage, on each real store and behind the real pooler."""

from __future__ import annotations

import contextlib

import pytest

from lab import poolers
from lab.layout import POSTGRES
from support.faults.samples import some
from support.faults.window_faults import copy_configuration, start_copy
from support.fleets.fleet import CASSANDRA, STORES, Fleet, fleet, lab, wait_for
from support.machine.programs_here import require

__all__ = ["lab"]

POOLED, BLIND, CODE = "pooled", "without cassandra_nodes", "second-timestamp-service"
SETUPS = [pytest.param(setup, marks=pytest.mark.long("faults")) for setup in some([POSTGRES, POOLED])]
if CASSANDRA in STORES:
    SETUPS += [pytest.param(setup, marks=pytest.mark.long("cassandra")) for setup in some([BLIND, CASSANDRA])]


def _set_up(services: Fleet, setup: str, ending: contextlib.ExitStack) -> None:
    (service,), (node,), port = services.services, services.nodes, services.lab.postgres.port
    if setup == POOLED:
        require("pgbouncer")
        pooler = ending.enter_context(poolers.pgbouncer(port, {service.name: service.settings.password}, "session", ""))
        service.stop()
        node.config_path.write_text(node.config_path.read_text().replace(f"port: {port}\n", f"port: {pooler.port}\n"))
        service.start()
        service.wait_healthy()

    def change(everything: dict) -> None:
        everything["vars"].update(timelock_session_wait=3, timelock_timeout=10)
        if setup == POOLED:
            everything["children"]["postgres_poolers"] = {"hosts": {"pooler-1": None}}
        if setup == BLIND:
            del everything["children"]["cassandra_nodes"]
            everything["vars"]["timelock_accept_unproven"] = "no other host has a client"

    services.write(change)


@pytest.mark.refuses(CODE)
@pytest.mark.parametrize("setup", SETUPS)
def test_the_node_stays_held_until_the_job_has_ended_and_the_printed_command_starts_it(lab, tmp_path, setup):
    store = CASSANDRA if setup in (CASSANDRA, BLIND) else POSTGRES
    with contextlib.ExitStack() as ending, fleet(lab, tmp_path, 1, stores=(store,)) as services:
        (service,), (node,) = services.services, services.nodes
        _set_up(services, setup, ending)
        copy = copy_configuration(node, tmp_path)
        with contextlib.ExitStack() as faults, services.paused("begin-fast_forward") as run:
            before = services.store(service)
            end_job = start_copy(node, copy)
            wait_for(lambda: services.store(service) != before, "the job takes no block")
            # Without TimeLock the run fails before its next check of the store's hosts.
            for server in range(lab.timelock.size) if setup in (CASSANDRA, POOLED) else ():
                lab.timelock.kill(server)
                faults.callback(lab.timelock.start_node, server)
        assert not run.ok and node.config_path.read_text().startswith("# held by"), run.tail
        screen = " ".join(run.below_recap.split())
        assert CODE in screen and (setup != BLIND or "cassandra_nodes" in screen), run.tail

        services.rest()
        status = services.play("status.yml")
        assert not status.ok and CODE in " ".join(status.said()), status.tail
        refused = services.refused(playbook="abort.yml", asked=(service.name,))
        assert any(f": {CODE}: " in reason for reason in refused.reasons), refused.tail

        end_job()
        services.load()
        resume, abort = run.commands
        command = abort if setup == CASSANDRA else resume
        typed = services.type(command)
        assert typed.ok, typed.tail
        (services.assert_as_before if setup == CASSANDRA else services.assert_migrated)()
        assert ("timelock_confirmed_down" in command) == (setup == BLIND)
