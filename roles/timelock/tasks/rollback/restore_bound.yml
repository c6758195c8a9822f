# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Reactivate the bound
  block:
    - name: Reactivate the bound, above every timestamp of TimeLock
      atlasdb.timelock.handover_step:
        step: reverse_restore
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_restored

    - name: Verify the bound, and raise it if TimeLock has come close
      atlasdb.timelock.handover_step:
        step: reverse_raise
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_raised

    - name: Enable the old login again, for the embedded configuration
      atlasdb.timelock.handover_step:
        step: let_in
      delegate_to: "{{ timelock_delegate }}"
      become: false
      when: timelock_context.plan.fence is truthy
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
