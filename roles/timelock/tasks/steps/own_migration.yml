# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Let the first node migrate itself
  vars:
    # No log tells of an invalidation that a run has made.
    timelock_reads_log: >-
      {{ timelock_is_coordinator and timelock_starts_first and timelock_client_log | length > 0
         and (timelock_context.plan.store == 'active' or timelock_context.plan.own_begun) }}
  block:
    - name: Check that the proofs are recent
      atlasdb.timelock.handover_step:
        step: gone
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_gone
      when: timelock_is_coordinator

    - name: Renew old proofs, or check the store's hosts
      ansible.builtin.include_tasks: >-
        {{ 'plan/probe_store_hosts' if timelock_stops_are_fresh else 'steps/stop_again' }}.yml
      vars:
        timelock_stops_are_fresh: "{{ timelock_of_coordinator.timelock_gone.young | default(true) }}"
        timelock_store_wait: "{{ timelock_context.session_wait }}"
      when: timelock_settings.view.kind == 'hosts' or not timelock_stops_are_fresh

    - name: Record that the client may now invalidate the bound
      atlasdb.timelock.handover_step:
        step: let_migrate
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_read_back
      when: timelock_is_coordinator

    - name: Open the store if a rollback has closed it
      atlasdb.timelock.handover_step:
        step: open_for_client
      delegate_to: "{{ timelock_delegate }}"
      become: false
      when: timelock_is_coordinator

    - name: Read the node's log of earlier starts
      ansible.builtin.command:
        # Line numbers distinguish a repeated message from an old one.
        argv: &look_at_log
          - grep
          - -n
          - -F
          - -e
          - "[BACKUP]"
          - -e
          - Now fast forwarding the timestamp
          - -e
          - doesn't yet support automated migration
          - --
          - "{{ timelock_client_log }}"
      register: timelock_log_before
      ignore_unreachable: true
      changed_when: false
      # The log may not exist yet.
      failed_when: false
      when:
        - timelock_reads_log
        # If the store is not active, the start that counts happened in an earlier run.
        - timelock_context.plan.store == 'active'

    - name: Restart one node
      ansible.builtin.import_tasks: steps/start_node.yml
      vars: {timelock_permitting_step: timelock_read_back}
      when: timelock_starts_first
    - name: Wait until the node has invalidated the bound and uses TimeLock
      atlasdb.timelock.handover_step:
        step: migrated
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_first_start
      when: timelock_is_coordinator

    - name: Read the node's log
      ansible.builtin.command:
        argv: *look_at_log
      register: timelock_own_log
      # An unreadable log counts as empty, and the next task judges that.
      ignore_unreachable: true
      changed_when: false
      failed_when: timelock_own_log.rc > 1
      when:
        - timelock_reads_log
        - timelock_next_nodes is falsy

    - name: Verify the client's own migration
      atlasdb.timelock.handover_check:
        that: migrated_itself
        plan: "{{ timelock_context.plan }}"
        store: "{{ timelock_first_start.store }}"
        expected: "{{ timelock_bound.store }}"
        fresh_timestamp: "{{ timelock_first_start.fresh_timestamp }}"
        log: "{{ timelock_own_log.stdout_lines | default([]) if timelock_reads_log else omit }}"
        log_before: "{{ timelock_log_before.stdout_lines | default([]) }}"
      register: timelock_client_migration
      when: timelock_is_coordinator and timelock_next_nodes is falsy

    - name: Try the next node if that one has failed
      ansible.builtin.include_tasks: "steps/{{ timelock_step }}_failed.yml"
      run_once: "{{ timelock_is_only_service and not timelock_next_nodes }}"
      when: timelock_next_nodes is truthy
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
