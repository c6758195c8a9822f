# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: released_locks
  version_added: 0.3.0
  short_description: For the roles only. The result of releasing a dead run's locks
  positional: nodes
  options:
    _input:
      description: The results of M(atlasdb.timelock.handover_record), in a loop over the services' stores.
      type: list
      elements: dict
      required: true
    nodes:
      description: The result of P(atlasdb.timelock.fleet_nodes#filter).
      type: list
      elements: dict
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only
RETURN:
  _value:
    description: C(lines) has a line for each service, and C(all_are_free) says whether every lock is free now.
    type: dict
