# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Try to start the held nodes
  block:
    - name: Try to start the held node
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: try_hold.yml
        rolespec_validate: false
      vars:
        atlasdb_run: "{{ timelock_part.run }}"
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
