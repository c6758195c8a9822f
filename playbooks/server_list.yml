# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Brings the inventory's list of TimeLock's servers to services that are on TimeLock already, one node at a time, and
# starts their nodes that are down. Run it again after any failure: a node that serves with the list is left alone.
- name: Plan
  ansible.builtin.import_playbook: plan.yml
  vars:
    timelock_direction: new list
    timelock_applied_plan: "{{ timelock_plan_file | default('') }}"

- name: Update the list of TimeLock servers
  hosts: "{{ (hostvars | default({})).get('localhost', {}).get('timelock_order', ['atlasdb_services']) }}"
  serial: "{{ hostvars['localhost'].timelock_sizes | default([1]) if hostvars is defined else [1] }}"
  gather_facts: false
  # These override ansible.cfg, so that no error abandons a service that is down, and no host runs ahead.
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  timeout: 0
  debugger: never
  vars: &vars
    ansible_pipelining: "{{ timelock_pipelining | default(true) }}"
    timelock_direction: new list
  tasks:
    - name: Update the list of TimeLock servers
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        tasks_from: >-
          {{ 'no_plan' if hostvars['localhost'].timelock_plan is not defined
             else 'side_by_side' if hostvars['localhost'].timelock_at_once > 1 else 'procedures/new_list' }}.yml
        rolespec_validate: false
      when: not ansible_check_mode

- name: Verdict
  hosts: atlasdb_services:localhost
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  timeout: 0
  debugger: never
  vars: *vars
  tasks:
    - name: Give the verdict
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: verdict.yml
        rolespec_validate: false
