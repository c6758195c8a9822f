# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start the node
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: start.yml
    rolespec_validate: false
  vars:
    atlasdb_reverse: true
    atlasdb_is_switched: "{{ timelock_is_switched }}"
    atlasdb_timelock_block: "{{ timelock_client_block }}"
    atlasdb_run: "{{ timelock_run_of_service }}"
    atlasdb_handover: "{{ timelock_run_of_service }}"
