# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the hosts of every store
  ansible.builtin.import_tasks: plan/probe_store_hosts.yml
  vars:
    timelock_store_probe:
      hosts: "{{ (groups['cassandra_nodes'] | default([]) + groups['postgres_poolers'] | default([])) | unique }}"
      ports: []
      addresses: []
      known: []
    timelock_store_wait: 0
  run_once: true
