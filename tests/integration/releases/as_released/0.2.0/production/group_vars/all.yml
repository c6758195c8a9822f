# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
ansible_connection: local
ansible_python_interpreter: "{{ lab.python }}"
home: "{{ lab.homes[inventory_hostname] }}"
atlasdb_service_name: "{{ inventory_hostname.partition('-')[0] }}"
atlasdb_config_path: "{{ home }}/var/conf/install.yml"
atlasdb_service_ports: "{{ lab.ports[inventory_hostname] }}"
atlasdb_config_harmless_keys: [keyValueService.connection.connectionParameters.application_name]
atlasdb_restart_seconds: 2
atlasdb_helth_url: /health
timelock_protocol: http
timelock_server_urls: "{{ lab.timelock_ports | map('regex_replace', '^', '127.0.0.1:') | join('/, ') }}"
timelock_client_ssl: {trustStorePath: "{{ lab.trust_store }}"}
timelock_ignore_sessions: {user: monitor, application: postgres_exporter}
timelock_quiet_seconds: 1
timelock_idle_seconds: 1
