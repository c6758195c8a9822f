# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The abort of a run that has not passed its point of no return: what that run does itself if its stop fails.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: put back}

- name: (1/4) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/4) Hold and stop the nodes
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: quiet_stop}
  when: timelock_can_continue

- name: (3/4) Restore the nodes
  ansible.builtin.include_tasks: steps/check_and_restore.yml
  vars: {timelock_step: go_back}
  when: timelock_can_continue

- name: (4/4) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: back_report, timelock_step_file: steps/report.yml, timelock_task: abort_report}

- name: After a failure, restore the service or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: Check that the first wave stays up
  ansible.builtin.import_tasks: steps/gate_second_wave.yml
