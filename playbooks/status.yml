# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows the current state of every service. Changes nothing in the fleet.
- name: (Status) Inspect every node
  hosts: atlasdb_services
  gather_facts: false
  # These override ansible.cfg.
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  timeout: 0
  debugger: never
  vars: &vars
    ansible_pipelining: "{{ timelock_pipelining | default(true) }}"
    timelock_direction: migrate
  tasks:
    - name: Inspect
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: look.yml
        rolespec_validate: false
      vars:
        timelock_starts_nodes: false

- name: (Status) Show the state of every service
  hosts: atlasdb_services:localhost
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  timeout: 0
  debugger: never
  vars: *vars
  tasks:
    - name: Evaluate
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: first_plan.yml
        rolespec_validate: false
      vars:
        timelock_plan_takes_timestamps: "{{ 'timelock_fresh' | atlasdb.timelock.typed }}"
        timelock_starts_nodes: false
        timelock_plan_history: "{{ 'timelock_history_hours' | atlasdb.timelock.typed }}"

    - name: Show
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: status.yml
        rolespec_validate: false
