# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart the other nodes
  block:
    - name: Switch and start the node
      ansible.builtin.import_tasks: steps/start_node.yml
      vars: {timelock_permitting_step: timelock_first_start}
      when: inventory_hostname in timelock_of_coordinator.timelock_first_start.nodes
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml
