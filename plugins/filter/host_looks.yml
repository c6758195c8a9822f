# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: host_looks
  author: the atlasdb.timelock authors (!UNKNOWN)
  version_added: 0.1.0
  short_description: The connections that were seen on each host
  description:
    - Gathers what tasks with M(atlasdb.timelock.kvs_sockets_info) have registered, each with a loop over the names of
      hosts, for M(atlasdb.timelock.fleet_plan) and M(atlasdb.timelock.kvs_sessions_info).
    - A host that could not be looked at stays in the list, with the reason.
  positional: hostvars
  options:
    _input:
      description: What was registered.
      type: list
      elements: dict
      required: true
    hostvars:
      description: The variable C(hostvars).
      type: dict
      required: true
EXAMPLES: |
  host_looks: "{{ [sockets_of_cassandra] | atlasdb.timelock.host_looks(hostvars) }}"
RETURN:
  _value:
    description:
      - For each host its name as C(host), where the inventory says that it is as C(address), why it could not be looked
        at as C(failed), or null, and the result of the module.
    type: list
    elements: dict
