# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Report
  block:
    - name: Open the store if timelock_reverse_opens_store is set
      atlasdb.timelock.handover_step:
        step: reverse_open
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_opened

    - name: Check the result, record it, and release the lock
      atlasdb.timelock.handover_step:
        step: reverse_report
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_released
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
