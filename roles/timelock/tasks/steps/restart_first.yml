# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart one node
  block:
    - name: Switch and start the first node
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: start.yml
        rolespec_validate: false
      vars:
        atlasdb_timelock_block: "{{ timelock_client_block }}"
        atlasdb_is_switched: "{{ not timelock_part.stops }}"
        atlasdb_run: "{{ timelock_part.run }}"
        atlasdb_handover: "{{ timelock_handover }}"
      when: timelock_part.starts_first

    # Waits until the namespace moves by more than our own calls.
    - name: "{{ timelock_title }}"
      atlasdb.timelock.handover_step:
        step: restart_first
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_serving_first
      when: timelock_is_coordinator
  rescue:
    - name: Note what went wrong
      ansible.builtin.import_tasks: failure/note.yml
