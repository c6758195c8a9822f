# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# No held node may start with its old file. The run keeps the lock, for roll_back.yml or for the run that goes on.
- name: Say how the service was left, and write it down
  atlasdb.timelock.handover_step:
    step: leave
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_left
  when: timelock_is_coordinator
