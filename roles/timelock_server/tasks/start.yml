# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# After several failed starts, systemd refuses more for minutes, even if the cause is fixed. A unit that systemd does
# not know yet has nothing to reset.
- name: Reset systemd's count of failed starts
  ansible.builtin.command:
    argv: [systemctl, reset-failed, "{{ timelock_server_unit }}.service"]
  changed_when: false
  failed_when: false
  when: timelock_server_manager == 'systemd'

- name: Start the unit
  ansible.builtin.systemd_service:
    name: "{{ timelock_server_unit }}"
    state: started
    enabled: true
    daemon_reload: true
  when: timelock_server_manager == 'systemd'

- name: Start by init.sh
  ansible.builtin.command:
    argv: "{{ timelock_server_init + ['start'] }}"
  environment: "{{ timelock_server_environment }}"
  changed_when: true
  when: timelock_server_manager == 'sls'

- name: Note when it was started
  ansible.builtin.set_fact:
    timelock_server_started: "{{ now(fmt='%s') | int }}"

# The wait is limited by elapsed time: without a quorum, each look takes its full timeout.
- name: Wait until the server answers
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
  until: >-
    timelock_server_seen.nodes | default([]) | selectattr('url', 'eq', timelock_server_base_url)
    | selectattr('reachable') | list | length > 0
    or timelock_server_is_overdue
  retries: "{{ ('timelock_server_start_timeout' | atlasdb.timelock.typed / 2) | int }}"
  delay: 2
  vars:
    timelock_server_wait_limit: "{{ 'timelock_server_start_timeout' | atlasdb.timelock.typed }}"
  failed_when: false

- name: Check that the server answers
  atlasdb.timelock.timelock_server_check:
    that: answers
    name: "{{ inventory_hostname }}"
    url: "{{ timelock_server_base_url }}"
    cluster: "{{ timelock_server_seen }}"
