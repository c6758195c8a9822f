# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start the nodes as before
  block:
    - name: Check that every hold has held, and the store is as it was
      atlasdb.timelock.handover_step:
        step: as_before
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_decision
      when: timelock_is_coordinator

    - name: Let the old login in, and put the nodes back
      ansible.builtin.import_tasks: steps/restore_nodes.yml
  rescue:
    - name: Note what went wrong
      ansible.builtin.import_tasks: failure/note.yml
