# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
timelock_server_version: ""
timelock_server_distribution: ""
timelock_server_checksum: ""
timelock_server_root: /opt/timelock
timelock_server_user: timelock
timelock_server_java_home: ""
timelock_server_jvm_options: []
timelock_server_address: "{{ ansible_host | default(inventory_hostname) }}"
timelock_server_admin_address: ""
timelock_server_admin_port: 8422
timelock_server_data_directory: "{{ timelock_server_root }}/var/data/paxos"
timelock_server_sqlite_directory: "{{ timelock_server_root }}/var/data/sqlitePaxos"
timelock_server_backup_directory: "{{ timelock_server_root }}/backups"
timelock_server_keystore: ""
timelock_server_keystore_password: ""
timelock_server_keystore_type: PKCS12
timelock_server_truststore: ""
timelock_server_truststore_type: PEM
timelock_server_lab_ca: false
timelock_server_lab_ca_directory: >-
  {{ 'timelock-lab-ca' | atlasdb.timelock.beside_inventory(
     inventory_dir | default(playbook_dir, true), ansible_inventory_sources, true) }}
timelock_server_manager: systemd
timelock_server_unit: timelock
timelock_server_open_files: 65536
timelock_server_start_timeout: 300
timelock_server_stop_timeout: 60
timelock_server_settings: {}
timelock_server_dangerous_topology: false
timelock_server_accept_old_version: ""
timelock_server_proof_namespace: timelock-servers
