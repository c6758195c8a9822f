# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Query the cluster
  atlasdb.timelock.timelock_info:
    servers: "{{ timelock_server_connection.servers }}"
    ca_path: "{{ timelock_server_connection.ca_path }}"
    client_cert: "{{ timelock_server_connection.client_cert }}"
    client_key: "{{ timelock_server_connection.client_key }}"
    validate_certs: "{{ timelock_server_connection.validate_certs }}"
    timeout: "{{ timelock_server_connection.timeout }}"
  delegate_to: localhost
  become: false
  register: timelock_server_seen
  failed_when: false

- name: Check that the other servers keep a quorum
  atlasdb.timelock.timelock_server_check:
    that: may_stop
    name: "{{ inventory_hostname }}"
    url: "{{ timelock_server_base_url }}"
    urls: "{{ timelock_server_base_urls }}"
    cluster: "{{ timelock_server_seen }}"

- name: Compare the server's files with the wanted ones
  ansible.builtin.include_tasks:
    file: configure.yml
    apply:
      check_mode: true
  vars:
    timelock_server_is_new: false

- name: Inspect the server again
  ansible.builtin.include_tasks: look.yml

- name: Check whether the server needs a restart
  atlasdb.timelock.timelock_server_check:
    that: outdated
    name: "{{ inventory_hostname }}"
    look: "{{ timelock_server_look }}"
    differs: "{{ timelock_server_differs }}"
    version: "{{ timelock_server_version }}"
  register: timelock_server_outdated

- name: Restart the server
  ansible.builtin.include_tasks: restart.yml
  when: timelock_server_outdated.reasons | length > 0
