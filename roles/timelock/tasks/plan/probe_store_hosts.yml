# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# An unreachable store host must not drop the node that asks. The missing look is reported and taken into account.
- name: List the connections on the hosts of the store
  atlasdb.timelock.kvs_sockets_info:
    ports: >-
      {{ timelock_store_probe.pooler.ports[item] | default([])
         + timelock_store_probe.pooler.spare.ports[item] | default([]) or timelock_store_probe.ports }}
    servers: "{{ item in groups['postgres_poolers'] | default([]) }}"
    addresses: "{{ timelock_store_probe.addresses }}"
    known: "{{ timelock_store_probe.known }}"
    wait: "{{ timelock_store_wait }}"
  loop: "{{ timelock_store_probe.hosts }}"
  delegate_to: "{{ item }}"
  become: false
  register: timelock_host_looks
  ignore_unreachable: true
  ignore_errors: true
  # If one host fails, Ansible would print every socket of the others.
  no_log: true
