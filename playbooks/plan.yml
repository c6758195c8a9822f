# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Shows what would be done with each service, or why it is refused. Changes no node and no bound.
- name: (Plan) Inspect every node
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

# The play includes localhost, so that an inventory without services is refused and not skipped. A play on localhost
# alone would vanish under --limit.
- name: (Plan) Plan all services
  hosts: atlasdb_services:localhost
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  timeout: 0
  debugger: never
  vars: *vars
  tasks:
    - name: Plan
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: first_plan.yml
        rolespec_validate: false

    - name: Show the plan, and stop if it is refused
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: show_plan.yml
        rolespec_validate: false
