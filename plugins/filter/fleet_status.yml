# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: fleet_status
  version_added: 0.1.0
  short_description: For the roles only. The state of every service, and the next command
  description:
    - Turns a plan into a status.
  extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.plan]
RETURN:
  _value:
    description:
      - The status, as text in C(lines), and by service name in C(services).
      - C(alarming) lists the services that are in a state that must never occur. It also lists
        C(inventory-service-unnamed) if a node belongs to no service, and C(inventory-empty) if the fleet is refused for
        having no service.
    type: dict
