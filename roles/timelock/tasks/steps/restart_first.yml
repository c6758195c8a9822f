# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart one node
  block:
    # If the coordinator starts alone, it decides for all. Each other node would need processes to skip the start.
    - name: "{{ timelock_title }}"
      ansible.builtin.include_tasks: steps/start_node.yml
      vars: {timelock_permitting_step: timelock_read_back}
      run_once: "{{ timelock_is_only_service and timelock_first_nodes == [timelock_coordinator] }}"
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
