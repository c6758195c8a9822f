# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Plans from the looks at the nodes in timelock_plan_hosts: the whole fleet once, or one service again.
- name: Plan
  atlasdb.timelock.fleet_plan:
    nodes: "{{ timelock_plan_hosts | atlasdb.timelock.fleet_nodes(hostvars) }}"
    stores: "{{ timelock_plan_hosts | atlasdb.timelock.fleet_stores(hostvars) }}"
    playing: "{{ timelock_plan_playing }}"
    host_looks: "{{ timelock_plan_host_looks }}"
    known_clients: "{{ timelock_plan_known_clients }}"
    take_over: "{{ timelock_take_over_run or omit }}"
    own_run: "{{ timelock_plan_own_run | default(omit) }}"
    store_timeout: "{{ timelock_plan_store_timeout | default(0) }}"
    kept: "{{ omit if timelock_plan_kept is none else timelock_plan_kept }}"
    skip_refused: "{{ 'timelock_skip_refused' | atlasdb.timelock.typed }}"
    way_out: "{{ timelock_resume_or_abort if timelock_by_record else omit }}"
    choices: "{{ timelock_choices if timelock_by_record else omit }}"
    repair: "{{ false if timelock_is_rolling_back else 'timelock_repair' | atlasdb.timelock.typed }}"
    repair_action: "{{ timelock_asked_repair or omit }}"
    rehearsal: "{{ timelock_rehearsal or omit }}"
    closes_store: "{{ timelock_rehearsal == 'whole' and 'timelock_rehearse_closes_store' | atlasdb.timelock.typed }}"
    fresh_timestamps: "{{ timelock_plan_takes_timestamps | default(timelock_by_record or not timelock_rehearsal) }}"
    server_version: "{{ timelock_server_version | string or omit }}"
    direction: >-
      {{ 'migrate' if timelock_by_record else 'reverse' if timelock_reversing else timelock_request.direction }}
    rename_to: "{{ timelock_new_namespace or omit }}"
    automatic: "{{ timelock_is_rolling_back }}"
    history_hours: "{{ timelock_plan_history | default(0) }}"
    highest_issued: >-
      {{ timelock_highest_issued | string if timelock_is_lost and not timelock_is_rolling_back
         else (timelock_highest_issued | string or omit) if timelock_asked_repair else omit }}
    servers: "{{ timelock_connection.servers }}"
    ca_path: "{{ timelock_connection.ca_path }}"
    client_cert: "{{ timelock_connection.client_cert }}"
    client_key: "{{ timelock_connection.client_key }}"
    validate_certs: "{{ timelock_connection.validate_certs }}"
    timeout: "{{ timelock_connection.timeout }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  vars:
    timelock_by_record: "{{ timelock_resume_or_abort is truthy and not timelock_is_rolling_back }}"
  register: timelock_now
