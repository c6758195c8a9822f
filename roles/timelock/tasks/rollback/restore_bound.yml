# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Make the bound live
  block:
    - name: Make the bound live, above all that TimeLock has given out
      atlasdb.timelock.handover_step:
        step: reverse_restore
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_restored

    - name: Read it back, and raise it where TimeLock has come near to it meanwhile
      atlasdb.timelock.handover_step:
        step: reverse_raise
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_raised

    - name: Let the old login in again, which the embedded configuration carries
      atlasdb.timelock.handover_step:
        step: let_in
      delegate_to: "{{ timelock_delegate }}"
      become: false
      when: timelock_context.plan.fence is truthy
  rescue:
    - name: Note what went wrong
      ansible.builtin.import_tasks: failure/note.yml
