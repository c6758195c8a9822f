# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Inspect the node
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: look.yml
    rolespec_validate: false
  vars:
    atlasdb_timelock_block: "{{ timelock_client_block }}"
    atlasdb_reverse: "{{ timelock_reversing }}"
    atlasdb_rename_to: "{{ timelock_new_namespace }}"
    atlasdb_new_list: "{{ (timelock_request.direction | atlasdb.timelock.get_procedure).keeps_namespace }}"
    atlasdb_tries_timelock: "{{ timelock_starts_nodes | default(true) }}"
  when:
    - atlasdb_service_name | default('') is string
    - atlasdb_service_name | default('') | length > 0
