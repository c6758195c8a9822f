# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Takes the inventory's services through a migration up to its point of no return, and restores them. Nothing is
# invalidated, or fast-forwarded. With -e timelock_rehearse_rolling=true one node is down at a time.
- name: Plan
  ansible.builtin.import_playbook: plan.yml
  vars:
    timelock_rehearsing: true
    timelock_applied_plan: "{{ timelock_plan_file | default('') }}"

- name: Rehearse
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
    timelock_direction: migrate
    timelock_rehearsing: true
  tasks:
    - name: Rehearse
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        # The steps are in the role's procedures/rehearse.yml, or in rolling.yml for one node at a time.
        tasks_from: "{{ timelock_entry_point }}.yml"
        rolespec_validate: false
      # Ansible merges includes that differ only in tasks_from, and would give all services of a wave one of the files.
      loop:
        - >-
          {{ 'no_plan' if hostvars['localhost'].timelock_plan is not defined
             else 'side_by_side' if hostvars['localhost'].timelock_at_once > 1
             else (hostvars['localhost'].timelock_procedures[atlasdb_service_name]
                   | atlasdb.timelock.handover_steps).files | first }}
      loop_control: {loop_var: timelock_entry_point}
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
