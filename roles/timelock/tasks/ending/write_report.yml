# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A failure to write the report is printed but does not fail the run, whose work is done. A rescue would not work: a
# run_once task fails on every host, but is rescued on only one.
- name: Write the report of the run
  atlasdb.timelock.handover_report:
    directory: "{{ timelock_reports }}"
    plan: "{{ timelock_first_plan }}"
    playbook: "{{ timelock_playbook }}"
    verdict: "{{ timelock_verdict }}"
    server_version: "{{ timelock_server_version | string or omit }}"
    validate_certs: "{{ 'timelock_validate_certs' | atlasdb.timelock.typed }}"
  register: timelock_report
  failed_when: false
  run_once: true
  when: not ansible_check_mode

- name: Show the result of each service
  atlasdb.timelock.say:
    lines: >-
      {{ timelock_lines | default([])
         + timelock_report.patch_lines | default([])
         + ([] if timelock_report is skipped
            else ['The report of this run: ' ~ timelock_report.page] if timelock_report.summary is defined
            else ['The report could not be written: ' ~ timelock_report | atlasdb.timelock.failure_reason]) }}
    is_good_verdict: "{{ not timelock_first_plan.refused and timelock_verdict.not_migrated | length == 0 }}"
  run_once: true
