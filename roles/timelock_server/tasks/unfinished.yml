# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Inspect the servers after the failed bootstrap
  atlasdb.timelock.timelock_server_info:
    root: "{{ hostvars[item].timelock_server_looked.root }}"
    data_directory: "{{ hostvars[item].timelock_server_looked.paxos_directory }}"
    sqlite_directory: "{{ hostvars[item].timelock_server_looked.sqlite_directory }}"
    address: "{{ hostvars[item].timelock_server_looked.member.rpartition(':')[0] | trim('[]') }}"
    port: "{{ hostvars[item].timelock_server_looked.member.rpartition(':')[2] }}"
    java_home: "{{ hostvars[item].timelock_server_looked.java.home }}"
  loop: "{{ groups['timelock_servers'] }}"
  delegate_to: "{{ item }}"
  run_once: true
  ignore_unreachable: true
  failed_when: false
  register: timelock_server_left

- name: Show the state of the bootstrap
  atlasdb.timelock.timelock_server_check:
    that: bootstrapped
    looks: "{{ dict(groups['timelock_servers'] | zip(timelock_server_left.results)) }}"
  run_once: true
