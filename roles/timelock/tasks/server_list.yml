# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A new list of servers. Users' playbooks may still call this entry point of 0.2.0, one node at a time and without a
# verdict. So each service's first node takes it through its steps in a play of its own.
- name: Run the service's steps
  ansible.builtin.import_tasks: side_by_side.yml
  when: inventory_hostname == timelock_planned.coordinator and timelock_planned.todo == 'new list'

- name: Stop here, before another service is touched
  ansible.builtin.fail:
    msg: "{{ timelock_played.voice.timelock_failure.msg }}"
  when: timelock_played.voice.timelock_failure is defined
