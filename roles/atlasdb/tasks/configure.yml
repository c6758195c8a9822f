# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Switch the configuration, and prove that no old process runs
  atlasdb.timelock.node_online:
    state: timelock
    start: false
    path: "{{ atlasdb_config_path }}"
    runtime_path: "{{ atlasdb_runtime_config_path or omit }}"
    service_name: "{{ atlasdb_service_name }}"
    service: "{{ atlasdb_service }}"
    handover: "{{ atlasdb_handover }}"
    epoch: "{{ atlasdb_run.epoch }}"
    run_id: "{{ atlasdb_run.run_id }}"
    operator: "{{ atlasdb_run.operator }}"
  register: atlasdb_configured
  ignore_unreachable: true
  ignore_errors: "{{ atlasdb_defers_failure }}"
