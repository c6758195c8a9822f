# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The rename to the old namespace that a rename takes by itself, if no node has come to serve with the new one.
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

- name: (4/8) Take the last timestamp of the old namespace
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: rename_read, timelock_step_file: steps/rename_read.yml}

- name: (5/8) Fast-forward TimeLock
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: fast_forward, timelock_step_file: steps/fast_forward.yml}

- name: (6/8) Verify the new namespace
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: rename_read_back, timelock_step_file: steps/rename_read_back.yml}

- name: (7/8) Configure and start one node
  ansible.builtin.import_tasks: steps/restart_first.yml
  vars: {timelock_step: restart_first}
  when: timelock_can_continue

- name: (8/8) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: rename_report, timelock_step_file: steps/report.yml, timelock_task: report}

- name: Leave the service held if the rollback has failed too
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_may_roll_back: false}
  when: timelock_needs_recovery
