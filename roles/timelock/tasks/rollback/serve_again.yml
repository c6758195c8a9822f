# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check again that the node serves
  ansible.builtin.import_tasks: steps/start_node.yml
  vars:
    atlasdb_reverse: true
    timelock_permitting_step: timelock_raised
    # The hook has already run.
    atlasdb_after_start_tasks: ""

- name: Check that every node still serves
  atlasdb.timelock.handover_step:
    step: reverse_start_others
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_serving
  when: timelock_is_coordinator
