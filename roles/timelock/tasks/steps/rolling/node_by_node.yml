# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart the nodes one at a time
  block:
    # If no node serves, only a check from after the lock shows that no other client has the bound's last block.
    - name: Check the store's hosts
      ansible.builtin.include_tasks: plan/probe_store_hosts.yml
      vars: {timelock_store_wait: 0}
      when: timelock_rehearsal is truthy and timelock_settings.view.kind == 'hosts' and timelock_context.plan.down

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
