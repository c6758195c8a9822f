# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A killed run cannot write its report, and no other playbook is sure to run after it.
- name: Write the missing reports of killed runs
  atlasdb.timelock.handover_report:
    directory: "{{ timelock_reports }}"
  register: timelock_killed
  failed_when: false
  run_once: true

- name: Show the state of every service
  atlasdb.timelock.say:
    lines: &status >-
      {{ (timelock_first_plan | atlasdb.timelock.fleet_status).lines
         + (timelock_killed.killed | map('regex_replace', '^', 'The report of a run that was killed: ')
            if timelock_killed.killed is defined
            else ['The report of a run that was killed could not be written: ' ~ timelock_killed.msg]) }}
    verdict: *status
  run_once: true

- name: Keep the status in a file
  ansible.builtin.copy:
    content: "{{ timelock_first_plan | atlasdb.timelock.run_document('status') | to_nice_json }}\n"
    dest: "{{ timelock_status_file | expanduser | realpath }}"
    mode: "0600"
  delegate_to: localhost
  vars: {ansible_become: false}
  run_once: true
  # The file changes nothing in the fleet.
  changed_when: false
  when: timelock_status_file is truthy

- name: Fail if the state of a service is wrong
  ansible.builtin.fail:
    msg: "Needs attention: {{ (timelock_first_plan | atlasdb.timelock.fleet_status).alarming | join(', ') }}"
  run_once: true
  when: (timelock_first_plan | atlasdb.timelock.fleet_status).alarming | length > 0
