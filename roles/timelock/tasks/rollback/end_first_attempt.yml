# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Ends a migration or rename whose first start has failed, so that the rollback begins like a run of its own.
- name: End the failed attempt
  block:
    - name: Hold the node whose own migration has failed
      ansible.builtin.include_tasks: steps/stop_again.yml
      when: timelock_of_coordinator.timelock_decision.way == 'itself'

    - name: Invalidate the bound, since the client has not
      atlasdb.timelock.handover_step:
        step: invalidate_instead
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_invalidated_instead
      when: timelock_is_coordinator and timelock_decision.way == 'itself'

    - name: Release the lock of the failed attempt
      atlasdb.timelock.handover_step:
        step: unlock
      delegate_to: "{{ timelock_delegate }}"
      become: false
      when: timelock_is_coordinator
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml

# From here on the service goes as in procedures/reverse.yml or procedures/rename.yml.
- name: Keep the results of the first attempt for the verdict
  ansible.builtin.set_fact:
    timelock_first_attempt: "{{ hostvars[inventory_hostname] | atlasdb.timelock.registered_results }}"
    timelock_is_rolling_back: true
    timelock_settings: >-
      {{ timelock_settings
         | combine({'direction': timelock_undoing.direction, 'playbook': timelock_undoing.playbook}) }}
  # With -v every result would be printed again.
  no_log: true
  when: timelock_can_continue

# These are all that module_utils/procedures/results.py names. A result cannot carry its attempt instead: Ansible itself
# makes that of a node which is unreachable.
- name: Clear the results of the first attempt
  ansible.builtin.set_fact:
    "{{ item }}": {}
  loop: "{{ timelock_first_attempt | list if timelock_can_continue else [] }}"
