# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What rename_namespace.yml refuses, and a run of it that is killed; test_server_list.py has its story."""

from __future__ import annotations

import pytest

from procedures.test_server_list import assert_renamed
from support.faults.kills import kill_at
from support.fleets.fleet import Fleet, fleet, lab

__all__ = ["lab"]


def _assert_refused(services: Fleet, code: str, name: str, *asked: str, playbook: str = "rename_namespace.yml") -> str:
    """Return the reason. Of the namespaces ``asked`` the run may take a timestamp."""
    run = services.refused("-e", f"timelock_rename_to={name}", playbook=playbook, asked=asked)
    reasons = [reason for reason in run.reasons if f"{code}: " in reason]
    assert reasons, run.tail
    return reasons[0]


@pytest.mark.long("faults")
@pytest.mark.refuses("rename-not-migrated", "rename-unclear", "inventory-changed", "rename-unfinished")
def test_a_rename_needs_a_migrated_service_a_name_and_every_node_and_nobody_migrates_before_its_end(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        (service,), (kept, dropped) = services.services, services.nodes
        new = f"{service.name}_shop"
        services.rest()
        _assert_refused(services, "rename-not-migrated", new)
        _assert_refused(services, "rename-unclear", "")
        services.load()
        services.migrate()
        services.set(timelock_accept_old_namespace="", timelock_accept_unproven="checked")
        services.rest()
        assert "timelock_accept_old_namespace" in _assert_refused(services, "proof-missing", new, service.name)
        services.load()
        dropped.stop()

        def drop(everything: dict) -> None:
            everything["vars"].update(timelock_quiet_seconds=1)
            del everything["children"]["atlasdb_services"]["children"][service.name]["hosts"][dropped.name]

        services.write(drop)
        services.rest()
        assert dropped.name in _assert_refused(services, "inventory-changed", new, service.name)

        services.load()
        options = ("-e", f"timelock_rename_to={new} timelock_confirmed_down={dropped.name}")
        kill_at(services, "rename_namespace.yml", "end-fast_forward", *options)
        _assert_refused(services, "rename-unfinished", "", service.name, new, playbook="migrate.yml")
        run = services.play("rename_namespace.yml", *options)
        assert run.ok and kept.health() is None, run.tail
        assert_renamed(services, [kept], new)
