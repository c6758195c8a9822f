# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check whether the node serves
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: probe.yml
    rolespec_validate: false

- name: Check that the other nodes serve before one stops
  atlasdb.timelock.handover_step:
    step: turn
    turn: "{{ timelock_turn }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_granted_turn
  when: timelock_is_coordinator
