# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# This runs while the store is still invalidated: once it is live, no node may have a file that starts it on TimeLock.
- name: Configure for embedded timestamps
  block:
    - name: Give the node its embedded configuration
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: configure.yml
        rolespec_validate: false
      vars:
        atlasdb_run: "{{ timelock_part.run }}"
        atlasdb_handover: "{{ timelock_permit }}"
        timelock_permitting_step: timelock_idle
        timelock_defers_failure: true
      when: [timelock_part.stops, inventory_hostname in timelock_of_coordinator.timelock_idle.nodes]
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
