# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Invalidate
  block:
    - name: Renew old proofs, or check the store's hosts
      ansible.builtin.include_tasks: >-
        {{ 'plan/probe_store_hosts' if timelock_proofs_are_fresh else 'steps/stop_again' }}.yml
      vars:
        timelock_store_wait: "{{ timelock_context.session_wait }}"
      when: timelock_needs_all_nodes

    - name: Invalidate the final bound in the store
      atlasdb.timelock.handover_step:
        step: invalidate
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_invalidated
      when: timelock_is_coordinator
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
