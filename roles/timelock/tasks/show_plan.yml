# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the plan
  atlasdb.timelock.say:
    lines: "{{ timelock_first_plan | atlasdb.timelock.plan_lines(with_diff=ansible_diff_mode, **timelock_shown) }}"
    verdict: >-
      {{ [] if timelock_shown.is_applied
         else timelock_first_plan | atlasdb.timelock.plan_lines(with_diff=false, **timelock_shown) }}
  vars:
    timelock_shown:
      at_once: "{{ hostvars['localhost'].timelock_at_once }}"
      widest: "{{ hostvars['localhost'].timelock_widest }}"
      forks: "{{ ansible_forks }}"
      validate_certs: "{{ 'timelock_validate_certs' | atlasdb.timelock.typed }}"
      is_applied: "{{ timelock_applied_plan is defined }}"
  run_once: true

- name: Keep the plan in a file
  ansible.builtin.copy:
    content: "{{ timelock_first_plan | atlasdb.timelock.run_document('plan') | to_nice_json }}\n"
    dest: "{{ timelock_plan_file | expanduser | realpath }}"
    mode: "0600"
  # Its diff would be the whole plan once more.
  diff: false
  delegate_to: localhost
  vars: {ansible_become: false}
  run_once: true
  when:
    - timelock_plan_file | length > 0
    - timelock_applied_plan | default('') | length == 0

- name: End the run if the plan is refused
  ansible.builtin.include_tasks: plan/refuse.yml
  run_once: true
  when: timelock_first_plan.refused
