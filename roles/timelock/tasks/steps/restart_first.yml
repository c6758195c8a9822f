# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart one node
  block:
    # Shows the step's title before the start is waited for. An include would too, but is loaded during the outage.
    - name: "{{ timelock_title }}"  # noqa: ignore-errors (an error of a run_once task would fail the whole wave)
      atlasdb.timelock.say:
        lines: []
      run_once: true
      ignore_errors: true

    - name: Switch and start the first node
      ansible.builtin.import_tasks: steps/start_node.yml
      vars: {timelock_permitting_step: timelock_read_back}
      when: timelock_starts_first

    # Waits until the namespace moves by more than our own calls.
    - name: Check that the node takes timestamps from TimeLock
      atlasdb.timelock.handover_step:
        step: restart_first
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_first_start
      when: timelock_is_coordinator

    - name: Try the next node if that one has failed
      ansible.builtin.include_tasks: steps/restart_next.yml
      run_once: "{{ timelock_is_only_service and not timelock_next_nodes }}"
      when: timelock_next_nodes is truthy
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
