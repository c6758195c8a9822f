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
        service: {manager: sls, unit: "{{ home }}", atlasdb_version: 0.905.0}
      register: node
      no_log: true

    - name: Read the configuration
      atlasdb.timelock.client_config_info:
        path: "{{ atlasdb_config_path }}"
        service_name: orders
        service: {manager: sls, unit: "{{ home }}"}
      register: look
      no_log: true

    - name: Try the login with an outdated password
      atlasdb.timelock.kvs_login_info:
        servers: ["{{ look.kvs.hosts[0] }}:{{ look.kvs.port }}"]
        database: orders
        username: orders
        password: before-the-rotation
        application: site
      register: login

    - name: Try to open the store
      atlasdb.timelock.timestamp_restore:
        kvs: "{{ look.kvs }}"
        at_least: "0"
        idle_seconds: 10
        accept_unproven: nothing deploys a file for TimeLock while a node of orders serves
      check_mode: true
      register: store

    - name: Say what they found
      ansible.builtin.debug:
        msg: >-
          obstacles: {{ ([node.obstacle] | select | list + node.start_obstacles) | length }},
          wrong password: {{ login.wrong_password }}, unreached: {{ login.unreached | length }}, {{ store.state }}

- name: Migrate
  ansible.builtin.import_playbook: atlasdb.timelock.migrate
  vars:
    timelock_waves: [2]
