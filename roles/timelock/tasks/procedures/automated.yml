# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A migration in which the client of the first node invalidates the store (timelock_migration: automated).
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: automated}

- name: (1/7) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/7) Hold and stop the nodes
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: stop}
  when: timelock_can_continue

- name: (3/7) Read the final bound
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: read, timelock_step_file: steps/read.yml}

- name: (4/7) Fast-forward TimeLock
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: fast_forward, timelock_step_file: steps/fast_forward.yml}

- name: Restore the service if a step has failed
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_steps_follow: true}
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: (5/7) Let one node migrate itself, the point of no return
  ansible.builtin.include_tasks: steps/own_migration.yml
  vars: {timelock_step: own_migration}
  when: timelock_can_continue

- name: (6/7) Configure and start the other nodes
  ansible.builtin.include_tasks: steps/restart_others.yml
  vars: {timelock_step: restart_others}
  when: timelock_can_continue

- name: (7/7) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: report, timelock_step_file: steps/report.yml, timelock_task: report}

- name: After a failure, restore the service, roll it back, or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_may_roll_back: true}
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: Check that the first wave stays up
  ansible.builtin.import_tasks: steps/gate_second_wave.yml
