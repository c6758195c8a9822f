# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Raise the bound
  block:
    - name: Check that no client uses the store, and raise the bound
      atlasdb.timelock.handover_step:
        step: repair_raise
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_raised
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
