# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A release itself leaves what its data lacks: a killed rollback, rename or repair, or anything on Cassandra."""

from __future__ import annotations

import contextlib
from collections.abc import Callable

import pytest
import yaml

from lab import playbooks
from lab.cassandra.snapshots import Snapshot
from lab.layout import POSTGRES
from lab.postgres import SUPERUSER
from support.databases.fence_logins import as_superuser
from support.databases.postgres_tools import call_postgres_tool
from support.databases.site_audit import build_site_audit
from support.faults.kills import kill_at
from support.faults.samples import each_with_one, some
from support.fleets.fleet import ACTIVE, CASSANDRA, INVALIDATED, Fleet, fleet, lab
from support.machine import cassandra_here

__all__ = ["lab"]

pytestmark = pytest.mark.long("kills")

COMMITS = {"0.5.0": "9eef5e99", "0.6.0": "7c7a0010", "1.0.0": "f806b3ad", "1.1.0": "ee6b7d4e"}
ONLY_1_1_0 = pytest.mark.parametrize("release", ["1.1.0"], indirect=True)


@pytest.fixture(scope="module")
def release(request, tmp_path_factory):
    commit = COMMITS[request.param]
    collection = playbooks.unpack_release(commit, tmp_path_factory.mktemp("release"))
    return collection or pytest.skip(f"This clone lacks the commit {commit}: run git fetch --unshallow.")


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


@pytest.mark.parametrize(
    ("moment", "release"),
    each_with_one(["begin-reverse_restore", "end-reverse_restore"], [*COMMITS]),
    indirect=["release"],
)
def test_resume_and_abort_finish_its_rollback_once_the_nodes_have_their_embedded_files(lab, tmp_path, release, moment):
    with fleet(lab, tmp_path, 2, 2, rate=2) as services:
        _resume_one_and_abort_the_other(services, release, "reverse.yml", moment)

        services.assert_as_before()


@pytest.mark.parametrize(
    ("moment", "release"),
    each_with_one(["begin-rename_read_back", "begin-restart_others"], [*reversed(COMMITS)]),
    indirect=["release"],
)
def test_resume_finishes_its_rename_and_abort_leads_back_to_the_old_namespace(lab, tmp_path, release, moment):
    with fleet(lab, tmp_path, 2, 2, rate=2) as services:
        _resume_one_and_abort_the_other(services, release, "rename_namespace.yml", moment)

        services.assert_migrated()
        resumed, aborted = services.services
        namespaces = [yaml.safe_load(node.config_path.read_text())["atlasdb"]["namespace"] for node in services.nodes]
        assert namespaces == [f"{resumed.name}_shop"] * 2 + [aborted.name] * 2


@pytest.mark.parametrize("release", ["1.0.0"], indirect=True)
@pytest.mark.parametrize("login", some(["the service's", "an administrator's"]))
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


KILLED_THERE_AND_BACK = [
    (None, None),
    ("begin-invalidate", "begin-reverse_restore"),
    ("end-invalidate", "end-reverse_restore"),
]


@pytest.mark.long("cassandra")
@pytest.mark.parametrize(
    ("release", "moments"), each_with_one(["1.0.0", "1.1.0"], KILLED_THERE_AND_BACK), indirect=["release"], ids=str
)
def test_what_it_has_left_on_cassandra_finished_or_not_is_gone_on_with(lab, tmp_path, release, moments):
    there, back = moments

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
                assert services.report()[0]["by"]["collection"] in COMMITS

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


STORES = [POSTGRES, pytest.param(CASSANDRA, marks=pytest.mark.long("cassandra"))]


@pytest.fixture
def store(request):
    if request.param == CASSANDRA:
        cassandra_here.require()
    return request.param


def _back_up_tables(services: Fleet, store: str) -> Callable[[], object]:
    """Return what restores the service's own tables, and leaves the record as it is."""
    (service,) = services.services
    if store == CASSANDRA:
        return Snapshot(services.lab.cassandra[CASSANDRA], service.name, ["_timestamp", "_punch"]).restore
    dump = call_postgres_tool(services.lab, service, "pg_dump", "--format=custom")
    return lambda: call_postgres_tool(services.lab, service, "pg_restore", "--clean", "--if-exists", dump=dump)


def _kill_its_repair(services: Fleet, release, store: str, playbook: str, moment: str, *options: str) -> None:
    """The release runs the playbook, which a restore undoes. Its repair with the ``options`` is killed."""
    (service,) = services.services
    services.set(timelock_quiet_seconds=1)
    restore = _back_up_tables(services, store)
    with _installed(release):
        run = services.play(str(release / "playbooks" / playbook))
        assert run.ok, run.tail
        services.await_more_timestamps()
        last_issued = service.nodes[0].fresh()
        service.stop()
        restore()
        state, bound = services.store(service)
        assert state == ACTIVE and bound < last_issued, "a start on this bound would have been harmless"
        safe_number = ("-e", f"timelock_highest_issued={last_issued + 5_000_000}")
        kill_at(services, str(release / "playbooks/repair.yml"), moment, *options, *safe_number)


@ONLY_1_1_0
@pytest.mark.parametrize("moment", some(["begin-raise_bound", "end-raise_bound"]))
@pytest.mark.parametrize("store", some(STORES), indirect=True)
def test_the_status_leads_to_the_end_of_its_killed_raise(lab, tmp_path, release, store, moment):
    with fleet(lab, tmp_path, 1, stores=(store,), rate=2) as services:
        _kill_its_repair(services, release, store, "rehearse.yml", moment, "-e", "timelock_repair_action=raise")

        services.follow_status()

        services.assert_as_before()


@ONLY_1_1_0
@pytest.mark.parametrize("moment", some(["end-repair", "begin-repair"]))
@pytest.mark.parametrize("store", some(STORES[::-1]), indirect=True)
def test_the_status_leads_to_the_end_of_its_killed_invalidation(lab, tmp_path, release, store, moment):
    with fleet(lab, tmp_path, 1, stores=(store,), rate=2) as services:
        _kill_its_repair(services, release, store, "migrate.yml", moment, "-e", "timelock_repair_action=invalidate")

        services.follow_status()

        services.assert_migrated()
