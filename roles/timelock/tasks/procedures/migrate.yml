# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A migration, in the order of AtlasDB's document. A service that fails a step skips the rest.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_procedure: migrate}

- name: (1/9) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_can_continue

- name: (2/9) Hold and stop the nodes
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: stop}
  when: timelock_can_continue

- name: (3/9) Read the final bound
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: read, timelock_step_file: steps/read.yml}

- name: (4/9) Fast-forward TimeLock
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: fast_forward, timelock_step_file: steps/fast_forward.yml}

# Up to here the nodes can be restored as they were.
- name: (5/9) Invalidate the bound, the point of no return
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: invalidate, timelock_step_file: steps/invalidate.yml}

# It does not wait for the other services of its wave to start.
- name: Restore the service if a step has failed
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_steps_follow: true}
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: (6/9) Verify the invalidation
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: read_back, timelock_step_file: steps/read_back.yml}

- name: (7/9) Configure and start one node
  ansible.builtin.import_tasks: steps/restart_first.yml
  vars: {timelock_step: restart_first}
  when: timelock_can_continue

- name: (8/9) Configure and start the other nodes
  ansible.builtin.include_tasks: steps/restart_others.yml
  vars: {timelock_step: restart_others}
  when: timelock_can_continue

- name: (9/9) Report
  ansible.builtin.import_tasks: steps/by_coordinator.yml
  vars: {timelock_step: report, timelock_step_file: steps/report.yml, timelock_task: report}

- name: After a failure, restore the service, roll it back, or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  vars: {timelock_may_roll_back: true}
  run_once: "{{ timelock_is_only_service and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_needs_recovery]

- name: Check that the first wave stays up
  ansible.builtin.import_tasks: steps/gate_second_wave.yml
