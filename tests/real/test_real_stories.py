# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The main stories with the real TimeLock server and the real AtlasDB client, each under load."""

from __future__ import annotations

import logging

from real_fleet import real_fleet, service

from support.databases import fence_logins
from support.faults.kills import kill_at

TELL = logging.getLogger("story").info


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
        services.succeed("rename_namespace.yml", "-e", "timelock_rename_to=invoices")
        services.assert_migrated()
        assert ["bills", "invoices"] in [report.namespaces for report in lab.check()]
