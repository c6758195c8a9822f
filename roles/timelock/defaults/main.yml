# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
timelock_protocol: https
timelock_port: 8421
timelock_context_path: ""
timelock_server_urls: >-
  {{ groups['timelock_servers'] | default([])
     | atlasdb.timelock.server_urls(
       hostvars, timelock_protocol, 'timelock_port' | atlasdb.timelock.typed, timelock_context_path) }}
timelock_server_version: ""
timelock_client_ssl: {}
timelock_reach_unchecked: ""
timelock_ca_path: ""
timelock_client_cert: ""
timelock_client_key: ""
timelock_validate_certs: true
timelock_timeout: 30
timelock_via: ""
timelock_via_kubernetes: []
timelock_delegate: "{{ timelock_via or 'localhost' }}"
timelock_pipelining: true
timelock_migration: manual
timelock_client_log: ""
timelock_waves: [1]
timelock_side_by_side: 1
timelock_max_failed_services: 0
timelock_max_proof_age: 300
timelock_window_limit: 0
timelock_reverse_on_failure: true
timelock_reverse_opens_store: false
timelock_start_together: false
timelock_rehearse_rolling: false
timelock_rehearse_closes_store: true
timelock_steady_seconds: 30
timelock_store_timeout: 60
timelock_session_wait: 15
timelock_reverse_margin: 10000000
timelock_quiet_seconds: 15
timelock_idle_seconds: 70
timelock_rename_to: ""
timelock_lost: false
timelock_highest_issued: ""
timelock_ignore_sessions: []
timelock_kvs_known_clients: []
timelock_kvs_poolers: []
timelock_accept_unproven: ""
timelock_confirmed_down: []
timelock_accept_identity: ""
timelock_accept_start_risk: ""
timelock_accept_jump: ""
timelock_accept_old_namespace: ""
timelock_adopt_namespace: false
timelock_take_over_run: ""
timelock_release_lock: ""
timelock_repair_action: ""
timelock_cleanup_tasks: ""
timelock_skip_refused: false
timelock_plan_file: ""
timelock_status_file: ""
timelock_fresh: true
timelock_history_hours: 0
timelock_repair: false
timelock_report_dir: >-
  {{ 'timelock-reports' | atlasdb.timelock.beside_inventory(
     inventory_dir | default(playbook_dir, true), ansible_inventory_sources) }}
