# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service under systemd on a booted host, migrated over SSH by a login that becomes root with sudo."""

from __future__ import annotations

from lab.hosts import programs
from lab.timelock import certificates
from support.fleets.host_fleet import host_fleet


def test_a_service_that_does_not_start_on_timelock_is_rolled_back_and_the_next_run_migrates_it(tmp_path):
    with host_fleet(tmp_path, {"orders": 1}, rate=3) as fleet:
        (node,) = fleet.nodes
        embedded = node.config_path.read_bytes()
        # A start that systemd repeats is given up only after atlasdb_start_timeout.
        node.on.write(f"{programs.UNITS}/orders.service.d/once.conf", "[Service]\nRestart=no\n")
        node.on.run("systemctl", "daemon-reload")

        with fleet.paused("end-invalidate") as run:
            node.trust(certificates.make()["ca.pem"])
        end = fleet.report()[0]["services"]["orders"]["end"]
        assert not run.ok and (end["failure"]["code"], end["turned_back"]) == ("node-unhealthy", True), run.tail
        fleet.assert_as_before()
        assert node.config_path.read_bytes() == embedded

        node.trust(fleet.lab.timelock.ca_path.read_bytes())
        fleet.migrate()
        fleet.assert_migrated()
