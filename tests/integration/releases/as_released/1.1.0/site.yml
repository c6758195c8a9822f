# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Call the modules
  hosts: orders-1
  gather_facts: false
  vars:
    own: {manager: sls, unit: "{{ home }}"}
  tasks:
    - name: Read the node
      atlasdb.timelock.node_info: {path: "{{ atlasdb_config_path }}", service_name: orders, service: "{{ own }}"}
      register: node
      no_log: true

    - name: Read the configuration
      atlasdb.timelock.client_config_info:
        path: "{{ atlasdb_config_path }}"
        service_name: orders
        service: "{{ own }}"
      register: look
      no_log: true

    - name: Read the store
      atlasdb.timelock.timestamp_info: {kvs: "{{ look.kvs }}"}
      register: store

    - name: Read its sessions
      atlasdb.timelock.kvs_sessions_info: {kvs: "{{ look.kvs }}", confirmed_hosts: []}
      register: sessions

    - name: Say what they found
      ansible.builtin.debug:
        msg: >-
          answered: {{ node.answered }}, gaps: {{ sessions.gaps | length }}, fenced: {{ store.fenced }},
          in order: {{ store.taken.boot < sessions.taken.boot }}

- name: Migrate
  ansible.builtin.import_playbook: atlasdb.timelock.migrate
  vars:
    timelock_waves: [2]
