# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
ansible_connection: local
ansible_host: 127.0.0.1
ansible_python_interpreter: "{{ lab.python }}"
home: "{{ lab.homes[inventory_hostname] }}"
atlasdb_config_path: "{{ home }}/var/conf/install.yml"
atlasdb_service_ports: ["{{ lab.ports[inventory_hostname] }}"]
atlasdb_health_url: "http://127.0.0.1:{{ lab.ports[inventory_hostname] }}/health"
timelock_protocol: http
timelock_ca_path: false
timelock_client_ssl: {trustStorePath: "{{ lab.trust_store }}"}
timelock_waves: [2]
timelock_quiet_seconds: 1
# Variables of the user's own.
timelock_report: true
timelock_order: by team
atlasdb_owner: storage
