# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Begin to test all holds, without waiting
  atlasdb.timelock.node_offline:
    wait: false
    <<: &options
      state: tried
      path: "{{ atlasdb_config_path }}"
      runtime_path: "{{ atlasdb_runtime_config_path or omit }}"
      service_name: "{{ atlasdb_service_name }}"
      service: "{{ atlasdb_service }}"
      epoch: "{{ atlasdb_run.epoch }}"
      run_id: "{{ atlasdb_run.run_id }}"
      operator: "{{ atlasdb_run.operator }}"
  run_once: "{{ not atlasdb_outnumbers_forks }}"
  when: atlasdb_outnumbers_forks
  ignore_unreachable: true
  failed_when: false

- name: Start the held node, and check that it stays down
  atlasdb.timelock.node_offline: *options
  register: atlasdb_tried
  ignore_unreachable: true
