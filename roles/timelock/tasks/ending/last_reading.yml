# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Reads the services as status.yml does. All that the verdict says of nodes, store and TimeLock comes from here.
- name: Wait for timelock_steady_seconds
  atlasdb.timelock.wait_steady:
    seconds: "{{ timelock_to_read.seconds }}"
  run_once: true
  when: timelock_to_read.seconds > 0

- name: Note the nodes that Ansible has dropped from the run  # noqa: var-naming[no-role-prefix] (the role atlasdb's)
  ansible.builtin.set_fact:
    atlasdb_look: {unreachable: true, msg: it was lost earlier in this run}
  loop: "{{ timelock_to_read.nodes | difference(ansible_play_hosts) }}"
  delegate_to: "{{ item }}"
  delegate_facts: true
  run_once: true

- name: Inspect the node
  ansible.builtin.include_tasks: look.yml
  when: inventory_hostname in timelock_to_read.nodes

- name: Check the hosts of stores that do not list their sessions
  ansible.builtin.import_tasks: plan/probe_all_store_hosts.yml

- name: Read stores and TimeLock
  ansible.builtin.include_tasks:
    file: plan/services.yml
    # The verdict says so if this fails.
    apply: {ignore_errors: true}
  vars:
    timelock_plan_host_looks: "{{ [timelock_host_looks] | atlasdb.timelock.host_looks(hostvars) }}"
    timelock_plan_known_clients: []
    timelock_plan_hosts: "{{ groups['atlasdb_services'] }}"
    timelock_plan_playing: "{{ timelock_first_plan.services.values() | map(attribute='nodes') | flatten }}"
    timelock_plan_kept:
    timelock_plan_takes_timestamps: "{{ 'timelock_fresh' | atlasdb.timelock.typed }}"
    timelock_plan_store_timeout: >-
      {{ 0 if timelock_to_read.is_urgent else 'timelock_store_timeout' | atlasdb.timelock.typed }}
    timelock_plan_own_run: "{{ timelock_run_id }}"
  run_once: true

- name: Save the reading for the verdict
  ansible.builtin.set_fact:
    timelock_last_reading: "{{ {'run_id': timelock_run_id, 'services': timelock_now.services | default({})} }}"
  delegate_to: localhost
  delegate_facts: true
  run_once: true
