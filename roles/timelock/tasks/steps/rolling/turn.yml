# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart the next node
  vars:
    timelock_nodes_in_turn: "{{ timelock_context.plan.turns[timelock_turn] }}"
    # A coordinator that has failed gives no further turn.
    timelock_turn_is_granted: >-
      {{ (timelock_of_coordinator.timelock_granted_turn | default({})).turn | default(none) == timelock_turn }}
    atlasdb_handover: "{{ timelock_permit }}"
    timelock_permitting_step: timelock_granted_turn
  block:
    - name: Check that the other nodes serve
      ansible.builtin.import_tasks: steps/rolling/grant_turn.yml

    - name: Get the node ready for its stop
      ansible.builtin.include_tasks: steps/rolling/drain_node.yml
      when: timelock_turn_is_granted and inventory_hostname in timelock_nodes_in_turn

    # Draining a node may take minutes.
    - name: Check that the other nodes still serve
      ansible.builtin.include_tasks: steps/rolling/grant_turn.yml
      when: timelock_turn_is_granted and hostvars[timelock_nodes_in_turn[0]].timelock_had_a_hook | default(false)

    - name: Restart the node
      ansible.builtin.include_tasks: steps/rolling/restart_in_turn.yml
      when: timelock_turn_is_granted and inventory_hostname in timelock_nodes_in_turn
