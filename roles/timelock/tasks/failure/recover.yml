# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# What follows a failed step: decide; then restore the service, or roll it back, or leave it held. The rules are in
# module_utils/procedures/failure/decision.py. A failure in here ends the run for the node: nothing is left to try.
- name: Decide, and restore the service if that is still safe
  vars: {timelock_step: put_back}
  block:
    - name: Choose the recovery, and cancel a pending invalidation
      atlasdb.timelock.handover_step:
        step: decide
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_decision
      when: timelock_is_coordinator

    - name: Look for a client that has moved the bound
      ansible.builtin.include_tasks: failure/decide_again.yml
      when:
        - timelock_is_coordinator and timelock_settings.view.kind == 'hosts'
        - timelock_decision.bound_read is truthy

    - name: Restore the service
      ansible.builtin.include_tasks: failure/restore.yml
      when: timelock_of_coordinator.timelock_decision.way | default('') in ['back', 'untouched']

    # Nodes that were not restored stay held. The run then keeps the lock, for its rollback or for the next run.
    - name: Record the state of the service
      atlasdb.timelock.handover_step:
        step: record_recovery
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_recovery
      when: timelock_is_coordinator

# These are in no block, whose condition and variables the steps that they include would inherit.
- name: Begin a rollback if no node serves
  ansible.builtin.set_fact:
    # The verdict needs these two even if the first step of the rollback fails.
    timelock_first_attempt: >-
      {{ {'timelock_failure': timelock_failure, 'timelock_bound': timelock_bound}
         if timelock_is_coordinator else none }}
    timelock_steps: "{{ timelock_undoing.name | atlasdb.timelock.handover_steps }}"
    timelock_has_failed: false
  when: timelock_may_roll_back and timelock_needs_rollback

- name: Roll back, or undo the rename
  ansible.builtin.include_tasks: "{{ timelock_steps.files | first }}.yml"
  when: timelock_may_roll_back and timelock_needs_rollback

- name: Take the steps again if a check only has to be repeated
  ansible.builtin.include_tasks: failure/second_attempt.yml
  when: timelock_needs_second_attempt and not timelock_steps_follow
