# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Report
  block:
    - name: Record the result, and release the lock
      atlasdb.timelock.handover_step:
        step: "{{ timelock_task }}"
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_released
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
