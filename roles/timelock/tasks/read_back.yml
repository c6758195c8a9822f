# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "{{ timelock_title }}"
  atlasdb.timelock.handover_step:
    step: read_back
    known: "{{ timelock_known }}"
    host_looks: "{{ timelock_results.host_looks }}"
    read: "{{ timelock_bound }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_after
  when: timelock_is_coordinator
