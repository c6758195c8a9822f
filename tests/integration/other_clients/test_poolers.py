# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Services behind the real PgBouncer and HAProxy, with nodes that the inventory has forgotten."""

from __future__ import annotations

import contextlib
import re
from types import SimpleNamespace

import psycopg
import pytest

from lab import poolers
from support.databases.fence_logins import NEW_PASSWORD, for_a_fence
from support.fleets.fleet import Fleet, Run, fleet, lab
from support.machine.programs_here import require

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

NODES = {"session": 2, "transaction": 1, "proxied": 1, "fenced": 1, "listed": 1}
"""Behind PgBouncer in either mode, behind HAProxy, and two behind one PgBouncer: by a fence, and by its list."""

FORGOTTEN = {"session": "behind", "transaction": "past", "proxied": "behind a proxy", "listed": "in the list"}
"""Where each service has a forgotten node."""

DRIVER = "PostgreSQL JDBC Driver"


class World:
    """The services behind their poolers. For ``session`` the collection connects past the pooler."""

    def __init__(self, services: Fleet, ending: contextlib.ExitStack):
        self.fleet = services
        self.named = dict(zip(NODES, services.services, strict=True))
        self._server = server = services.lab.postgres
        self._fence = for_a_fence(services.lab, self.named["fenced"])
        self.new = self._fence["atlasdb_kvs_new_login"]["username"]
        logins = {service.name: service.settings.password for service in services.services}
        modes = {"session": "session", "transaction": "transaction", "fenced": "transaction"}
        more = "min_pool_size = 2\nstats_users = " + self.named["listed"].name
        self.bouncers = {
            name: ending.enter_context(poolers.pgbouncer(server.port, logins, mode, more))
            for name, mode in modes.items()
        }
        self.bouncers["listed"] = self.bouncers["fenced"]
        self.ports = {name: bouncer.port for name, bouncer in self.bouncers.items()}
        self.ports["proxied"] = ending.enter_context(poolers.haproxy(server.port))
        for name, service in self.named.items():
            service.stop()
            for path in (node.config_path for node in service.nodes):
                path.write_text(path.read_text().replace(f"port: {server.port}\n", f"port: {self.ports[name]}\n"))
            service.start()
        for service in services.services:
            service.wait_healthy()

    def write(self, with_hosts: bool, **of_services: dict) -> None:
        past = {"port": self._server.port}
        usual = {
            "session": {"atlasdb_kvs_overrides": past},
            "fenced": self._fence | {"atlasdb_kvs_overrides": self._fence["atlasdb_kvs_overrides"] | past},
        }

        def change(everything: dict) -> None:
            everything["vars"].update(timelock_waves=[len(NODES)], timelock_session_wait=3, timelock_quiet_seconds=1)
            groups = everything["children"]["atlasdb_services"]["children"]
            for name, service in self.named.items():
                groups[service.name]["vars"].update(usual.get(name, {}), **of_services.get(name, {}))
            if with_hosts:
                everything["children"]["postgres_poolers"] = {"hosts": {"pooler-1": None}}

        self.fleet.write(change)

    def client(self, name: str, port: int) -> psycopg.Connection:
        """An idle connection like those of the service's nodes."""
        service = self.named[name]
        return psycopg.connect(
            host="127.0.0.1", port=port, dbname=service.name, user=service.name, password=service.settings.password,
            application_name=DRIVER, autocommit=True, prepare_threshold=None,
        )  # fmt: skip

    def pids(self) -> list:
        return [node.process() for node in self.fleet.nodes]

    def said(self, lines: list[str], name: str) -> str:
        return " ".join(line for line in lines if line.startswith(f"{self.named[name].name}: "))

    def limit(self, *names: str) -> tuple[str, str]:
        return "--limit", ",".join(self.named[name].name for name in names)


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    require("pgbouncer", "haproxy")
    folder = tmp_path_factory.mktemp("fleet")
    with contextlib.ExitStack() as ending, fleet(lab, folder, *NODES.values(), rate=3) as services:
        world = World(services, ending)
        told = SimpleNamespace(world=world, pids=world.pids())
        own = {"user": world.named["transaction"].name, "application": DRIVER}
        world.write(False, transaction={"timelock_ignore_sessions": [own], "timelock_accept_unproven": "a pooler"})
        told.plan = services.play("plan.yml")

        world.bouncers["fenced"].add(world.new, NEW_PASSWORD)
        world.write(True)
        with (
            world.client("session", world.ports["session"]) as behind,
            world.client("transaction", lab.postgres.port),
            world.client("proxied", world.ports["proxied"]),
            world.client("listed", world.ports["listed"]),
        ):
            behind.execute("SELECT * FROM _timestamp")
            told.known_before = services.play("migrate.yml", *world.limit(*FORGOTTEN))
            told.pids_then = world.pids()

        with contextlib.ExitStack() as late:
            hidden = late.enter_context(contextlib.closing(world.client("fenced", world.ports["fenced"])))
            with services.paused("begin-stop") as told.came_late:
                late.enter_context(world.client("transaction", world.ports["transaction"]))
                late.enter_context(world.client("listed", world.ports["listed"]))
            told.modes = services.modes()
            told.report, told.page = services.report()
            with pytest.raises(psycopg.Error) as told.shut_out:
                hidden.execute("SELECT * FROM _timestamp")

        told.rest = services.migrate(*world.limit("transaction", "listed"))
        services.assert_migrated()
        world.write(False)
        told.back_by_fence = services.play("reverse.yml", *world.limit("fenced", "proxied", "listed"))
        world.write(True)
        told.back_by_hosts = services.play("reverse.yml", *world.limit("session", "transaction"))
        yield told


def _notes(run: Run) -> list[str]:
    return [line for line in run.said() if ": note: " in line]


def test_the_plan_notices_a_pooler_and_names_what_to_add(story):
    said = story.world.said(story.plan.reasons, "session")
    assert f"127.0.0.1:{story.world.ports['session']}" in said, story.plan.tail
    assert ": probe-blind: " in said and "postgres_poolers" in said and "stats_users" in said
    assert not re.search("timelock_accept_unproven|timelock_ignore_sessions", said)


def test_a_proxy_that_passes_each_connection_on_needs_nothing(story):
    assert story.world.said(story.plan.reasons, "proxied") == ""
    assert "NAT" in story.world.said(_notes(story.plan), "proxied")


def test_an_entry_that_would_ignore_the_nodes_themselves_is_refused_whatever_is_accepted(story):
    said = story.world.said(story.plan.reasons, "transaction")
    assert "probe-blind: " in said and "timelock_ignore_sessions" in said, story.plan.tail


def test_a_new_login_that_the_pooler_does_not_know_is_refused_by_the_plan(story):
    said = story.world.said(story.plan.reasons, "fenced")
    assert "fence-login: " in said and story.world.new in said, story.plan.tail
    assert f"127.0.0.1:{story.world.ports['fenced']}" in said and "probe-blind" not in said
    assert "canary" not in story.plan.output + story.came_late.output


@pytest.mark.parametrize("name", FORGOTTEN, ids=FORGOTTEN.values())
def test_a_forgotten_node_refuses_the_run_before_any_node_stops(story, name):
    said = story.world.said(story.known_before.verdict, name)
    assert "kvs-session-open: " in said, story.known_before.tail
    assert "timelock_ignore_sessions" not in said
    assert story.pids_then == story.pids


@pytest.mark.parametrize("name", ["transaction", "listed"])
def test_an_idle_client_that_comes_to_the_pooler_after_the_plan_is_found_before_the_invalidation(story, name):
    """In transaction mode it has no session in the database."""
    said = story.world.said(story.came_late.verdict, name)
    assert "kvs-session-open: " in said, story.came_late.tail
    assert story.modes[story.world.named[name].nodes[0].name] == "embedded"


@pytest.mark.parametrize("name", ["session", "proxied", "fenced"])
def test_a_service_is_migrated_with_nothing_accepted_and_the_poolers_idle_connections_are_no_clients(story, name):
    assert {story.modes[node.name] for node in story.world.named[name].nodes} == {"timelock"}, story.came_late.tail
    assert story.report["services"][story.world.named[name].name]["end"]["accepted_unproven"] is None
    assert "pooler-1" in story.page


def test_a_fence_shuts_out_a_client_behind_the_pooler(story):
    assert re.search("not permitted to log in|server login has been failing", str(story.shut_out.value))


def test_services_go_back_behind_their_poolers_and_no_timestamp_does(story):
    assert story.back_by_fence.ok, story.back_by_fence.tail
    assert "timelock_idle_seconds" in story.world.said(_notes(story.back_by_fence), "fenced")
    assert story.back_by_hosts.ok, story.back_by_hosts.tail
    story.world.fleet.assert_as_before()
