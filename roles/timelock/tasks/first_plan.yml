# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the hosts of stores that do not list their sessions
  ansible.builtin.import_tasks: plan/probe_all_store_hosts.yml

- name: Note the nodes that have failed in an earlier play  # noqa: var-naming[no-role-prefix] (the role atlasdb's)
  ansible.builtin.set_fact:
    atlasdb_look: "{{ [item] | atlasdb.timelock.failed_before }}"
  loop: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) }}"
  delegate_to: "{{ item }}"
  delegate_facts: true
  run_once: true

- name: Plan, or end the run
  block:
    - name: Check how the playbook was called, and plan
      ansible.builtin.include_tasks:
        file: "{{ 'no_plan' if timelock_call_refusal else 'plan/services' }}.yml"
        # Without a plan all hosts stop. Otherwise the others would fail later with a less useful message.
        apply: {any_errors_fatal: true}
      vars:
        timelock_call_refusal: >-
          {{ timelock_applied_plan | default(none) | atlasdb.timelock.call_refusal(hostvars['localhost'])
             or ansible_play_hosts | intersect(timelock_plan_hosts) | sort | atlasdb.timelock.selection_refusal(
                  hostvars, 'atlasdb_look', timelock_has_first_play | default(true)) }}
        timelock_plan_host_looks: "{{ [timelock_host_looks] | atlasdb.timelock.host_looks(hostvars) }}"
        timelock_plan_known_clients: []
        timelock_plan_hosts: "{{ groups['atlasdb_services'] | default([]) }}"
        timelock_plan_playing: "{{ ansible_play_hosts_all }}"
        timelock_plan_kept: >-
          {{ lookup('ansible.builtin.file', timelock_applied_plan | expanduser | realpath)
             if timelock_applied_plan | default('') else none }}
      run_once: "{{ timelock_acts_for_all }}"

  always:
    - name: Clean up if there is no plan
      ansible.builtin.import_tasks: ending/clean_up.yml
      vars:
        timelock_run_failed: true
      when: timelock_applied_plan is defined and (timelock_now is not defined or timelock_now is failed)

- name: Save the plan for the later plays
  ansible.builtin.set_fact:
    timelock_plan: "{{ timelock_now | combine({'run_id': timelock_run_name, 'expected': timelock_times}) }}"
    timelock_procedures: >-
      {{ timelock_now.services | atlasdb.timelock.service_ways('timelock_repair' | atlasdb.timelock.typed) }}
    timelock_order: "{{ timelock_batches.order }}"
    timelock_sizes: "{{ timelock_batches.sizes }}"
    timelock_at_once: "{{ timelock_batches.at_once }}"
    timelock_widest: "{{ timelock_batches.widest }}"
    timelock_report_folder: "{{ timelock_report_dir }}"
    timelock_has_applied: >-
      {{ timelock_applied_plan is defined or hostvars['localhost'].timelock_has_applied | default(false) }}
  delegate_to: localhost
  delegate_facts: true
  run_once: true
  when: timelock_now is defined and timelock_now is succeeded
  vars:
    timelock_batches: >-
      {{ timelock_now.services | atlasdb.timelock.service_waves(
         'timelock_waves' | atlasdb.timelock.typed,
         1 if timelock_now.in_waves is defined else 'timelock_side_by_side' | atlasdb.timelock.typed,
         ansible_forks) }}
    timelock_times: >-
      {{ timelock_now.services | atlasdb.timelock.expected_times(timelock_batches, timelock_report_dir, hostvars) }}
    timelock_run_name: >-
      {{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}-{{
      '%06x' | format((16**6) | random) }}
