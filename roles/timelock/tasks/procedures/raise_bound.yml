# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The repair of a bound that is too low. It starts only the nodes that it has stopped.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: raise the bound}

- name: (1/5) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/5) Hold and stop the nodes
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: quiet_stop}
  when: timelock_can_continue

- name: (3/5) Raise the bound
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: raise_bound, timelock_step_file: steps/raise_bound.yml}

- name: (4/5) Restore the nodes
  ansible.builtin.include_tasks: steps/check_and_restore.yml
  vars: {timelock_step: go_back}
  when: timelock_can_continue

- name: (5/5) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: back_report, timelock_step_file: steps/report.yml, timelock_task: abort_report}

- name: After a failure, restore the service or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]
