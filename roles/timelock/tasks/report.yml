# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write down the end, and give the lock back
  atlasdb.timelock.handover_step:
    step: report
    known: "{{ timelock_known }}"
    started: "{{ timelock_results.started_later }}"
    serving: "{{ timelock_serving_first }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_released
  when: timelock_is_coordinator
