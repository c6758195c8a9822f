# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lab whose TimeLock and nodes are the real ones."""

from __future__ import annotations

from lab.lab import Lab
from lab.layout import POSTGRES, ServiceSettings
from lab.real.node import RealNode
from lab.real.timelock import RealTimeLock


class RealLab(Lab):
    timelock_class = RealTimeLock
    node_class = RealNode

    def make_database(self, service: ServiceSettings) -> str:
        block = super().make_database(service)
        if service.store == POSTGRES:
            # The lab hashes a password with few iterations, which the JDBC driver refuses.
            with self.postgres.connect() as session:
                session.execute(f"ALTER ROLE {service.name} PASSWORD '{service.password}'")
        return block
