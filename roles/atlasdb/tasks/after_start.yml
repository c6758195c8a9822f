# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The outcome is added to the start's result, in the variable that atlasdb_start names. If the hook takes the node out
# of the play, the other nodes judge it.
- name: Do what the service wants done after it has started
  vars:
    atlasdb_started: "{{ lookup('ansible.builtin.vars', atlasdb_start) }}"
  block:
    - name: Note that it has begun
      ansible.builtin.set_fact:
        "{{ atlasdb_start }}": "{{ atlasdb_started | combine({'after_start': 'they did not end'}) }}"

    # If Ansible drops the node, later waves must not run the same hook on every other service.
    - name: Let later waves know that it has begun
      ansible.builtin.set_fact:
        "timelock_in_hook_{{ timelock_planned.number }}": true
      delegate_to: localhost
      delegate_facts: true
      when: timelock_is_coordinator | default(false)

    - name: Do it
      ansible.builtin.import_tasks: run_hook_and_handlers.yml
      vars:
        atlasdb_hook_file: "{{ atlasdb_after_start_tasks }}"

    - name: Note that it is done
      ansible.builtin.set_fact:
        "{{ atlasdb_start }}": "{{ atlasdb_started | combine({'after_start': none}) }}"
  rescue:
    - name: Note that it has failed
      ansible.builtin.set_fact:
        "{{ atlasdb_start }}": "{{ atlasdb_started | combine({'after_start': atlasdb_message}) }}"
      vars:
        atlasdb_message: >-
          {{ 'what it says is hidden (no_log)' if ansible_failed_task.no_log | default(false)
             else ansible_failed_result.msg | default('no reason given', true) }}
  always:
    - name: Let later waves know that it has ended
      ansible.builtin.set_fact:
        "timelock_in_hook_{{ timelock_planned.number }}": false
      delegate_to: localhost
      delegate_facts: true
      when: timelock_is_coordinator | default(false)
