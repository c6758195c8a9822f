# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run atlasdb_before_stop_tasks
  block:
    - name: Run the hook
      ansible.builtin.import_role:
        name: atlasdb.timelock.atlasdb
        tasks_from: before_stop.yml
        rolespec_validate: false
      when: timelock_stops
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml

# The others would stop for nothing. And a host that its hook has taken out of the play cannot restore them.
- name: Check that every node is ready to be held
  atlasdb.timelock.handover_check:
    that: nodes
    nodes: "{{ timelock_failed_hooks | map('first') | list + timelock_lost_nodes }}"
    results: >-
      {{ timelock_failed_hooks | map('last') | list
         + timelock_lost_nodes | map('extract', hostvars, 'atlasdb_offline') | map('default', {}) | list }}
  vars:
    timelock_failed_hooks: >-
      {{ timelock_context.plan.nodes_to_stop | zip(timelock_node_results.stopped)
         | selectattr('1.code', 'defined') | selectattr('1.code', 'eq', 'hook-failed') | list }}
    timelock_lost_nodes: "{{ timelock_settings.nodes | difference(ansible_play_hosts) }}"
