# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Repair
  block:
    - name: Bring the namespace above every known timestamp
      atlasdb.timelock.handover_step:
        step: repair_forward
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_forwarded
      when: timelock_planned.repair_action == 'invalidate' or not timelock_planned.live

    - name: Invalidate the store again
      atlasdb.timelock.handover_step:
        step: repair_invalidate
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_invalidated
      when: timelock_planned.repair_action == 'invalidate'

    - name: Open the store, unless a client waits to migrate it
      atlasdb.timelock.handover_step:
        step: repair_open
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_opened
      when: timelock_planned.repair_action == 'open'
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
