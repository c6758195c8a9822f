# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# All nodes start together: none serves before they elect a leader, and any of them may fail to start.
- name: Start the nodes
  block:
    - name: Start the node
      ansible.builtin.import_tasks: steps/start_node.yml
      vars:
        atlasdb_reverse: true
        atlasdb_after_fence: "{{ timelock_context.plan.fence is truthy }}"
        timelock_permitting_step: timelock_raised
      when: inventory_hostname in timelock_of_coordinator.timelock_raised.nodes

    - name: Wait until the nodes take embedded timestamps
      atlasdb.timelock.handover_step:
        step: reverse_start_first
      delegate_to: "{{ timelock_delegate }}"
      become: false
      when: timelock_is_coordinator
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
