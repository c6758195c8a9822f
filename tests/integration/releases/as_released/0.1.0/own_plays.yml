# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Go back, by the entry points of the role
  hosts: atlasdb_services
  gather_facts: false
  vars:
    timelock_direction: reverse
    timelock_applied_plan: ""
  tasks:
    - name: Plan
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        tasks_from: "{{ entry_point }}"
      loop: [look, first_plan, show_plan]
      loop_control: {loop_var: entry_point}

    - name: Go back
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        tasks_from: reverse
      vars:
        atlasdb_before_stop_tasks: "{{ lab.tasks }}/leave.yml"
        atlasdb_after_start_tasks: "{{ lab.tasks }}/join.yml"

    - name: Give the verdict
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: verdict
