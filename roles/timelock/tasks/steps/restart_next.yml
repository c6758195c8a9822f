# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# No node serves yet, and the coordinator has named the next to try.
# Included: a skipped import would overwrite the result of the node that has failed.
- name: Switch and start the next node
  ansible.builtin.include_tasks: steps/start_node.yml
  vars: {timelock_permitting_step: timelock_first_start}
  when: inventory_hostname in timelock_next_nodes

- name: Check that the node takes timestamps from TimeLock
  atlasdb.timelock.handover_step:
    step: restart_first
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_first_start
  when: timelock_is_coordinator

- name: Try the next node if that one has failed too
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/steps/restart_next.yml"
  when: timelock_next_nodes is truthy
