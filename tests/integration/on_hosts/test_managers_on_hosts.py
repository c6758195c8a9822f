# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A container on a bridge and a program of supervisord go to TimeLock and back, by the playbooks over SSH."""

from __future__ import annotations

from support.fleets.host_fleet import host_fleet

MANAGERS = {"orders": "podman", "users": "supervisord"}


def test_a_container_on_a_bridge_and_a_program_of_supervisord_are_migrated_and_taken_back(tmp_path):
    with host_fleet(tmp_path, dict.fromkeys(MANAGERS, 1), managers=MANAGERS) as fleet:
        fleet.set(timelock_waves=[len(MANAGERS)], timelock_idle_seconds=1)
        run = fleet.migrate()
        assert "not checked: on orders-1" not in run.output, "its container was not looked into"
        fleet.assert_migrated()
        back = fleet.play("reverse.yml")
        assert back.ok, back.tail
        fleet.assert_as_before()
