# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
all:
  children:
    timelock_servers:
      hosts:
        tl-1: {timelock_port: "{{ lab.timelock_ports[0] }}"}
        tl-2: {timelock_port: "{{ lab.timelock_ports[1] }}"}
        tl-3: {timelock_port: "{{ lab.timelock_ports[2] }}"}
    atlasdb_services:
      vars:
        atlasdb_service_name: unnamed
      children:
        orders:
          hosts: {orders-1: null, orders-2: null}
          vars:
            atlasdb_service_name: orders
            atlasdb_service_manager: sls
            atlasdb_service_unit: "{{ home }}"
            atlasdb_runtime_config_path: false
        small:
          hosts:
            users-1: {atlasdb_service_name: users}
          vars:
            atlasdb_service_name: small
            atlasdb_version: 0.905.0
            atlasdb_service_manager: command
            atlasdb_start_command: "{{ home }}/bin/users start --java '>=17' --separator '|'"
            atlasdb_stop_command: "{{ home }}/bin/users stop"
            atlasdb_pid_file: "{{ home }}/var/run/users.pid"
            atlasdb_runtime_config_path: "{{ home }}/var/conf/runtime.yml"
