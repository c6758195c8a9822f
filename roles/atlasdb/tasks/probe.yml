# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check whether the node serves
  atlasdb.timelock.node_info:
    path: "{{ atlasdb_config_path }}"
    runtime_path: "{{ atlasdb_runtime_config_path or omit }}"
    service_name: "{{ atlasdb_service_name }}"
    service: "{{ atlasdb_service }}"
    log_path: "{{ atlasdb_log_path or omit }}"
  register: atlasdb_probed
  ignore_unreachable: true
  ignore_errors: true
  no_log: true
