# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: fleet_nodes
  author: the atlasdb.timelock authors (!UNKNOWN)
  version_added: 0.1.0
  short_description: The inventory settings and inspection result of each node
  description:
    - Collects the data that M(atlasdb.timelock.fleet_plan) needs about each node, including its registered
      C(atlasdb_look). The stores and their passwords are left out.
  positional: hostvars
  options:
    _input:
      description: The names of the nodes.
      type: list
      elements: str
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only.hostvars
EXAMPLES: |
  nodes: "{{ groups['atlasdb_services'] | atlasdb.timelock.fleet_nodes(hostvars) }}"
RETURN:
  _value:
    description: One dictionary for each node, in the order given.
    type: list
    elements: dict
