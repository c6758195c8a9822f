# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The end of every procedure.
- name: After a failure, put the service back, roll it back, or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  run_once: "{{ timelock_is_alone and not timelock_has_failed }}"
  when: timelock_has_failed

- name: See that the first wave stays up
  ansible.builtin.include_tasks: steps/check_steady.yml
  vars:
    timelock_opens_second_wave: >-
      {{ timelock_goes_on and not timelock_has_turned | default(false) and timelock_steady_seconds | float > 0
         and hostvars['localhost'].timelock_sizes | length > 1
         and timelock_coordinator in hostvars['localhost'].timelock_order[:hostvars['localhost'].timelock_sizes[0]] }}
  run_once: "{{ timelock_is_alone and not timelock_opens_second_wave }}"
  when: timelock_opens_second_wave
