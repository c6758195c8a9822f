# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Begin to restore all nodes, without waiting
  atlasdb.timelock.node_online:
    wait: false
    <<: &options
      state: "{{ 'kept' if atlasdb_reverse | default(false) else 'embedded' }}"
      path: "{{ atlasdb_config_path }}"
      runtime_path: "{{ atlasdb_runtime_config_path or omit }}"
      service_name: "{{ atlasdb_service_name }}"
      service: "{{ atlasdb_service }}"
      log_path: "{{ atlasdb_log_path or omit }}"
      was_healthy: "{{ atlasdb_look.probe.health.ok | default(false) }}"
      after_fence: "{{ atlasdb_after_fence | default(false) }}"
      handover: "{{ atlasdb_handover | default(omit) }}"
      epoch: "{{ atlasdb_run.epoch }}"
      run_id: "{{ atlasdb_run.run_id }}"
      operator: "{{ atlasdb_run.operator }}"
  run_once: "{{ not atlasdb_outnumbers_forks }}"
  when: atlasdb_outnumbers_forks
  ignore_unreachable: true
  failed_when: false

- name: Restore the configuration, and start the node if it ran before
  atlasdb.timelock.node_online: *options
  register: atlasdb_put_back
  ignore_unreachable: true
  ignore_errors: true

# The hook also runs if before_stop ran but the node was not stopped: the node is up, but out of its load balancer.
- name: Run atlasdb_after_start_tasks
  ansible.builtin.include_tasks: after_start.yml
  vars:
    atlasdb_start: atlasdb_put_back
  when:
    - atlasdb_after_start_tasks | length > 0
    - atlasdb_put_back is not failed
    - atlasdb_put_back.proof is defined
    - atlasdb_put_back.proof is truthy or atlasdb_has_left | default(false)
