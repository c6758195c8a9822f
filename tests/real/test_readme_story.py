# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The README's story under load: booted hosts, SSH, systemd, three real TimeLock servers and real clients."""

from __future__ import annotations

import logging
import re
import time

from readme_fleet import SERVICE, readme_fleet

from lab.hosts.timelock import UNIT
from lab.real import ledger
from support.databases.postgres_tools import call_postgres_tool
from support.fleets.fleet import ACTIVE, wait_for

TELL = logging.getLogger("story").info

SERVER_PID_FILE = "opt/timelock/var/run/timelock-server.pid"


def test_the_readmes_service_is_migrated_while_the_leader_is_killed_and_is_restored_and_rolled_back(tmp_path):
    with readme_fleet(tmp_path) as services:
        (orders,) = services.services
        lab = services.lab
        embedded = ledger.judge(lab.layout.journal, SERVICE)

        TELL(f"three servers of TimeLock {lab.timelock.version} are installed over SSH")
        services.succeed("timelock_servers.yml")

        TELL(f"the plan for {', '.join(node.name for node in orders.nodes)}, and a rehearsal that closes the store")
        files = services.read_configurations()
        plan = services.succeed("plan.yml", "--diff")
        assert re.search(r"(?m)^\+.*https://timelock-3\.example\.com:8421", plan.output), plan.tail
        services.succeed("rehearse.yml")
        assert services.read_configurations() == files
        _assert_closed(services)
        services.assert_as_before()
        rehearsed = _assert_read_back(services, embedded)

        backed_up = time.monotonic_ns()
        backup = call_postgres_tool(lab, orders, "pg_dump", "--format=custom")

        TELL("the migration, in which TimeLock's leader is killed just before the fast-forward")
        with services.paused("begin-fast_forward") as run:
            leader = wait_for(lab.timelock.find_leader, "TimeLock has no leader")
            leader.run("kill", "-KILL", (leader.root / SERVER_PID_FILE).read_text().strip())
        assert run.ok and services.end_of(orders)["outcome"] == "migrated", run.tail
        TELL(run.verdict[0])
        services.assert_migrated()
        _assert_read_back(services, rehearsed)
        lab.timelock.wait_answering()
        assert leader.run("systemctl", "show", "--value", "--property=NRestarts", UNIT).stdout.strip() == "1"

        TELL("the backup from before the migration is restored, and the status is followed")
        orders.stop()
        call_postgres_tool(lab, orders, "pg_restore", "--clean", "--if-exists", "--single-transaction", dump=backup)
        ledger.excuse(lab.layout.journal, SERVICE, backed_up, time.monotonic_ns())
        restored = ledger.judge(lab.layout.journal, SERVICE)
        assert services.store(orders)[0] == ACTIVE
        repair, resume = services.follow_status()
        assert "timelock_repair_action=invalidate" in repair and "resume" in resume
        services.assert_migrated()
        repaired = _assert_read_back(services, restored)

        TELL("the rollback")
        services.succeed("reverse.yml")
        assert services.read_configurations() == files
        _assert_closed(services)
        services.await_more_timestamps()
        services.assert_as_before()
        _assert_read_back(services, repaired)


def _assert_closed(services):
    run, status = services.status_of(services.services[0])
    assert run.ok and re.search(r"orders +embedded .* closed \d+", run.output), run.tail
    assert status["up"] == f"{len(services.nodes)}/{len(services.nodes)}", run.tail


def _assert_read_back(services, earlier):
    """Since the `earlier` verdict, new processes have read all entries back and have added some. Return the new one."""
    verdict = ledger.judge(services.lab.layout.journal, SERVICE)
    assert verdict.faults == []
    assert verdict.audits > earlier.audits and verdict.writes > earlier.writes
    (report,) = services.lab.check()
    TELL(f"so far {report.requests:,} requests and {verdict.writes:,} acknowledged writes are checked")
    return verdict
