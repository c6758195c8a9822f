# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The repairs for which no node stops.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: repair}

- name: (1/3) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/3) Repair the namespace and the store
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: repair, timelock_step_file: steps/repair.yml}

- name: (3/3) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: repair_report, timelock_step_file: steps/report.yml, timelock_task: repair_report}

- name: After a failure, release the lock
  ansible.builtin.include_tasks: failure/recover.yml
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]
