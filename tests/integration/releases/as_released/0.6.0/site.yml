# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Call the modules
  hosts: orders-1
  gather_facts: false
  tasks:
    - name: Read the node
      atlasdb.timelock.node_info:
        path: "{{ atlasdb_config_path }}"
        service_name: orders
        service: {manager: sls, unit: "{{ home }}", health_url: "{{ atlasdb_health_url }}", health_timeout: 30}
      register: node
      no_log: true

    - name: Read the configuration
      atlasdb.timelock.client_config_info:
        path: "{{ atlasdb_config_path }}"
        service_name: orders
        service: {manager: sls, unit: "{{ home }}"}
      register: look
      no_log: true

    - name: Read the bound
      atlasdb.timelock.timestamp_info:
        kvs: "{{ look.kvs }}"
      register: store

    - name: Try to take the lock with each node's timestamp source
      atlasdb.timelock.handover_record:
        kvs: "{{ look.kvs }}"
        service: orders
        run_id: only-tried
        state: taken
        sides: {nodes: {orders-1: embedded, orders-2: embedded}}
        planned_sides: "{{ (store.record or {}).get('sides') or omit }}"
      check_mode: true
      register: lock

    - name: Say what they found
      ansible.builtin.debug:
        msg: >-
          runs: {{ node.process.running }}, guarded is known: {{ store.guarded is boolean }},
          hook faults: {{ look.hook_faults | length }}, on record: {{ lock.document.sides.nodes['orders-1'] }}

- name: Migrate
  ansible.builtin.import_playbook: atlasdb.timelock.migrate
  tags: [timelock]
  vars:
    timelock_waves: [2]
