# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart the nodes one at a time
  block:
    - name: Restart each node in turn
      ansible.builtin.include_tasks: steps/rolling/turn.yml
      loop: "{{ range(timelock_context.plan.turns | length) | list }}"
      loop_control:
        loop_var: timelock_turn

    - name: Check whether every node serves
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: probe.yml
        rolespec_validate: false
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
