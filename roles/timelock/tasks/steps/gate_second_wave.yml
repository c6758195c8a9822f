# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The second wave does not begin before the first has been seen steady. Later waves are seen at the end of the run.
- name: Check that the first wave stays up
  ansible.builtin.include_tasks: steps/check_steady.yml
  vars:
    timelock_gates_second_wave: >-
      {{ timelock_can_continue and not timelock_is_rolling_back
         and 'timelock_steady_seconds' | atlasdb.timelock.typed > 0
         and hostvars['localhost'].timelock_sizes | length > 1
         and timelock_coordinator in hostvars['localhost'].timelock_order[:hostvars['localhost'].timelock_sizes[0]] }}
  run_once: "{{ timelock_is_only_service and not timelock_gates_second_wave }}"
  when: timelock_gates_second_wave
