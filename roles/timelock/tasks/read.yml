# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "{{ timelock_title }}"
  atlasdb.timelock.handover_step:
    step: read
    known: "{{ timelock_known }}"
    stopped: "{{ timelock_results.stopped }}"
    host_looks: "{{ timelock_results.host_looks }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_bound
  when: timelock_is_coordinator
