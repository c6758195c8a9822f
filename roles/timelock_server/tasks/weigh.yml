# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse to run on a part of the cluster, or of the playbook
  ansible.builtin.fail:
    msg: "{{ timelock_server_hindrance }}"
  vars:
    timelock_server_group: "{{ groups['timelock_servers'] | default([]) }}"
    # The next task says why a server has failed in this playbook.
    timelock_server_dropped: >-
      {{ timelock_server_group | select('in', ansible_play_hosts_all) | reject('in', ansible_play_hosts)
         | map('extract', hostvars) | rejectattr('timelock_server_look', 'defined')
         | map(attribute='inventory_hostname') | list }}
    timelock_server_hindrance: >-
      {{ (timelock_server_dropped | atlasdb.timelock.failed_before).msg if timelock_server_dropped
         else timelock_server_group | select('in', ansible_play_hosts) | list
           | atlasdb.timelock.selection_refusal(hostvars, 'timelock_server_look') }}
  run_once: true
  when: timelock_server_hindrance is truthy

- name: Evaluate all servers together
  atlasdb.timelock.timelock_server_plan:
    nodes: >-
      {{ groups['timelock_servers'] | default([]) | map('extract', hostvars)
         | selectattr('timelock_server_looked', 'defined') | map(attribute='timelock_server_looked') | list }}
    group: "{{ groups['timelock_servers'] | default([]) }}"
    cluster: "{{ timelock_server_cluster }}"
    accept_old: "{{ timelock_server_accept_old_version }}"
    take_over: "{{ timelock_take_over_run | default('') or omit }}"
    distribution: "{{ timelock_server_distribution }}"
    checksum: "{{ timelock_server_checksum }}"
    folders:
      - "{{ timelock_server_root }}"
      - "{{ timelock_server_backup_directory }}"
      - "{{ timelock_server_data_directory }}"
      - "{{ timelock_server_sqlite_directory }}"
    names: ["{{ timelock_server_user }}", "{{ timelock_server_unit }}", "{{ timelock_server_version }}"]
  register: timelock_server_weighed
  run_once: true

- name: Keep the plan
  ansible.builtin.set_fact:
    timelock_server_planned: "{{ timelock_server_weighed }}"
    timelock_server_order: "{{ timelock_server_weighed.order }}"
    timelock_server_run: >-
      {{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}-{{
      '%06x' | format((16**6) | random) }}
  delegate_to: localhost
  delegate_facts: true
  run_once: true

- name: Show the plan
  atlasdb.timelock.say:
    lines: "{{ timelock_server_lines }}"
    verdict: "{{ timelock_server_lines if ansible_check_mode else [] }}"
  vars:
    timelock_server_lines: >-
      {{ timelock_server_weighed.lines
         + (['TLS uses a private certificate authority, for labs only, in ' ~ timelock_server_ca_folder]
            if timelock_server_is_lab else [])
         + (['The certificates of the servers are not verified: timelock_validate_certs is false']
            if timelock_server_tls and not timelock_server_connection.validate_certs else []) }}
  run_once: true
