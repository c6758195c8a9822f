# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Note when the check began
  ansible.builtin.set_fact:
    timelock_server_started: "{{ now(fmt='%s') | int }}"

- name: Query every server for the test namespace
  atlasdb.timelock.timelock_info:
    servers: "{{ timelock_server_connection.servers }}"
    ca_path: "{{ timelock_server_connection.ca_path }}"
    client_cert: "{{ timelock_server_connection.client_cert }}"
    client_key: "{{ timelock_server_connection.client_key }}"
    validate_certs: "{{ timelock_server_connection.validate_certs }}"
    timeout: "{{ timelock_server_connection.timeout }}"
    namespace: "{{ timelock_server_proof_namespace }}"
    fresh_timestamp: true
  delegate_to: localhost
  become: false
  run_once: true
  register: timelock_server_seen
  until: >-
    timelock_server_seen.leader is defined
    and timelock_server_seen.nodes | map(attribute='leader_seen') | unique | list == [timelock_server_seen.leader]
    or timelock_server_is_overdue
  retries: "{{ ('timelock_server_start_timeout' | atlasdb.timelock.typed / 2) | int }}"
  delay: 2
  vars:
    timelock_server_wait_limit: "{{ 'timelock_server_start_timeout' | atlasdb.timelock.typed }}"
  failed_when: false

- name: Check that the servers are one cluster, and timestamps have risen
  atlasdb.timelock.timelock_server_check:
    that: proved
    before: "{{ timelock_server_plan.highest }}"
    cluster: "{{ timelock_server_seen }}"
  register: timelock_server_proved
  run_once: true

- name: Show the state of the cluster
  atlasdb.timelock.say:
    lines: &verdict
      - >-
        {{ timelock_server_members | length }} servers answer, {{ timelock_server_seen.leader }} leads for all of them,
        fresh timestamp {{ timelock_server_proved.fresh }} of the namespace {{ timelock_server_proof_namespace }},
        {{ timelock_server_plan.highest }} before this run.
    verdict: *verdict
  run_once: true
