# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# If the node does not answer, the next task says so.
- name: Gather facts for hooks and templates
  atlasdb.timelock.node_facts:
  register: atlasdb_facts_gathered
  ignore_unreachable: true
  ignore_errors: true

- name: Inspect the node and its configuration
  atlasdb.timelock.client_config_info:
    path: "{{ atlasdb_config_path }}"
    runtime_path: "{{ atlasdb_runtime_config_path or omit }}"
    config_root: "{{ atlasdb_config_root or omit }}"
    runtime_config_root: "{{ atlasdb_runtime_config_root or omit }}"
    atlasdb_version: "{{ atlasdb_version | string or omit }}"
    kvs_overrides: "{{ atlasdb_kvs_overrides }}"
    harmless_keys: "{{ atlasdb_config_harmless_keys }}"
    library_paths: "{{ atlasdb_library_paths }}"
    log_path: "{{ atlasdb_log_path or omit }}"
    service_name: "{{ atlasdb_service_name }}"
    service: "{{ atlasdb_service }}"
    timelock: "{{ atlasdb_timelock_block }}"
    reverse: "{{ atlasdb_reverse | default(false) }}"
    rename_to: "{{ atlasdb_rename_to | default('') or omit }}"
    new_list: "{{ atlasdb_new_list | default(false) }}"
    ask_leader: "{{ timelock_rehearsal | default('') == 'rolling' }}"
    reach: "{{ atlasdb_tries_timelock | default(false) }}"
    reach_unchecked: "{{ timelock_reach_unchecked | default('') or omit }}"
    template: "{{ atlasdb_config_template or omit }}"
    template_changes: "{{ atlasdb_config_template_changes }}"
    # The first look of a run renders the template, and the later ones keep that text.
    looked: >-
      {{ {'content': {'rendering': atlasdb_look.content.rendering}}
         if atlasdb_look.content.rendering is defined
            and (timelock_step is defined or not timelock_starts_nodes | default(true))
         else omit }}
    new_login: "{{ atlasdb_kvs_new_login or omit }}"
  register: atlasdb_look
  ignore_unreachable: true
  ignore_errors: true
  no_log: true
