# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify the invalidation
  block:
    - name: Check the store's hosts
      ansible.builtin.include_tasks: plan/probe_store_hosts.yml
      vars: {timelock_store_wait: "{{ timelock_context.session_wait }}"}
      when: timelock_needs_all_nodes

    - name: Check that the bound is invalidated, and TimeLock is above it
      atlasdb.timelock.handover_step:
        step: read_back
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_read_back
      when: timelock_is_coordinator
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
