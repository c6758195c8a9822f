# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restore the nodes
  block:
    - name: Check the store's hosts
      ansible.builtin.include_tasks: plan/probe_store_hosts.yml
      vars: {timelock_probing_nodes: ["{{ inventory_hostname }}"], timelock_store_wait: 0}
      when: timelock_is_coordinator and timelock_settings.view.kind == 'hosts'

    - name: Check that no held node has started, and the store is unchanged
      atlasdb.timelock.handover_step:
        step: as_before
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_decision
      when: timelock_is_coordinator

    - name: Enable the old login, and restore the nodes
      ansible.builtin.import_tasks: steps/restore_nodes.yml
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
