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
    atlasdb_service_ports: ["{{ lab.ports[inventory_hostname] }}"]
    atlasdb_health_url: "http://127.0.0.1:{{ lab.ports[inventory_hostname] }}/health"
    atlasdb_health_timeout: 30
    atlasdb_kubernetes_templates: {}
    atlasdb_kubernetes_paused: [Shop/orders]
    timelock_server_urls: "{{ lab.timelock_ports | map('regex_replace', '^', 'http://127.0.0.1:') }}"
    timelock_client_ssl: {trustStorePath: "{{ lab.trust_store }}"}
    timelock_quiet_seconds: 1
    timelock_steady_seconds: 2
    timelock_confirmed_down: []
    timelock_reverse_opens_store: true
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
