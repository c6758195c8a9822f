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
    - Collects the registered results of M(atlasdb.timelock.kvs_sockets_info) for M(atlasdb.timelock.fleet_plan) and
      M(atlasdb.timelock.kvs_sessions_info). Each result comes from a task that loops over host names.
    - A host that could not be checked stays in the list, with the reason.
  positional: hostvars
  options:
    _input:
      description: The registered results.
      type: list
      elements: dict
      required: true
  extends_documentation_fragment: atlasdb.timelock.roles_only.hostvars
EXAMPLES: |
  host_looks: "{{ [sockets_of_cassandra] | atlasdb.timelock.host_looks(hostvars) }}"
RETURN:
  _value:
    description:
      - The module's result for each host, with three more keys. C(host) is the host's name. C(address) is its address
        in the inventory. C(failed) says why it could not be inspected, or is null.
    type: list
    elements: dict
