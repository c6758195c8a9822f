# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Begin to stop all nodes, without waiting
  atlasdb.timelock.node_offline:
    wait: false
    <<: &options
      path: "{{ atlasdb_config_path }}"
      runtime_path: "{{ atlasdb_runtime_config_path or omit }}"
      service_name: "{{ atlasdb_service_name }}"
      service: "{{ atlasdb_service }}"
      kvs_ports: "{{ atlasdb_store.ports | default([]) }}"
      kvs_addresses: "{{ atlasdb_store.addresses | default([]) }}"
      planned: "{{ atlasdb_look.probe.process.pids | default([]) }}"
      atlasdb_version: "{{ atlasdb_look.probe.atlasdb_version | default(omit) }}"
      epoch: "{{ atlasdb_run.epoch }}"
      run_id: "{{ atlasdb_run.run_id }}"
      operator: "{{ atlasdb_run.operator }}"
      playbook: "{{ atlasdb_run.playbook | default(omit) }}"
  run_once: "{{ not atlasdb_outnumbers_forks }}"
  when: atlasdb_outnumbers_forks
  ignore_unreachable: true
  failed_when: false

- name: Hold and stop the node, and prove it offline
  atlasdb.timelock.node_offline: *options
  register: atlasdb_offline
  ignore_unreachable: true
  ignore_errors: "{{ atlasdb_defers_failure }}"
