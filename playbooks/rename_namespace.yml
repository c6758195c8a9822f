# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# One service that is on TimeLock gets another namespace there, and its counter goes with it: --limit SERVICE
# -e timelock_rename_to=NAME. Run it again after whatever went wrong: it goes on from where the last run was.
- name: Plan
  ansible.builtin.import_playbook: plan.yml
  vars:
    timelock_direction: rename
    timelock_applied_plan: "{{ timelock_plan_file | default('') }}"

- name: Rename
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
    timelock_direction: rename
  tasks:
    - name: Rename
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        # The steps are in the role's procedures/rename.yml.
        tasks_from: >-
          {{ 'no_plan' if hostvars['localhost'].timelock_plan is not defined
             else 'side_by_side' if hostvars['localhost'].timelock_at_once > 1 else 'handover' }}.yml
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
