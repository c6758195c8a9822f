# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A release itself leaves what its recorded data lacks: a killed rollback or rename, or anything on Cassandra."""

from __future__ import annotations

import contextlib

import pytest
import yaml

from lab import playbooks
from lab.postgres import SUPERUSER
from support.databases.fence_logins import as_superuser
from support.databases.site_audit import build_site_audit
from support.faults.kills import kill_at
from support.fleets.fleet import ACTIVE, CASSANDRA, INVALIDATED, Fleet, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

pytestmark = pytest.mark.long("kills")

COMMITS = {"0.5.0": "9eef5e99", "0.6.0": "7c7a0010", "1.0.0": "f806b3ad"}


@pytest.fixture(scope="module", params=COMMITS.values(), ids=COMMITS.keys())
def release(request, tmp_path_factory):
    collection = playbooks.unpack_release(request.param, tmp_path_factory.mktemp("release"))
    return collection or pytest.skip(f"This clone lacks the commit {request.param}: run git fetch --unshallow.")


@contextlib.contextmanager
def _installed(release):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ANSIBLE_COLLECTIONS_PATH", str(release.parents[2]))
        yield


def _resume_one_and_abort_the_other(services: Fleet, release, playbook: str, moment: str) -> None:
    """The release first migrates both services, and is then killed at that moment of the playbook for each."""
    services.set(timelock_waves=[2], timelock_quiet_seconds=1)
    with _installed(release):
        migrated = services.play(str(release / "playbooks/migrate.yml"))
        assert migrated.ok, migrated.tail
        assert services.report()[0]["by"]["collection"] in COMMITS
        for service in services.services:
            own = ("--limit", service.name, "-e", f"timelock_rename_to={service.name}_shop")
            kill_at(services, str(release / "playbooks" / playbook), moment, *own)
    for recovery, service in zip(("resume.yml", "abort.yml"), services.services, strict=True):
        run = services.play(recovery, "--limit", service.name)
        assert run.ok, run.tail


@pytest.mark.parametrize("moment", ["begin-reverse_restore", "end-reverse_restore"])
def test_resume_and_abort_finish_its_rollback_once_the_nodes_have_their_embedded_files(lab, tmp_path, release, moment):
    with fleet(lab, tmp_path, 2, 2, rate=2) as services:
        _resume_one_and_abort_the_other(services, release, "reverse.yml", moment)

        services.assert_as_before()


@pytest.mark.parametrize("moment", ["begin-rename_read_back", "begin-restart_others"])
def test_resume_finishes_its_rename_and_abort_leads_back_to_the_old_namespace(lab, tmp_path, release, moment):
    with fleet(lab, tmp_path, 2, 2, rate=2) as services:
        _resume_one_and_abort_the_other(services, release, "rename_namespace.yml", moment)

        services.assert_migrated()
        resumed, aborted = services.services
        namespaces = [yaml.safe_load(node.config_path.read_text())["atlasdb"]["namespace"] for node in services.nodes]
        assert namespaces == [f"{resumed.name}_shop"] * 2 + [aborted.name] * 2


@pytest.mark.parametrize("release", [COMMITS["1.0.0"]], ids=["1.0.0"], indirect=True)
@pytest.mark.parametrize("login", ["the service's", "an administrator's"])
def test_resume_and_abort_finish_its_migration_in_a_database_that_audits_every_table(lab, tmp_path, release, login):
    with fleet(lab, tmp_path, 2, 1, rate=2) as services:
        services.set(timelock_waves=[2], timelock_quiet_seconds=1)
        if login == "an administrator's":
            services.set(atlasdb_kvs_overrides={"user": SUPERUSER, "password": lab.postgres.settings["password"]})
        for service in services.services:
            as_superuser(lab, service, *build_site_audit())
            with _installed(release):
                kill_at(services, str(release / "playbooks/migrate.yml"), "begin-invalidate", "--limit", service.name)

        for recovery, service in zip(("resume.yml", "abort.yml"), services.services, strict=True):
            audited = len(as_superuser(lab, service, "TABLE audit_log"))
            run = services.play(recovery, "--limit", service.name)
            assert run.ok, run.tail
            assert 0 < audited < len(as_superuser(lab, service, "TABLE audit_log"))

        services.await_more_timestamps()
        assert [services.store(service)[0] for service in services.services] == [INVALIDATED, ACTIVE]
        services.assert_clean()


@pytest.mark.long("cassandra")
@pytest.mark.parametrize("release", [COMMITS["1.0.0"]], ids=["1.0.0"], indirect=True)
@pytest.mark.parametrize(
    ("there", "back"),
    [(None, None), ("begin-invalidate", "begin-reverse_restore"), ("end-invalidate", "end-reverse_restore")],
)
def test_what_it_has_left_on_cassandra_finished_or_not_is_gone_on_with(lab, tmp_path, release, there, back):
    def play(playbook):
        run = services.play(playbook)
        assert run.ok, run.tail

    def leave(name, moment):
        playbook = str(release / "playbooks" / name)
        with _installed(release):
            if moment:
                kill_at(services, playbook, moment)
            else:
                play(playbook)
                assert services.report()[0]["by"]["collection"] == "1.0.0"

    cassandra_here.require()
    with fleet(lab, tmp_path, 1, stores=(CASSANDRA,), rate=2) as services:
        services.set(timelock_quiet_seconds=1)
        leave("migrate.yml", there)
        if there:
            play("resume.yml")
        else:
            play("reverse.yml")
            leave("migrate.yml", None)
        leave("reverse.yml", back)
        if back:
            play("resume.yml")
        services.assert_as_before()

        play("migrate.yml")
        services.assert_migrated()
