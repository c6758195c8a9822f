# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restart one node
  ansible.builtin.import_tasks: restart.yml
  when: timelock_is_coordinator

# Waits until the namespace moves by more than our own calls.
- name: "{{ timelock_title }}"
  atlasdb.timelock.handover_step:
    step: restart_first
    known: "{{ timelock_known }}"
    started: ["{{ atlasdb_online }}"]
    read_back: "{{ timelock_after }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_serving_first
  when: timelock_is_coordinator
