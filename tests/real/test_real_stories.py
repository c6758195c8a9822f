# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The main stories with the real TimeLock server and the real AtlasDB client, each under load."""

from __future__ import annotations

import json
import logging
import re
import shutil

import pytest
from real_fleet import CASSANDRA, real_fleet, service

from lab import by_hand, ports
from lab.journal import read_file
from lab.layout import POSTGRES, write_whole
from lab.real import jars, ledger
from lab.timelock import certificates
from support.databases import fence_logins
from support.faults.kills import kill_at
from support.fleets.fleet import MAY_RENAME, wait_for

TELL = logging.getLogger("story").info

ABOUT_SEVERAL_EMBEDDED_NODES = pytest.mark.skipif(
    not jars.allows_several_embedded_nodes(),
    reason="does not apply: from 0.910.0 on, a client refuses a leader block of several nodes",
)
ELECTORS = 3 if jars.allows_several_embedded_nodes() else 1
"""How many nodes a service with a leader block has."""

SLOW_SECONDS = 30
PAIRS = {
    "a leader block on PostgreSQL and none on Cassandra": (
        service("orders", ELECTORS, POSTGRES, leader=True),
        service("users", 1, CASSANDRA),
    ),
    "a leader block on Cassandra and none on PostgreSQL, with initializeAsync": (
        service("stock", ELECTORS, CASSANDRA, leader=True, initialize_async=True),
        service("carts", 1, POSTGRES, initialize_async=True),
    ),
}
"""Each store with and without a leader block, and each of these with and without initializeAsync."""


@pytest.mark.parametrize("pair", PAIRS)
def test_services_are_migrated_rolled_back_and_migrated_again(lab, tmp_path, pair):
    with real_fleet(lab, tmp_path, *PAIRS[pair]) as services:
        services.set(timelock_waves=[2])
        elected, single = services.services
        TELL(f"a rehearsal closes the stores of {pair}")
        services.succeed("rehearse.yml")
        _deploy_too_early(services, elected)

        TELL("the clients' own migration, from the closed stores")
        services.migrate("-e", "timelock_migration=automated", "-e", "timelock_adopt_namespace=true")
        services.assert_migrated()
        for_timelock = elected.nodes[-1].config_path.read_text()

        TELL(f"the rollback, in which the single node needs {SLOW_SECONDS} s more to its first timestamp")
        single.nodes[0].start_slowly(SLOW_SECONDS)
        services.succeed("reverse.yml")
        assert services.end_of(single)["outage_seconds"] > SLOW_SECONDS
        services.await_more_timestamps()
        services.assert_as_before()
        single.nodes[0].start_slowly(0)

        _let_a_node_wait_on_the_closed_store(services, elected, for_timelock)

        TELL("a repair opens one store, and both are migrated")
        services.succeed("repair.yml", "--limit", elected.name, "-e", "timelock_repair_action=open")
        services.migrate()
        services.assert_migrated()


def _deploy_too_early(services, elected):
    TELL("a node gets its file for TimeLock too early: it is turned away")
    node = elected.nodes[-1]
    embedded = node.config_path.read_text()
    node.stop()
    by_hand.switch_to_timelock(services.lab, node)
    write_whole(node.config_path, _with_type_of_trust_store(node.config_path.read_text()), 0o600)
    node.start()
    wait_for(lambda: re.search("has been poisoned|both backup and active", node.log()), f"{node.name} is let in")
    node.stop()  # Without initializeAsync it may have exited by now.
    write_whole(node.config_path, embedded, 0o600)
    node.start()
    services.await_more_timestamps()
    services.assert_as_before()


def _with_type_of_trust_store(configuration):
    return re.sub(r"( *)trustStorePath: .*\n", r"\g<0>\1trustStoreType: PEM\n", configuration)


def _let_a_node_wait_on_the_closed_store(services, elected, for_timelock):
    TELL("a node starts with its file for TimeLock and initializeAsync, and waits")
    node = elected.nodes[-1]
    embedded = node.config_path.read_text()
    node.stop()
    write_whole(node.config_path, for_timelock.replace("Async: false", "Async: true"), 0o600)
    node.start()
    wait_for(lambda: "Failed to initialize TimeLockMigrator" in node.log(), f"{node.name} does not wait")

    TELL("the status says that it waits, and takes its rows in _punch for no regression")
    run, status = services.status_of(elected)
    assert (status["up"], status["conditions"]) == (f"{ELECTORS - 1}/{ELECTORS}", {node.name: "waiting"}), run.tail
    assert status["codes"] == ["config-mixed-active"], run.tail

    TELL("it gets its embedded file back: the store is not opened until it is restarted, and then no alarm is left")
    write_whole(node.config_path, embedded, 0o600)
    opening = services.repair("open", "--limit", elected.name)
    assert not opening.ok and "kvs-client-waiting" in opening.codes, opening.tail
    node.stop()
    node.start()
    services.await_more_timestamps()
    run, status = services.status_of(elected, "-e", "timelock_history_hours=1")
    assert run.ok and status["up"] == f"{ELECTORS}/{ELECTORS}", run.tail


@ABOUT_SEVERAL_EMBEDDED_NODES
def test_a_rolling_rehearsal_keeps_the_service_up_while_nodes_load(lab, tmp_path):
    with real_fleet(lab, tmp_path, service("quotes", 3, leader=True)) as services:
        for node in services.nodes:
            node.load_slowly(SLOW_SECONDS)
        TELL(f"a rolling rehearsal of three nodes that listen for {SLOW_SECONDS} s before they accept")
        with services.pausing_less_than(SLOW_SECONDS):
            services.succeed("rehearse.yml", "-e", "timelock_rehearse_rolling=true")
        services.assert_as_before()


def test_a_new_server_list_keeps_a_service_up_that_has_grown_since_its_migration(lab, tmp_path):
    with real_fleet(lab, tmp_path, service("prices")) as services:
        (prices,) = services.services
        TELL("one node is migrated, and gets a second one")
        services.migrate()
        services.add_node(prices)

        TELL(f"both get a list without a server that is gone, and listen for {SLOW_SECONDS} s before they accept")
        (url,), gone = lab.settings.timelock_urls, f"https://127.0.0.1:{ports.free_port()}"
        for node in services.nodes:
            text = node.config_path.read_text()
            (line,) = (line for line in text.splitlines(keepends=True) if url in line)
            node.stop()
            write_whole(node.config_path, text.replace(line, line + line.replace(url, gone)), 0o600)
            node.start()
        services.await_more_timestamps()
        for node in services.nodes:
            node.load_slowly(SLOW_SECONDS)
        with services.pausing_less_than(SLOW_SECONDS):
            services.succeed("server_list.yml")
        assert len(services.end_of(prices)["node_times"]) == len(services.nodes)
        services.assert_migrated()


def test_killed_runs_are_aborted_and_resumed_behind_a_fence_and_the_namespace_is_renamed(lab, tmp_path):
    with real_fleet(lab, tmp_path, service("bills")) as services:
        (bills,) = services.services
        TELL("a run is killed after the invalidation, and aborted")
        kill_at(services, "migrate.yml", "end-invalidate")
        services.succeed("abort.yml")
        services.assert_as_before()

        TELL("a run with a fence is killed after the invalidation, and resumed")
        services.set(**fence_logins.for_a_fence(lab, bills))
        kill_at(services, "migrate.yml", "end-invalidate")
        services.succeed("resume.yml")
        services.assert_migrated()
        assert not fence_logins.old_may_log_in(lab, bills)

        TELL("the namespace is renamed")
        services.succeed("rename_namespace.yml", "-e", json.dumps({"timelock_rename_to": "invoices", **MAY_RENAME}))
        services.assert_migrated()
        assert ["bills", "invoices"] in [report.namespaces for report in lab.check()]


def test_a_fence_on_cassandra_is_put_up_and_taken_down(lab, tmp_path):
    with real_fleet(lab, tmp_path, service("parts", 1, CASSANDRA)) as services:
        (parts,) = services.services
        TELL("a migration on Cassandra with a fence, and its rollback")
        services.set(**fence_logins.for_a_fence(lab, parts))
        services.migrate()
        services.assert_migrated()
        assert not fence_logins.old_may_log_in(lab, parts)
        services.succeed("reverse.yml")
        services.await_more_timestamps()
        services.assert_as_before()


def test_only_nodes_that_do_not_trust_timelock_are_rolled_back_and_their_logs_give_the_cause(lab, tmp_path):
    with real_fleet(lab, tmp_path, service("dying"), service("waiting", initialize_async=True)) as services:
        dying, _waiting = services.services
        dying.nodes[0].start_slowly(SLOW_SECONDS)
        TELL("trust stores are replaced in the window: an only node dies, and another one waits")
        run = _migrate_with_wrong_trust_stores(services)
        for one in services.services:
            assert services.end_of(one)["turned_back"], run.tail
        services.assert_as_before()


@ABOUT_SEVERAL_EMBEDDED_NODES
def test_a_second_node_that_does_not_trust_timelock_is_not_said_to_serve(lab, tmp_path):
    with real_fleet(lab, tmp_path, service("halved", 2, leader=True, initialize_async=True)) as services:
        (halved,) = services.services
        TELL("the trust store of the second of two nodes is replaced in the window, and that node waits")
        run = _migrate_with_wrong_trust_stores(services)
        assert services.end_of(halved)["serving"] == [halved.nodes[0].name], run.tail

        TELL("the second node trusts TimeLock again, and the run is resumed")
        halved.nodes[-1].trust(lab.layout.trust_store.read_bytes())
        services.succeed("resume.yml")
        services.assert_migrated()


def _migrate_with_wrong_trust_stores(services):
    """The last node of each service loses its trust in TimeLock. The run fails, and gives that as the cause."""
    # A node that waits is given up only after this time.
    services.set(timelock_waves=[len(services.services)], atlasdb_start_timeout=120)
    with services.paused("end-invalidate") as run:
        for one in services.services:
            one.nodes[-1].trust(certificates.make()["ca.pem"])
    assert not run.ok, run.tail
    for one in services.services:
        assert re.search("PKIX|certification path|trust anchors", str(services.end_of(one)["failure"])), run.tail
    return run


@ABOUT_SEVERAL_EMBEDDED_NODES
def test_two_nodes_that_each_lead_themselves_are_an_alarm_and_are_not_rolled_back(lab, tmp_path):
    with real_fleet(lab, tmp_path, service("twins", 2, leader=True)) as services:
        (twins,) = services.services
        TELL("two nodes each lead themselves: the checker finds timestamps that go back, and the status alarms")
        for node, other in (twins.nodes, twins.nodes[::-1]):
            node.kill()
            text = node.config_path.read_text().replace("quorumSize: 2", "quorumSize: 1")
            write_whole(node.config_path, re.sub(rf"(?m)^ *- .*:{other.port}\n", "", text), 0o600)
        twins.start()
        wait_for(lambda: any(report.regressions for report in lab.check() if report.service == twins.name), "harm")
        run, status = services.status_of(twins)
        assert not run.ok and "second-timestamp-service" in status["codes"], run.tail

        TELL("they are migrated, and their rollback is refused before the stop")
        services.migrate()
        # From here on only what the two have done on TimeLock is judged.
        for path in (lab.layout.journal / twins.name).glob("*.journal"):
            if read_file(path).origin.mode != "timelock":
                path.unlink()
                path.with_suffix(".ledger").unlink()
        run = services.play("reverse.yml")
        assert any(": reverse-multi-node: " in reason for reason in run.reasons), run.tail
        services.assert_migrated()


def test_a_migration_that_skips_the_fast_forward_hides_acknowledged_writes(lab, tmp_path):
    with real_fleet(lab, tmp_path, service("ruined")) as services:
        (node,), journals = services.nodes, lab.layout.journal
        TELL("a migration by hand skips the fast-forward: the judge of the data must find the harm")
        node.stop()
        # Under its usual name, the client would find the bound and fast-forward TimeLock itself.
        by_hand.rename_column(lab, "ruined", new="invalidated")
        by_hand.switch_to_timelock(lab, node)
        write_whole(node.config_path, _with_type_of_trust_store(node.config_path.read_text()), 0o600)

        def serves_after_restarts():
            # The client's own check can refuse one start. The next start passes, on the first one's row in _punch.
            if node.process() is None:
                node.start()
            return node.health() is None

        wait_for(serves_after_restarts, f"{node.name} does not serve")
        ledger.await_writes(journals, "ruined")
        verdict = ledger.judge(journals, "ruined")
    # These requests went back on purpose, and are no part of the count.
    shutil.move(journals / "ruined", tmp_path)
    assert any("did not read back" in fault for fault in verdict.faults), verdict
