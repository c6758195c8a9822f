# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Repairs partial or complete manual migrations, and moves their services to TimeLock with the safeguards of
# migrate.yml. Services that need no repair are left alone. Run it again after any failure.
# With timelock_repair_action it does that repair instead, as after a restored backup.
# With timelock_release_lock it only releases the locks of that run.
# It also removes the finalizers that a run has left on the pods of a workload which was deleted since.
- name: Choose what to repair
  hosts: atlasdb_services
  gather_facts: false
  strategy: ansible.builtin.linear
  any_errors_fatal: false
  timeout: 0
  debugger: never
  tasks:
    - name: Note that this run only releases locks
      ansible.builtin.set_fact:
        timelock_dead_run: "{{ timelock_release_lock | string }}"
        timelock_order: ["all:!all"]
      delegate_to: localhost
      delegate_facts: true
      when: timelock_release_lock | default('') is truthy

    - name: Release the pods of a deleted workload
      ansible.builtin.include_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: release_pods.yml
        rolespec_validate: false
      when: atlasdb_service_manager | default('') == 'kubernetes'

- name: Plan
  ansible.builtin.import_playbook: plan.yml
  when: hostvars['localhost'].timelock_dead_run is not defined
  vars:
    timelock_repair: true
    timelock_has_first_play: "{{ timelock_release_lock | default('') is falsy }}"
    timelock_applied_plan: ""

- name: Repair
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
    timelock_repair: true
  tasks:
    - name: Repair
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        tasks_from: >-
          {{ 'no_plan' if hostvars['localhost'].timelock_plan is not defined
             else 'side_by_side' if hostvars['localhost'].timelock_at_once > 1
             else 'handover' if timelock_repair_action | default('') else 'procedures/migrate' }}.yml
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
      when: hostvars['localhost'].timelock_dead_run is not defined

    - name: Release the locks of a dead run
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        tasks_from: release_lock.yml
        rolespec_validate: false
      when:
        - hostvars['localhost'].timelock_dead_run is defined
        - inventory_hostname in groups['atlasdb_services']
