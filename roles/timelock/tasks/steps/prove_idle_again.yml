# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Hold and stop every node
  ansible.builtin.import_tasks: steps/stop_again.yml

- name: Check that no client uses the store or the namespace
  atlasdb.timelock.handover_step:
    step: quiet_stop
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_idle
  when: timelock_is_coordinator
