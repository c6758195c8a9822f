# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that the nodes stay up
  vars: {timelock_step: steady}
  block:
    - name: Wait for timelock_steady_seconds
      atlasdb.timelock.handover_step:
        step: watch
      when: timelock_is_coordinator

    - name: Check whether the node serves
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: probe.yml
        rolespec_validate: false

    - name: Check that every node still serves
      atlasdb.timelock.handover_step:
        step: steady
      when: timelock_is_coordinator
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
