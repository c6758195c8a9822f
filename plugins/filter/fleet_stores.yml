# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: fleet_stores
  author: the atlasdb.timelock authors (!UNKNOWN)
  version_added: 0.1.0
  short_description: The store of each service
  description:
    - Collects each service's connection settings for its store, for M(atlasdb.timelock.fleet_plan). They
      come from the nodes' registered C(atlasdb_look). The result contains passwords.
  positional: hostvars
  options:
    _input:
      description: The names of the nodes.
      type: list
      elements: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only.hostvars
EXAMPLES: |
  stores: "{{ groups['atlasdb_services'] | atlasdb.timelock.fleet_stores(hostvars) }}"
RETURN:
  _value:
    description: One dictionary for each service, with C(service) and C(kvs).
    type: list
    elements: dict
