# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Choose the nodes to read once more
  ansible.builtin.set_fact:
    timelock_to_read: "{{ timelock_first_plan | atlasdb.timelock.last_reading(hostvars) }}"
  run_once: true

- name: Read nodes, stores and TimeLock
  ansible.builtin.include_tasks: ending/last_reading.yml
  vars:
    timelock_direction: migrate
    timelock_rehearsing: false
    timelock_repair: false
    timelock_has_turned: false
    timelock_starts_nodes: false
  run_once: "{{ timelock_is_last_node }}"
  when: timelock_to_read.nodes | length > 0 and not ansible_check_mode

# The verdict is computed once: every host needs it below, and it reads the journal of the whole fleet.
- name: Evaluate how every service ended
  ansible.builtin.set_fact:
    timelock_verdict: "{{ timelock_verdict }}"
  run_once: true

- name: Write the report of the run, and say how every service ended
  ansible.builtin.import_tasks: ending/write_report.yml
  vars:
    timelock_lines: "{{ timelock_verdict.lines }}"

- name: Clean up
  ansible.builtin.import_tasks: ending/clean_up.yml
  vars:
    timelock_run_failed: "{{ timelock_verdict.not_migrated | length > 0 }}"

- name: Fail the hosts of services that are not migrated
  when: timelock_verdict.not_migrated | length > 0
  # One host skips for all, which saves two processes for each other one. Ansible evaluates this before any `when`,
  # so also where the verdict is skipped and there is no plan.
  run_once: "{{ timelock_verdict.not_migrated | default([]) | length == 0 }}"
  block:
    # All nodes of such a service fail, and one of them says why.
    - name: Fail the hosts that another node speaks for
      ansible.builtin.fail:
        msg: Another node of this service says why, below.
      vars:
        timelock_said_below: true
        timelock_its_nodes: "{{ timelock_first_plan.services[atlasdb_service_name].nodes }}"
      when:
        - atlasdb_service_name | default('') in timelock_verdict.not_migrated
        - inventory_hostname in (timelock_its_nodes | select('in', ansible_play_hosts) | list)[1:]

    - name: Fail the hosts of every service that is not migrated
      ansible.builtin.fail:
        msg: "{{ timelock_verdict.failures[atlasdb_service_name] | join('\n') }}"
      when: atlasdb_service_name | default('') in timelock_verdict.not_migrated
