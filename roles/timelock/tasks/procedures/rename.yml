# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A rename: from one namespace of TimeLock to another, with the counter.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: rename}

- name: (1/8) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/8) Hold and stop the nodes
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: quiet_stop}
  when: timelock_can_continue

- name: Check that no other client uses the store or TimeLock
  ansible.builtin.include_tasks: steps/prove_idle.yml
  vars: {timelock_step: quiet_stop}
  when: timelock_can_continue

- name: (3/8) Take the last timestamp of the old namespace
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: rename_read, timelock_step_file: steps/rename_read.yml}

- name: (4/8) Fast-forward TimeLock
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: fast_forward, timelock_step_file: steps/fast_forward.yml}

- name: (5/8) Verify the new namespace
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: rename_read_back, timelock_step_file: steps/rename_read_back.yml}

- name: Restore the service if a step has failed
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_steps_follow: true}
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

# From here on only a rename leads on, or back.
- name: (6/8) Configure and start one node
  ansible.builtin.import_tasks: steps/restart_first.yml
  vars: {timelock_step: restart_first}
  when: timelock_can_continue

- name: (7/8) Configure and start the other nodes
  ansible.builtin.include_tasks: steps/restart_others.yml
  vars: {timelock_step: restart_others}
  when: timelock_can_continue

- name: (8/8) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: rename_report, timelock_step_file: steps/report.yml, timelock_task: report}

- name: After a failure, restore the service, roll it back, or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_may_roll_back: true}
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: Check that the first wave stays up
  ansible.builtin.import_tasks: steps/gate_second_wave.yml
