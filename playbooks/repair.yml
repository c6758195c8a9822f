# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Repairs migrations that somebody did by hand, half or whole, and brings their services to TimeLock with the care of
# migrate.yml. Services of which there is nothing to repair are left alone. Run it again after whatever went wrong.
- name: Plan
  ansible.builtin.import_playbook: plan.yml
  vars:
    timelock_repair: true
    timelock_applied_plan: ""

- name: Hand over
  hosts: "{{ (hostvars | default({})).get('localhost', {}).get('timelock_order', ['atlasdb_services']) }}"
  serial: "{{ hostvars['localhost'].timelock_sizes | default([1]) if hostvars is defined else [1] }}"
  gather_facts: false
  # Whatever ansible.cfg says: a service that is down is neither left alone because of an error, nor run ahead of.
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  timeout: 0
  debugger: never
  tags: always
  vars: &vars
    ansible_pipelining: "{{ timelock_pipelining | default(true) }}"
    timelock_direction: migrate
    timelock_repair: true
  tasks:
    - name: Hand over
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        tasks_from: "{{ 'side_by_side' if hostvars['localhost'].timelock_at_once > 1 else 'handover' }}.yml"
        rolespec_validate: false
      when: not ansible_check_mode

- name: Verdict
  hosts: atlasdb_services:localhost
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  timeout: 0
  debugger: never
  tags: always
  vars: *vars
  tasks:
    - name: Give the verdict
      ansible.builtin.import_role:
        name: atlasdb.timelock.timelock
        tasks_from: verdict.yml
        rolespec_validate: false
