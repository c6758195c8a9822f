# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that all nodes serve
  block:
    - name: Check that every node serves
      atlasdb.timelock.handover_step:
        step: reverse_start_others
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_serving
      when: timelock_is_coordinator

    - name: Check again if the first proof is too old
      ansible.builtin.include_tasks: rollback/serve_again.yml
      when: not timelock_of_coordinator.timelock_serving.young | default(true)
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
