# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A handover with a fence: the service gets another login, and nobody reaches its data with the old one any more."""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
import tempfile
from pathlib import Path

import psycopg
import pytest

from lab.callback.breakpoints import moment_of
from support.databases import fence_logins
from support.faults.kills import kill_around_the_fence, kill_around_what_is_done_again, kill_at
from support.fleets.fleet import ACTIVE, fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

SHUT_OUT = "Disable the old login, and end its sessions"


class Logins:
    """The service's old and new login, and the collection's own, with the rights in docs/setups/fence.md."""

    def __init__(self, services):
        self._fleet = services
        (self._service,) = services.services
        self.old, self.new, self.dba = (f"{self._service.name}{end}" for end in ("", "_2", "_dba"))
        self._variables = fence_logins.for_a_fence(services.lab, self._service)
        self.fence()

    def superuser(self, *statements: str) -> list:
        return fence_logins.as_superuser(self._fleet.lab, self._service, *statements)

    def fence(self, **more) -> None:
        """The inventory with the fence, or with something about it otherwise."""
        self._fleet.set(**self._variables | {"timelock_quiet_seconds": 1} | more)

    def old_may_log_in(self) -> bool:
        return fence_logins.old_may_log_in(self._fleet.lab, self._service)

    def session(self, database: str) -> psycopg.Connection:
        """One of the old login."""
        return psycopg.connect(
            host="127.0.0.1", port=self._fleet.lab.postgres.port, dbname=database, user=self.old,
            password=self._service.settings.password, application_name="PostgreSQL JDBC Driver", autocommit=True,
        )  # fmt: skip


@pytest.mark.refuses("fence-changed")
def test_a_hidden_client_is_cut_off_and_the_service_goes_forward_and_back(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (node,) = services.nodes
        before = node.config_path.read_bytes()
        logins = Logins(services)
        pool = [logins.session(node.service.name) for _number in range(8)]

        # Killed behind the fence: the next run goes on with it, and with no other.
        kill_at(services, "migrate.yml", moment_of("after", "stop", SHUT_OUT))
        assert not logins.old_may_log_in() and node.config_path.read_text().startswith("# held by")
        logins.fence(atlasdb_kvs_new_login={})
        refused = services.refused(asked=(node.service.name,))
        assert any(": fence-changed: " in reason for reason in refused.reasons), refused.tail

        # Forward, and the client that nobody knows of wakes up.
        logins.fence()
        run = services.migrate("--diff")
        assert "canary" not in run.output
        assert not [path for path in services.reports.iterdir() if "canary" in path.read_text()]
        for session in pool:
            with pytest.raises(psycopg.Error, match="terminating connection"):
                session.execute("SELECT last_allocated FROM _timestamp")
        with pytest.raises(psycopg.OperationalError, match="not permitted to log in"):
            logins.session(node.service.name)
        services.assert_migrated()
        assert not logins.old_may_log_in()
        assert f'dbLogin: "{logins.new}"' in node.config_path.read_text()
        fenced = [line for line in _journal(services) if line.get("effect") == "fence" and line["came"] == "changed"]
        assert "PostgreSQL JDBC Driver" in fenced[0]["ended"]
        assert fenced[0]["after"] == {"login": logins.old, "enabled": False}

        # And back, but not while the old login's password is another than in the kept file.
        logins.superuser(f"ALTER ROLE {logins.old} PASSWORD 'rotated'")
        refused = services.play("reverse.yml")
        assert refused.begun() == [] and ": node-would-not-start: " in str(refused.reasons), refused.tail
        logins.superuser(f"ALTER ROLE {logins.old} PASSWORD '{node.service.password}'")
        run = services.play("reverse.yml")
        assert run.ok, run.tail
        assert logins.old_may_log_in() and node.config_path.read_bytes() == before
        services.assert_as_before()


@pytest.mark.long("kills")
def test_runs_killed_past_the_fence_and_each_effect_behind_it_leave_what_the_next_one_finishes(lab, tmp_path):
    """Forward, where one is put back, and on the way back."""
    with fleet(lab, tmp_path, 2) as services:
        logins = Logins(services)
        kill_around_the_fence(services, logins.fence, logins.old_may_log_in, lambda: not logins.old_may_log_in())


@pytest.mark.long("kills")
@pytest.mark.kills_at("Hold and stop the node, and prove it offline", SHUT_OUT)
def test_runs_whose_proofs_are_too_old_killed_around_what_they_do_again_leave_what_the_next_one_finishes(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        logins = Logins(services)
        kill_around_what_is_done_again(
            services, logins.fence,
            lambda: logins.superuser(f"ALTER ROLE {logins.old} LOGIN"), lambda: not logins.old_may_log_in(),
        )  # fmt: skip


def test_nodes_stay_held_while_their_login_cannot_be_let_in_again(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        (node,) = services.nodes
        (service,) = services.services
        logins = Logins(services)
        logins.fence(timelock_session_wait=1)
        with contextlib.ExitStack() as stranger, services.paused("begin-invalidate") as run:
            stranger.enter_context(lab.postgres.connect(service.name))
            logins.superuser(f"ALTER ROLE {logins.dba} NOCREATEROLE")
        assert "kvs-session-open" in run.codes, run.tail
        assert services.store(service)[0] == ACTIVE and not logins.old_may_log_in()
        assert node.config_path.read_text().startswith("# held by") and node.process() is None
        logins.superuser(f"ALTER ROLE {logins.dba} CREATEROLE")
        services.migrate()
        services.assert_migrated()


@pytest.mark.refuses("fence-open")
def test_a_service_of_whose_old_login_a_session_does_not_end_is_put_back(lab, tmp_path):
    """The server's process of that session is suspended, so that it ends for nobody."""
    shutting_out = moment_of("before", "stop", SHUT_OUT)
    with fleet(lab, tmp_path, 2) as services:
        (service,) = services.services
        logins = Logins(services)
        before = services.look_at(service)
        with contextlib.ExitStack() as ending:
            session = ending.enter_context(contextlib.closing(logins.session(service.name)))
            backend = session.info.backend_pid
            with services.paused(shutting_out) as run:
                os.kill(backend, signal.SIGSTOP)
                ending.callback(os.kill, backend, signal.SIGCONT)
        assert not run.ok and "fence-open" in run.codes, run.tail
        assert logins.old_may_log_in()
        assert services.look_at(service) == before
        services.assert_as_before()


def _journal(services) -> list:
    files = sorted(services.reports.glob("*.jsonl"), key=lambda path: path.stat().st_mtime)
    return [json.loads(line) for path in files for line in path.read_text().splitlines()]


@pytest.mark.refuses("fence-login", "fence-denied", "fence-shared")
def test_what_is_wrong_with_a_fence_is_refused_by_the_plan_and_nothing_is_touched(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        logins = Logins(services)
        logins.superuser(f"ALTER ROLE {logins.dba} NOCREATEROLE")
        logins.superuser(f"REVOKE {logins.old} FROM {logins.new}")
        with logins.session("postgres"):
            run = services.refused()
        assert any(": fence-shared: " in reason for reason in run.reasons), run.tail
        assert any(": fence-denied: " in reason and "CREATEROLE" in reason for reason in run.reasons), run.tail
        grant = f"GRANT {logins.old} TO {logins.new}"
        assert any(": fence-login: " in reason and grant in reason for reason in run.reasons), run.tail
        assert services.store(services.services[0])[0] == ACTIVE and logins.old_may_log_in()


def test_a_run_that_finds_the_service_finished_by_another_one_keeps_on_record_whom_that_has_shut_out(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        logins = Logins(services)
        with services.paused("begin-prepare") as late:
            services.migrate()
        assert late.ok, late.tail
        (fence,) = logins.superuser("SELECT document -> 'fence' FROM atlasdb_timelock.record")
        assert fence == ({"old": logins.old, "new": logins.new},)
        assert not logins.old_may_log_in()


def test_the_printed_statements_lead_to_a_rollback_after_the_old_role_was_dropped(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        logins, (service,) = Logins(services), services.services
        old, new = logins.old, logins.new
        logins.fence()
        services.migrate()
        service.stop()
        logins.superuser(f"REASSIGN OWNED BY {old} TO {new}", f"DROP OWNED BY {old}", f"DROP ROLE {old}")
        logins.superuser(f"ALTER ROLE {new} RESET role")
        service.start()
        services.await_more_timestamps()
        services.set(timelock_quiet_seconds=1)

        run = services.play("reverse.yml")
        assert not run.ok and old in run.reasons[0], run.tail

        logins.superuser(f"CREATE ROLE {old} PASSWORD '{service.settings.password}'")
        followed = []
        while not (run := services.play("reverse.yml")).ok:
            printed = re.search(r"\b((?:ALTER|GRANT|REASSIGN|REVOKE) .*?)\.( |$)", run.reasons[0])
            assert printed and printed[1] not in followed, run.tail
            followed.append(printed[1])
            logins.superuser(printed[1])
        services.assert_as_before()
        assert logins.superuser(f"SELECT FROM pg_roles WHERE rolcreaterole AND rolname IN ('{old}', '{new}')") == []


def test_a_promoted_standby_that_the_node_does_not_use_is_refused_whatever_stands_in(lab, tmp_path):
    """The node stays connected to the old primary. A proxy before both would look the same."""
    with fleet(lab, tmp_path, 1) as services, tempfile.TemporaryDirectory() as folder:
        (service,) = services.services
        fence = fence_logins.for_a_fence(lab, service)
        services.await_more_timestamps()
        os.chmod(folder, 0o755)
        standby = lab.postgres.standby(Path(folder, "standby"), "127.0.0.9")
        try:
            with standby.connect() as session:
                session.execute("SELECT pg_promote()")
            fence["atlasdb_kvs_overrides"]["hosts"] = ["127.0.0.9"]
            services.set(**fence, timelock_accept_unproven="looked", timelock_accept_identity="moved")
            run = services.play("migrate.yml")
        finally:
            standby.stop()
        assert [reason.split(": ")[1] for reason in run.reasons] == ["kvs-identity"] and run.begun() == [], run.tail
        services.assert_as_before()
