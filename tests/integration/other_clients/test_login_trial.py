# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A login as a node tries it, without a library, at the real PostgreSQL."""

from __future__ import annotations

import subprocess
from subprocess import PIPE

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.postgres.client import LoginParameters
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.postgres.login_check import check_login

from lab import ports
from lab.hosts import image
from support.fleets.fleet import wait_for
from support.fleets.module_calls import ansible

__all__ = ["ansible"]

PASSWORD = "pässword\N{NO-BREAK SPACE}\N{ROMAN NUMERAL NINE}"


def tried(database, user: str, password: str = PASSWORD, sslmode: str = "prefer", port: int | None = None) -> dict:
    return check_login(
        [("127.0.0.1", port or database.server.port)], LoginParameters(user, password, database.name, sslmode, None)
    )


@pytest.fixture
def rule(database):
    """Makes a login with a line of its own in pg_hba.conf."""
    rules = database.server.data / "pg_hba.conf"
    before = rules.read_text()

    def make(method: str) -> str:
        name, stored = f"by_{method[:3]}", "md5" if method == "md5" else "scram-sha-256"
        rules.write_text(f"host all {name} 127.0.0.1/32 {method}\n{before}")
        loaded = database.run_as_superuser("SELECT pg_conf_load_time()")
        database.run_as_superuser(
            f"SET password_encryption = '{stored}'", f"CREATE ROLE {name} LOGIN PASSWORD '{PASSWORD}'",
            "SELECT pg_reload_conf()",
        )  # fmt: skip
        wait_for(lambda: database.run_as_superuser("SELECT pg_conf_load_time()") != loaded, "no reload")
        return name

    yield make
    rules.write_text(before)
    database.run_as_superuser("SELECT pg_reload_conf()")


@pytest.mark.parametrize("method", ["scram-sha-256", "md5", "password"])
def test_a_login_arrives_with_its_password_and_with_no_other(database, rule, method):
    user = rule(method)
    ((oid,),) = database.run("SELECT oid FROM pg_database WHERE datname = current_database()")
    (session,) = tried(database, user)["sessions"]
    assert (session["as_itself"], session["database_oid"]) == (True, oid)
    (denied,) = tried(database, user, "guess")["denied"]
    assert "password authentication failed" in denied


def test_a_rule_against_the_nodes_address_is_a_denial(database, rule):
    (denied,) = tried(database, rule("reject"))["denied"]
    assert "pg_hba.conf rejects connection" in denied


def test_a_server_that_is_down_or_lacks_the_services_tls_tells_nothing_of_the_login(database):
    for otherwise in ({"port": ports.free_port()}, {"sslmode": "require"}):
        found = tried(database, database.name, database.password, **otherwise)
        assert (found["sessions"], found["denied"], len(found["untried"])) == ([], [], 1)


def test_a_name_that_only_the_services_container_knows_leads_to_the_store(database, tmp_path, ansible):
    if not image.may():
        pytest.skip("not permitted: to mount and to make networks")
    (tmp_path / "hosts").write_text("127.0.0.1 store.invalid\n")
    container = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && echo && exec cat']
    login = {"database": database.name, "username": database.name, "password": database.password}
    with subprocess.Popen([*container, tmp_path / "hosts"], stdin=PIPE, stdout=PIPE) as one:
        one.stdout.readline()
        asked = {"servers": [f"store.invalid:{database.server.port}"], "pid": one.pid, **login}
        found, _printed = ansible("kvs_login_info", asked)
    assert ([session["as_itself"] for session in found["sessions"]], found["untried"]) == ([True], [])
