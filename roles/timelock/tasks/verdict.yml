# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Choose the nodes to read once more
  ansible.builtin.set_fact:
    timelock_to_read: "{{ timelock_first_plan | atlasdb.timelock.last_reading(hostvars) }}"
  run_once: true

- name: Read nodes, stores and TimeLock  # noqa: ignore-errors (an import's condition may be undefined for localhost)
  ansible.builtin.include_tasks: ending/last_reading.yml
  vars:
    timelock_direction: migrate
    timelock_rehearsing: false
    timelock_repair: false
    timelock_is_rolling_back: false
    timelock_starts_nodes: false
  run_once: "{{ timelock_to_read.nodes | default([]) | length == 0 }}"
  ignore_errors: true
  when: timelock_to_read.nodes | length > 0 and not ansible_check_mode

# The verdict is computed once: every host needs it below, and it reads the journal of the whole fleet.
- name: Evaluate how every service ended
  ansible.builtin.set_fact:
    timelock_verdict: "{{ timelock_verdict }}"
  run_once: true

- name: Write the report, and show the results
  ansible.builtin.import_tasks: ending/write_report.yml
  vars:
    timelock_lines: "{{ timelock_verdict.lines }}"

- name: Clean up
  ansible.builtin.import_tasks: ending/clean_up.yml
  vars:
    timelock_run_failed: "{{ timelock_verdict.not_migrated | length > 0 }}"

- name: Set the exit status by the verdict
  ansible.builtin.include_tasks: ending/fail_hosts.yml
  # One host skips for all, which saves a process for each other one. Ansible evaluates this before any `when`, so also
  # where the verdict is skipped and there is no plan.
  run_once: "{{ timelock_verdict.not_migrated | default([]) | length == 0 }}"
  when: timelock_verdict.not_migrated | length > 0
