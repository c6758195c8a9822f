# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Only a run that changes things defines timelock_applied_plan, even if empty. A refused run never reaches the verdict.
- name: Write the report of a run that is refused
  ansible.builtin.include_tasks: ending/write_report.yml
  when:
    - timelock_applied_plan is defined
    - groups['atlasdb_services'] | default([]) | length > 0
    - not ansible_check_mode

- name: Clean up
  ansible.builtin.include_tasks: ending/clean_up.yml
  vars:
    timelock_run_failed: true
  when:
    - timelock_applied_plan is defined
    # If the clean-up itself is refused, its failure would end the run before the reasons are shown.
    - "'timelock_cleanup_tasks' not in timelock_first_plan.refusals | map(attribute='concerns', default='')"

- name: Stop, since the plan is refused
  ansible.builtin.fail:
    msg: "{{ timelock_first_plan.reasons | join('\n') }}"
  run_once: true
