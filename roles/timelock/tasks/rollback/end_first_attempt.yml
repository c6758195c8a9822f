# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Give up the start on TimeLock
  block:
    - name: Forget how the failed step has left the service
      ansible.builtin.set_fact:
        timelock_left:

    - name: Hold the node that was to migrate itself
      ansible.builtin.include_tasks: steps/stop_again.yml
      when: timelock_of_coordinator.timelock_chosen.way == 'itself'

    - name: Invalidate the store in the place of its client
      atlasdb.timelock.handover_step:
        step: give_up
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_invalidated_instead
      when: timelock_is_coordinator and timelock_chosen.way == 'itself'

    - name: Give back the lock of the failed run
      atlasdb.timelock.handover_step:
        step: unlock
      delegate_to: "{{ timelock_delegate }}"
      become: false
      when: timelock_is_coordinator
  rescue:
    - name: Note what went wrong
      ansible.builtin.import_tasks: failure/note.yml
