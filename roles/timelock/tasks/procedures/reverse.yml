# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A rollback: from TimeLock to the embedded timestamps, with the counter.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: reverse}

- name: (1/7) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/7) Hold and stop the nodes
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: quiet_stop}
  when: timelock_can_continue

- name: Check that no other client uses the store or TimeLock
  ansible.builtin.include_tasks: steps/prove_idle.yml
  vars: {timelock_step: quiet_stop}
  when: timelock_can_continue

- name: Restore the service if a step has failed
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_steps_follow: true}
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

# From here on the service can only finish its rollback.
- name: (3/7) Configure for embedded timestamps
  ansible.builtin.include_tasks: rollback/configure.yml
  vars: {timelock_step: reverse_configure}
  when: timelock_can_continue

- name: (4/7) Reactivate the bound above TimeLock
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: reverse_restore, timelock_step_file: rollback/restore_bound.yml}

- name: (5/7) Start the nodes
  ansible.builtin.include_tasks: rollback/start.yml
  vars: {timelock_step: reverse_start_first}
  when: timelock_can_continue

- name: (6/7) Check that all nodes serve
  ansible.builtin.include_tasks: rollback/all_serve.yml
  vars: {timelock_step: reverse_start_others}
  when: timelock_can_continue

- name: (7/7) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: reverse_report, timelock_step_file: rollback/open_and_report.yml}

- name: After a failure, restore the service or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: Check that the first wave stays up
  ansible.builtin.import_tasks: steps/gate_second_wave.yml
