# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The outcome is added to the start's result, in the variable that atlasdb_start names. If the hook takes the node out
# of the play, the other nodes judge it.
- name: Run atlasdb_after_start_tasks
  vars:
    atlasdb_started: "{{ lookup('ansible.builtin.vars', atlasdb_start) }}"
  block:
    - name: Note that the hook has begun
      ansible.builtin.set_fact:
        "{{ atlasdb_start }}": "{{ atlasdb_started | combine({'after_start': 'they did not end'}) }}"

    # If Ansible drops the node, later waves must not run the same hook on every other service.
    - name: Note for the later waves that the hook has begun
      ansible.builtin.set_fact:
        "timelock_in_hook_{{ timelock_planned.number }}": true
      delegate_to: localhost
      delegate_facts: true
      when: timelock_is_coordinator | default(false)

    - name: Run the hook
      ansible.builtin.import_tasks: run_hook_and_handlers.yml
      vars:
        atlasdb_hook_file: "{{ ['.' | realpath, atlasdb_after_start_tasks | expanduser] | path_join }}"

    - name: Note that the hook is done
      ansible.builtin.set_fact:
        "{{ atlasdb_start }}": "{{ atlasdb_started | combine({'after_start': none}) }}"
  rescue:
    - name: Note that the hook has failed
      ansible.builtin.set_fact:
        "{{ atlasdb_start }}": "{{ atlasdb_started | combine({'after_start': atlasdb_message}) }}"
      vars:
        atlasdb_message: >-
          {{ 'what it says is hidden (no_log)' if ansible_failed_task.no_log | default(false)
             else ansible_failed_result | default(none) | atlasdb.timelock.failure_reason }}
  always:
    - name: Note for the later waves that the hook has ended
      ansible.builtin.set_fact:
        "timelock_in_hook_{{ timelock_planned.number }}": false
      delegate_to: localhost
      delegate_facts: true
      when: timelock_is_coordinator | default(false)
