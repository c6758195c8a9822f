# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Hold and stop the node
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: stop.yml
    rolespec_validate: false
  vars:
    atlasdb_run: "{{ timelock_part.run }}"
    atlasdb_store: {}
  when: timelock_part.stops

- name: Note that the node has stopped
  ansible.builtin.set_fact:
    timelock_is_drained: false

- name: Start the node with the new list
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: start.yml
    rolespec_validate: false
  vars:
    atlasdb_timelock_block: "{{ timelock_client_block }}"
    atlasdb_is_switched: "{{ not timelock_part.stops }}"
    atlasdb_run: "{{ timelock_part.run }}"
  when: not timelock_rehearsal

- name: Test the hold
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: try_hold.yml
    rolespec_validate: false
  vars:
    atlasdb_run: "{{ timelock_part.run }}"
  when: timelock_rehearsal is truthy

- name: Restore the node
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: put_back.yml
    rolespec_validate: false
  vars:
    atlasdb_run: "{{ timelock_part.run }}"
  when: timelock_rehearsal is truthy
