# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a node that the coordinator has named: see module_utils/planning/starts.py. Its next task checks the result.
- name: Switch and start the node
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: start.yml
    rolespec_validate: false
  vars:
    atlasdb_timelock_block: "{{ timelock_client_block }}"
    atlasdb_is_switched: "{{ not timelock_part.stops }}"
    atlasdb_run: "{{ timelock_part.run }}"
    atlasdb_handover: "{{ timelock_permit }}"
    timelock_defers_failure: true
