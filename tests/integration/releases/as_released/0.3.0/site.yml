# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Call the modules
  hosts: orders-1
  gather_facts: false
  tasks:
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
        await_standbys: true
      register: store

    - name: Try the login
      atlasdb.timelock.kvs_login_info:
        servers: ["{{ look.kvs.hosts[0] }}:{{ look.kvs.port }}"]
        database: orders
        username: orders
        password: "{{ look.kvs.password }}"
      register: login

    - name: Say what they found
      ansible.builtin.debug:
        msg: "{{ look.config.mode }}, {{ store.state }}, logins: {{ login.sessions | length }}"

- name: Migrate
  ansible.builtin.import_playbook: atlasdb.timelock.migrate
  vars:
    timelock_waves: [2]
