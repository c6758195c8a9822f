# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Prepare
  block:
    - name: Inspect the node again
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: look.yml
        rolespec_validate: false
      vars:
        atlasdb_timelock_block: "{{ timelock_client_block }}"
        atlasdb_reverse: "{{ timelock_reversing }}"
        atlasdb_rename_to: "{{ timelock_new_namespace }}"
        atlasdb_new_list: "{{ (timelock_request.direction | atlasdb.timelock.get_procedure).keeps_namespace }}"
        atlasdb_tries_timelock: "{{ timelock_planned_procedure != 'put back' }}"

    # Side by side, the run may be connected for another service just now, and a socket does not show whose it is.
    - name: Check the store's hosts again
      ansible.builtin.include_tasks: plan/probe_store_hosts.yml
      vars:
        timelock_store_wait: >-
          {{ timelock_settings.session_wait if hostvars['localhost'].timelock_at_once > 1 else 0 }}
        timelock_serving_addresses: "{{ timelock_planned.addresses }}"
      run_once: "{{ timelock_is_only_service and not (timelock_settings.view.kind == 'hosts') }}"
      when: timelock_settings.view.kind == 'hosts'

    - name: Plan the service again, take its lock, and record the procedure
      ansible.builtin.include_tasks: steps/take_lock.yml
      run_once: "{{ timelock_is_only_service }}"
      when: timelock_is_coordinator

    # There is none if the coordinator has failed: the other nodes get here before its failure is noted.
    - name: Save the node's part of the plan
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
        atlasdb_new_list: "{{ timelock_part.new_list }}"
        atlasdb_anew: "{{ timelock_part.anew }}"
        atlasdb_run: "{{ timelock_part.run }}"
        timelock_defers_failure: "{{ timelock_part.is_accounted_for | default(false) }}"
      when: timelock_part is truthy and timelock_part.stages

    - name: Check that every node has the staged configuration
      atlasdb.timelock.handover_step:
        step: staged
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_all_staged
      when: timelock_is_coordinator
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
