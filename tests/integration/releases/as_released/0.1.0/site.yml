# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Call the modules
  hosts: users-1
  gather_facts: false
  tasks:
    - name: Read a configuration, without a way to stop or start its service
      atlasdb.timelock.client_config_info:
        path: "{{ atlasdb_config_path }}"
        service_name: users
        atlasdb_version: 0.905.0
        service:
          manager: command
          unit: users
          start_command: /bin/true
          stop_command: /bin/true
          pid_file: /nowhere.pid
      register: look
      no_log: true

    - name: Read the bound
      atlasdb.timelock.timestamp_info:
        kvs:
          type: postgres
          hosts: "{{ look.kvs.hosts }}"
          port: "{{ look.kvs.port }}"
          database: users
          user: users
          password: "{{ look.kvs.password }}"
      register: store

    - name: List the sessions
      atlasdb.timelock.kvs_sessions_info:
        kvs: "{{ look.kvs }}"
        ignore_sessions: [{user: monitor, application: postgres_exporter}]
      register: running

    - name: Look at TimeLock
      atlasdb.timelock.timelock_info:
        servers: "{{ groups['timelock_servers'] | atlasdb.timelock.server_urls(hostvars, 'http', 8421, '') }}"
      register: timelock

    - name: Say what they found
      ansible.builtin.debug:
        msg: >-
          {{ look.config.mode }} {{ look.config.namespace }}, problems: {{ look.problems | length }},
          {{ store.state }}, sessions: {{ running.sessions | length > 0 }}, servers: {{ timelock.nodes | length }}

- name: Migrate
  ansible.builtin.import_playbook: atlasdb.timelock.migrate
  vars:
    atlasdb_before_stop_tasks: "{{ lab.tasks }}/leave.yml"
    atlasdb_after_start_tasks: "{{ lab.tasks }}/join.yml"
