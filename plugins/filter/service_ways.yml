# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: service_ways
  version_added: 0.3.0
  short_description: For the roles only. The procedure that each service takes
  positional: repair
  options:
    repair:
      description: Whether the run is one of C(repair.yml).
      type: bool
      required: true
  extends_documentation_fragment: [atlasdb.timelock.roles_only, atlasdb.timelock.roles_only.services]
RETURN:
  _value:
    description: For each service that moves, the input of P(atlasdb.timelock.handover_steps#filter).
    type: dict
