# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The rollback that a migration takes by itself, if no node has come to serve on TimeLock.
- name: (1/8) End the failed attempt
  ansible.builtin.include_tasks: rollback/end_first_attempt.yml
  vars: {timelock_step: give_up}
  when: timelock_can_continue and (not timelock_is_rolling_back)

- name: (2/8) Prepare the rollback
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare_back}
  when: timelock_can_continue

- name: (3/8) Hold and stop the nodes
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: quiet_stop}
  when: timelock_can_continue

- name: Check that no other client uses the store or TimeLock
  ansible.builtin.include_tasks: steps/prove_idle.yml
  vars: {timelock_step: quiet_stop}
  when: timelock_can_continue

- name: (4/8) Configure for embedded timestamps
  ansible.builtin.include_tasks: rollback/configure.yml
  vars: {timelock_step: reverse_configure}
  when: timelock_can_continue

- name: (5/8) Reactivate the bound above TimeLock
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: reverse_restore, timelock_step_file: rollback/restore_bound.yml}

- name: (6/8) Start the nodes
  ansible.builtin.include_tasks: rollback/start.yml
  vars: {timelock_step: reverse_start_first}
  when: timelock_can_continue

- name: (7/8) Check that all nodes serve
  ansible.builtin.include_tasks: rollback/all_serve.yml
  vars: {timelock_step: reverse_start_others}
  when: timelock_can_continue

- name: (8/8) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: reverse_report, timelock_step_file: rollback/open_and_report.yml}

- name: Leave the service held if the rollback has failed too
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_may_roll_back: false}
  when: timelock_needs_recovery
