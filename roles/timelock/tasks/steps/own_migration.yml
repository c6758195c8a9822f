# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Let the first node migrate itself
  block:
    - name: See whether the proofs are still young
      atlasdb.timelock.handover_step:
        step: gone
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_gone
      when: timelock_is_coordinator

    - name: Renew old proofs, or look at the hosts of the store
      ansible.builtin.include_tasks: "{{ 'plan/probe_store_hosts' if timelock_is_young else 'steps/stop_again' }}.yml"
      vars:
        timelock_is_young: "{{ timelock_of_coordinator.timelock_gone.young | default(true) }}"
        timelock_store_wait: "{{ timelock_known.session_wait }}"
      when: timelock_settings.view.kind == 'hosts' or not timelock_is_young

    - name: Write down that a client may invalidate the store from now on, where we could
      atlasdb.timelock.handover_step:
        step: let_migrate
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_read_back
      when: timelock_is_coordinator

    - name: See what its log tells of earlier starts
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
        - timelock_is_coordinator
        - timelock_client_log | length > 0
        # If the store is not active, the start that counts happened in an earlier run.
        - timelock_known.plan.store == 'active'

    - name: Restart one node
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: start.yml
        rolespec_validate: false
      vars:
        atlasdb_timelock_block: "{{ timelock_client_block }}"
        atlasdb_is_switched: "{{ not timelock_part.stops }}"
        atlasdb_run: "{{ timelock_part.run }}"
        # The client has not handed over yet, so the node gets the proofs that an invalidation would require.
        atlasdb_handover: "{{ timelock_read_back.first_handover }}"
      when: timelock_is_coordinator

    - name: Wait until it has invalidated the store, and takes timestamps from TimeLock
      atlasdb.timelock.handover_step:
        step: migrated
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_serving_first
      when: timelock_is_coordinator

    - name: Read what it says in its log
      ansible.builtin.command:
        argv: *look_at_log
      register: timelock_own_log
      # An unreadable log counts as empty, and the next task judges that.
      ignore_unreachable: true
      changed_when: false
      failed_when: timelock_own_log.rc > 1
      when:
        - timelock_is_coordinator
        - timelock_client_log | length > 0

    - name: Refuse to start the others unless it has migrated as we would have
      atlasdb.timelock.handover_check:
        that: migrated_itself
        plan: "{{ timelock_known.plan }}"
        store: "{{ timelock_serving_first.store }}"
        expected: "{{ timelock_bound.store }}"
        fresh_timestamp: "{{ timelock_serving_first.fresh_timestamp }}"
        log: "{{ timelock_own_log.stdout_lines | default([]) if timelock_client_log else omit }}"
        log_before: "{{ timelock_log_before.stdout_lines | default([]) }}"
      register: timelock_handed_over
      when: timelock_is_coordinator
  rescue:
    - name: Note what went wrong
      ansible.builtin.import_tasks: failure/note.yml
