# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Note that the node is being drained
  ansible.builtin.set_fact:
    timelock_is_drained: "{{ timelock_context.plan.up[inventory_hostname] is true }}"
    timelock_had_a_hook: "{{ atlasdb_before_stop_tasks | default('') | length > 0 }}"

- name: Run atlasdb_before_stop_tasks
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: before_stop.yml
    rolespec_validate: false
  when: timelock_part.stops
