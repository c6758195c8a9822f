# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Brings the inventory's list of TimeLock's servers to nodes that are on TimeLock already, one node at a time. Run it
# again after whatever went wrong: a node that has the list is left alone.
- name: Plan
  ansible.builtin.import_playbook: plan.yml
  vars:
    timelock_direction: new list

- name: Bring the list to one node after the other
  hosts: atlasdb_services
  serial: 1
  gather_facts: false
  # These override ansible.cfg, so that no further node is stopped after one fails to serve again.
  strategy: ansible.builtin.linear
  any_errors_fatal: true
  timeout: 0
  debugger: never
  tags: always
  vars:
    ansible_pipelining: "{{ timelock_pipelining | default(true) }}"
    timelock_direction: new list
  tasks:
    - name: Bring the list to the node
      ansible.builtin.include_role:
        name: atlasdb.timelock.timelock
        tasks_from: server_list.yml
      when: not ansible_check_mode
