# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Prepare
  block:
    - name: Look at the node again
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: look.yml
        rolespec_validate: false
      vars:
        atlasdb_timelock_block: "{{ timelock_client_block }}"
        atlasdb_reverse: "{{ timelock_reversing }}"
        atlasdb_rename_to: "{{ timelock_new_namespace }}"
        atlasdb_new_list: "{{ timelock_direction == 'new list' }}"
        atlasdb_tries_timelock: true

    - name: Look at the hosts of its store again
      ansible.builtin.include_tasks: plan/probe_store_hosts.yml
      vars: {timelock_store_wait: 0}
      run_once: "{{ timelock_is_alone and not (timelock_settings.view.kind == 'hosts') }}"
      when: timelock_settings.view.kind == 'hosts'

    - name: Plan the service again
      ansible.builtin.import_tasks: plan/services.yml
      when: timelock_is_coordinator
      vars:
        timelock_plan_looks: "{{ timelock_results.host_looks }}"
        timelock_plan_known_clients: "{{ timelock_settings.other_clients }}"
        timelock_plan_hosts: "{{ timelock_settings.nodes }}"
        timelock_plan_playing: "{{ timelock_settings.nodes }}"
        timelock_plan_patience: "{{ timelock_store_timeout }}"
        # TimeLock is asked for a fresh timestamp below, under the lock.
        timelock_plan_asks: false
        # The new plan must match the one that the engineer has read.
        timelock_plan_kept: >-
          {{ none if timelock_has_turned | default(false)
             else {'servers': timelock_first_plan.servers, 'services': {atlasdb_service_name: timelock_planned}} }}

    - name: Take the service's lock
      atlasdb.timelock.handover_step:
        step: lock
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_lock
      when: timelock_is_coordinator

    - name: Write down what is about to happen, before TimeLock hears of the namespace
      atlasdb.timelock.handover_step:
        step: prepare
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_intent
      when: timelock_is_coordinator

    # There is none if the coordinator has failed: the other nodes get here before its failure is noted.
    - name: Keep the node's part
      ansible.builtin.set_fact:
        timelock_part: "{{ timelock_of_coordinator.timelock_intent.parts[inventory_hostname] | default(none) }}"

    - name: Stage the new configuration
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: stage.yml
        rolespec_validate: false
      vars:
        atlasdb_timelock_block: "{{ timelock_client_block }}"
        atlasdb_reverse: "{{ timelock_reversing }}"
        atlasdb_rename_to: "{{ timelock_namespace if timelock_renaming else '' }}"
        atlasdb_new_list: "{{ timelock_direction == 'new list' }}"
        atlasdb_anew: "{{ timelock_part.anew }}"
        atlasdb_run: "{{ timelock_part.run }}"
      when: timelock_part is truthy and timelock_part.stops

    - name: Check that every node has the staged configuration
      atlasdb.timelock.handover_step:
        step: staged
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_staged
      when: timelock_is_coordinator
  rescue:
    - name: Note what went wrong
      ansible.builtin.import_tasks: failure/note.yml
