# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
atlasdb_runtime_config_path: ""
atlasdb_config_root: ""
atlasdb_config_harmless_keys: []
atlasdb_config_template: ""
atlasdb_config_template_changes: []
atlasdb_validate_command: ""
atlasdb_runtime_config_root: ""
atlasdb_version: ""
atlasdb_kvs_overrides: {}
atlasdb_kvs_new_login: {}
atlasdb_service_is_new: false
atlasdb_service_manager: systemd
atlasdb_service_unit: "{{ atlasdb_service_name | default('') }}"
atlasdb_start_command: ""
atlasdb_stop_command: ""
atlasdb_pid_file: ""
atlasdb_manager_user: ""
atlasdb_manager_command: ""
atlasdb_kubernetes_context: ""
atlasdb_kubernetes_namespace: ""
atlasdb_kubernetes_container: ""
atlasdb_kubernetes_templates: {}
atlasdb_kubernetes_paused: []
atlasdb_kubernetes_watch_seconds: 5
atlasdb_service_ports: []
atlasdb_health_url: ""
atlasdb_health_login: {}
atlasdb_health_headers: {}
atlasdb_health_ca_path: ""
atlasdb_health_timeout: 5
atlasdb_log_path: ""
atlasdb_stop_timeout: 120
atlasdb_stop_kill: false
atlasdb_start_timeout: 300
atlasdb_restart_seconds: 0
atlasdb_library_paths: []
atlasdb_before_stop_tasks: ""
atlasdb_after_start_tasks: ""
