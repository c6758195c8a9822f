# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Begin to start all nodes, without waiting
  atlasdb.timelock.node_online:
    wait: false
    <<: &options
      state: timelock
      path: "{{ atlasdb_config_path }}"
      runtime_path: "{{ atlasdb_runtime_config_path or omit }}"
      service_name: "{{ atlasdb_service_name }}"
      service: "{{ atlasdb_service }}"
      log_path: "{{ atlasdb_log_path or omit }}"
      was_healthy: "{{ atlasdb_look.probe.health.ok | default(false) }}"
      after_fence: "{{ atlasdb_after_fence | default(false) }}"
      timelock_endpoints: >-
        {{ [] if atlasdb_reverse | default(false) else atlasdb_timelock_block.servers | atlasdb.timelock.endpoints }}
      # This applies to a node that already has its new files, from an earlier run or by hand.
      looked_at: "{{ atlasdb_files_looked_at if atlasdb_is_switched | default(false) else omit }}"
      handover: "{{ atlasdb_handover }}"
      epoch: "{{ atlasdb_run.epoch }}"
      run_id: "{{ atlasdb_run.run_id }}"
      operator: "{{ atlasdb_run.operator }}"
  run_once: "{{ not atlasdb_outnumbers_forks }}"
  when: atlasdb_outnumbers_forks
  ignore_unreachable: true
  failed_when: false

- name: Switch the configuration, start the node, and prove that it serves
  atlasdb.timelock.node_online: *options
  register: atlasdb_online
  ignore_unreachable: true
  ignore_errors: "{{ atlasdb_defers_failure }}"

- name: Run atlasdb_after_start_tasks
  ansible.builtin.include_tasks: after_start.yml
  vars:
    atlasdb_start: atlasdb_online
  when:
    - atlasdb_after_start_tasks | length > 0
    - atlasdb_online is not failed
    - atlasdb_online.proof is defined
