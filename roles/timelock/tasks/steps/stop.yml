# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Hold and stop the nodes
  block:
    - name: Get the nodes ready for their stop
      ansible.builtin.include_tasks: steps/before_stop.yml
      run_once: "{{ timelock_is_only_service and not timelock_part.has_stop_hook }}"
      when: timelock_part.has_stop_hook

    - name: Hold and stop the node
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: stop.yml
        rolespec_validate: false
      vars:
        atlasdb_run: "{{ timelock_part.run }}"
        timelock_defers_failure: "{{ timelock_part.is_accounted_for }}"
        atlasdb_store: "{{ timelock_settings.view if timelock_settings.view.kind == 'nodes' else {} }}"
      when: timelock_stops

    # If the store lists its own sessions and there is no fence, connections are checked by the next task instead.
    - name: Apply the fence, and check the store's hosts
      ansible.builtin.include_tasks: steps/after_stop.yml
      run_once: "{{ timelock_is_only_service and not timelock_part.watches_store }}"
      when: timelock_part.watches_store
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
