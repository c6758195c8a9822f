# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read TS
  block:
    - name: Prove that nobody uses the store, and write its bound down
      atlasdb.timelock.handover_step:
        step: read
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_bound
  rescue:
    - name: Note what went wrong
      ansible.builtin.import_tasks: failure/note.yml
