# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Inspect the server
  atlasdb.timelock.timelock_server_info:
    root: "{{ timelock_server_root }}"
    data_directory: "{{ timelock_server_data_directory }}"
    sqlite_directory: "{{ timelock_server_sqlite_directory }}"
    files: "{{ timelock_server_files }}"
    address: "{{ timelock_server_host }}"
    port: "{{ timelock_server_port }}"
    admin_address: "{{ timelock_server_admin_address | trim('[]') or omit }}"
    java_home: "{{ timelock_server_java_home or omit }}"
    package: "{{ timelock_server_home }}"
    jvm_options: "{{ [timelock_server_jvm_options] | flatten | select('match', '-XX:[+-]') | list }}"
  register: timelock_server_look

- name: Note what was found
  ansible.builtin.set_fact:
    timelock_server_looked: >-
      {{ timelock_server_look | combine({'name': inventory_hostname, 'member': timelock_server_member,
                                         'root': timelock_server_root}) }}
