# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: See again that the node serves
  ansible.builtin.import_tasks: reverse_start.yml
  vars:
    # The hook has already run.
    atlasdb_after_start_tasks: ""

- name: Refuse to call it done unless every node serves still
  atlasdb.timelock.handover_step:
    step: reverse_start_others
    known: "{{ timelock_known }}"
    started: "{{ timelock_results.started_first + timelock_results.started_later }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_serving
  when: timelock_is_coordinator
