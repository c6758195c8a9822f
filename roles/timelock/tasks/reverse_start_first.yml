# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# One node starts first. Nodes with a leader block issue nothing until they elect a leader, so enough of them start.
- name: Start one node
  ansible.builtin.import_tasks: reverse_start.yml
  when: inventory_hostname in timelock_known.plan.start_first

- name: Wait until it takes timestamps from the bound that it was given
  atlasdb.timelock.handover_step:
    step: reverse_start_first
    known: "{{ timelock_known }}"
    started: "{{ timelock_results.started_first }}"
    read_back: "{{ timelock_after }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_serving_first
  when: timelock_is_coordinator
