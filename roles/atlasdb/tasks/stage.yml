# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stage the new configuration beside the old one
  atlasdb.timelock.client_config:
    state: "{{ 'embedded' if atlasdb_reverse | default(false) else 'timelock' }}"
    stage: true
    looked: >-
      {{ atlasdb_look if (atlasdb_look | default({})).content is defined and atlasdb_has_changed is not defined
         else omit }}
    rename_to: "{{ atlasdb_rename_to | default('') or omit }}"
    new_list: "{{ atlasdb_new_list | default(false) }}"
    anew: "{{ atlasdb_anew | default(false) }}"
    path: "{{ atlasdb_config_path }}"
    runtime_path: "{{ atlasdb_runtime_config_path or omit }}"
    config_root: "{{ atlasdb_config_root or omit }}"
    runtime_config_root: "{{ atlasdb_runtime_config_root or omit }}"
    atlasdb_version: "{{ atlasdb_version | string or omit }}"
    kvs_overrides: "{{ atlasdb_kvs_overrides }}"
    harmless_keys: "{{ atlasdb_config_harmless_keys }}"
    service_name: "{{ atlasdb_service_name }}"
    service: "{{ atlasdb_service }}"
    timelock: "{{ atlasdb_timelock_block }}"
    validate: "{{ atlasdb_validate_command or omit }}"
    template: "{{ atlasdb_config_template or omit }}"
    template_changes: "{{ atlasdb_config_template_changes }}"
    new_login: "{{ atlasdb_kvs_new_login or omit }}"
    epoch: "{{ atlasdb_run.epoch }}"
    run_id: "{{ atlasdb_run.run_id }}"
    operator: "{{ atlasdb_run.operator }}"
  register: atlasdb_staged
  ignore_unreachable: true
  ignore_errors: "{{ atlasdb_defers_failure }}"
