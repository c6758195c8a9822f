# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A rehearsal: a migration up to its point of no return, after which the nodes start as before.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: rehearse}

- name: (1/6) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/6) Hold and stop the nodes
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: stop}
  when: timelock_can_continue

- name: (3/6) Read the final bound
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: read, timelock_step_file: steps/read.yml}

- name: (4/6) Try to start the held nodes
  ansible.builtin.include_tasks: steps/rehearsal/try_hold.yml
  vars: {timelock_step: try_hold}
  when: timelock_can_continue

- name: (5/6) Restore the nodes
  ansible.builtin.include_tasks: steps/rehearsal/start_as_before.yml
  vars: {timelock_step: start_as_before}
  when: timelock_can_continue

- name: (6/6) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: rehearsal_report, timelock_step_file: steps/report.yml, timelock_task: rehearsal_report}

- name: After a failure, restore the service or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: Check that the first wave stays up
  ansible.builtin.import_tasks: steps/gate_second_wave.yml
