# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restore the node's former list
  vars:
    atlasdb_new_list: true
    atlasdb_has_changed: true
    atlasdb_timelock_block: >-
      {{ timelock_client_block | combine({'servers': timelock_context.plan.used_servers[inventory_hostname]}) }}
    atlasdb_store: {}
    atlasdb_run: "{{ timelock_part.run }}"
    atlasdb_handover: "{{ timelock_former_list.permits[inventory_hostname] }}"
  block:
    - name: Stage the former list
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: stage.yml
        rolespec_validate: false

    - name: Get a permit for the former list
      atlasdb.timelock.handover_step:
        step: permit_former_list
      delegate_to: "{{ timelock_delegate }}"
      become: false
      register: timelock_former_list

    - name: Hold and stop the node
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: stop.yml
        rolespec_validate: false

    - name: Start the node
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: start.yml
        rolespec_validate: false
  rescue:
    - name: Note that the node stays down  # noqa: var-naming[no-role-prefix] (a result of the role atlasdb)
      ansible.builtin.set_fact:
        atlasdb_online: {failed: true, started: true}
