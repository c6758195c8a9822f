# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
all:
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ lab.python }}"
    home: "{{ lab.homes[inventory_hostname] }}"
    atlasdb_config_path: "{{ home }}/var/conf/install.yml"
    atlasdb_start_timeout: 240
    timelock_server_urls: "{{ lab.timelock_ports | map('regex_replace', '^', 'http://127.0.0.1:') }}"
    timelock_client_ssl: {trustStorePath: "{{ lab.trust_store }}"}
    timelock_quiet_seconds: 1
    timelock_accept_jump: the estimate comes from the metrics
  children:
    atlasdb_services:
      children:
        orders:
          hosts: {orders-1: {}, orders-2: {}}
          vars:
            atlasdb_service_name: orders
            atlasdb_service_manager: sls
            atlasdb_service_unit: "{{ home }}"
        users:
          hosts: {users-1: {}}
          vars:
            atlasdb_service_name: users
            atlasdb_version: 0.905.0
            atlasdb_service_manager: command
            atlasdb_start_command: "{{ home }}/bin/users start"
            atlasdb_stop_command: "{{ home }}/bin/users stop"
            atlasdb_pid_file: "{{ home }}/var/run/users.pid"
            atlasdb_runtime_config_path: "{{ home }}/var/conf/runtime.yml"
