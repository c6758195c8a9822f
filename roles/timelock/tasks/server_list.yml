# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# One node gets the inventory's list of TimeLock's servers, if it has another list, or an earlier run has left it held.
- name: See whether it has another one
  atlasdb.timelock.handover_check:
    that: other_servers
    # A held node may have no server list.
    used: "{{ (atlasdb_look.config.timelock or {}).servers | default([]) }}"
    servers: "{{ timelock_urls }}"
  register: timelock_list
  when: timelock_planned.todo == 'new list'

- name: Bring the list to the node
  when:
    - timelock_list is not skipped
    - timelock_list.other_servers or atlasdb_look.config.mode == 'held'
  vars:
    timelock_step: server_list
    timelock_run_of_node:
      epoch: "{{ timelock_list_lock.epoch }}"
      run_id: "{{ timelock_run_id }}"
      operator: "{{ timelock_list_lock.holder.user }}@{{ timelock_list_lock.holder.host }}"
      playbook: "{{ timelock_playbook }}"
  block:
    - name: Ask for its namespace through every server of the new list
      atlasdb.timelock.timelock_info:
        namespace: "{{ atlasdb_look.config.namespace }}"
        fresh_timestamp: true
        servers: "{{ timelock_connection.servers }}"
        ca_path: "{{ timelock_connection.ca_path }}"
        client_cert: "{{ timelock_connection.client_cert }}"
        client_key: "{{ timelock_connection.client_key }}"
        validate_certs: "{{ timelock_connection.validate_certs }}"
        timeout: "{{ timelock_connection.timeout }}"
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_by_list

    - name: Refuse unless a server that the node uses names the leader that has given out that timestamp
      atlasdb.timelock.handover_check:
        that: one_cluster
        nodes: ["{{ inventory_hostname }}"]
        used: "{{ atlasdb_look.config.timelock.servers }}"
        later: "{{ timelock_by_list }}"

    - name: Take the service's lock
      atlasdb.timelock.handover_record:
        kvs: "{{ timelock_known.kvs }}"
        service: "{{ atlasdb_service_name }}"
        state: taken
        run_id: "{{ timelock_run_id }}"
        take_over: "{{ timelock_take_over_run or omit }}"
        obeyed_epoch: "{{ timelock_known.obeyed_epoch }}"
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_list_lock

    - name: Stage the configuration with the new list
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: stage.yml
      vars:
        atlasdb_new_list: true
        atlasdb_timelock_block: "{{ timelock_client_block }}"
        atlasdb_run: "{{ timelock_run_of_node }}"

    - name: Do what the service wants done before the node stops
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: before_stop.yml

    - name: Hold and stop the node
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: stop.yml
      vars:
        atlasdb_run: "{{ timelock_run_of_node }}"
        atlasdb_store: {}

    - name: Start the node with the new list
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: start.yml
      vars:
        atlasdb_timelock_block: "{{ timelock_client_block }}"
        atlasdb_run: "{{ timelock_run_of_node }}"
        # The node is on TimeLock already, so it only checks that this run is the one that starts it.
        atlasdb_handover: "{{ timelock_run_of_node }}"

    - name: Refuse to go on unless it serves with the new list
      atlasdb.timelock.handover_check:
        that: nodes
        nodes: ["{{ inventory_hostname }}"]
        results: ["{{ atlasdb_online }}"]
      register: timelock_list_brought
  rescue:
    - name: Put the node back, if it has not got the new list
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: put_back.yml
      vars:
        atlasdb_reverse: true
        # atlasdb_before_stop_tasks come right after the staging.
        atlasdb_has_left: "{{ atlasdb_staged is succeeded and timelock_planned.up[inventory_hostname] is true }}"
        atlasdb_run: "{{ timelock_run_of_node }}"
      when:
        - timelock_list_lock is defined
        - timelock_list_lock is succeeded

    - name: Stop here, before another node is touched
      ansible.builtin.fail:
        msg: >-
          {{ ansible_failed_result.msg | default('no reason given') }} No other node is touched. Mend that, then run
          server_list.yml again.
  always:
    - name: Write the list down, and give the lock back
      atlasdb.timelock.handover_record:
        kvs: "{{ timelock_known.kvs }}"
        service: "{{ atlasdb_service_name }}"
        state: released
        run_id: "{{ timelock_run_id }}"
        epoch: "{{ timelock_list_lock.epoch }}"
        changes: >-
          {{ {'servers': timelock_urls}
             if timelock_list_brought is defined and timelock_list_brought is succeeded else {} }}
      delegate_to: "{{ timelock_delegate }}"
      become: false
      when:
        - timelock_list_lock is defined
        - timelock_list_lock is succeeded
