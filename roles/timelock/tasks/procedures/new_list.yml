# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A change of the list of TimeLock's servers (server_list.yml), by a rolling restart.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: new list}

- name: (1/3) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/3) Restart the nodes one at a time
  ansible.builtin.include_tasks: steps/rolling/node_by_node.yml
  vars: {timelock_step: node_by_node}
  when: timelock_can_continue

- name: (3/3) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: list_report, timelock_step_file: steps/report.yml, timelock_task: list_report}

- name: Restore the former list on a node that fails with the new one
  ansible.builtin.include_tasks: steps/rolling/restore_list.yml
  vars: {timelock_step: put_back}
  when:
    - timelock_needs_recovery
    - atlasdb_online is defined and atlasdb_online is failed and atlasdb_online.switched | default(false)
    - timelock_context.plan.up[inventory_hostname]

- name: After a failure, restore the service or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: Check that the first wave stays up
  ansible.builtin.import_tasks: steps/gate_second_wave.yml
