# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A migration, in the order of AtlasDB's document. A service that fails a step skips the rest.
# A step of the coordinator is included for that node alone (run_once): each other one would need a process to skip it.
- name: Begin, unless too many services have failed before
  ansible.builtin.import_tasks: steps/gate.yml
  vars: {timelock_way: migrate}

- name: (1/9) Prepare
  ansible.builtin.include_tasks: steps/prepare.yml
  vars: {timelock_step: prepare}
  when: timelock_goes_on

- name: (2/9) Hold, stop, prove offline
  ansible.builtin.include_tasks: steps/stop.yml
  vars: {timelock_step: stop}
  when: timelock_goes_on

- name: (3/9) Read TS
  ansible.builtin.include_tasks: steps/read.yml
  vars: {timelock_step: read}
  run_once: "{{ timelock_is_for_one }}"
  when: timelock_takes_part

- name: (4/9) Fast-forward TimeLock to TS
  ansible.builtin.include_tasks: steps/fast_forward.yml
  vars: {timelock_step: fast_forward}
  run_once: "{{ timelock_is_for_one }}"
  when: timelock_takes_part

# The point of no return: up to here the nodes can be put back as they were.
- name: (5/9) Invalidate the old timestamp service
  ansible.builtin.include_tasks: steps/invalidate.yml
  vars: {timelock_step: invalidate}
  run_once: "{{ timelock_is_for_one }}"
  when: timelock_takes_part

- name: Put back a service that has failed so far
  ansible.builtin.include_tasks: failure/decide.yml
  vars: {timelock_step: put_back}
  run_once: "{{ timelock_is_alone and not timelock_has_failed }}"
  when: [timelock_has_failed, timelock_awaits_put_back]

- name: (6/9) Read back
  ansible.builtin.include_tasks: steps/read_back.yml
  vars: {timelock_step: read_back}
  run_once: "{{ timelock_is_for_one }}"
  when: timelock_takes_part

- name: (7/9) Configure, and restart one node
  ansible.builtin.import_tasks: steps/restart_first.yml
  vars: {timelock_step: restart_first}
  when: timelock_goes_on

- name: (8/9) Configure and restart the other nodes
  ansible.builtin.include_tasks: steps/restart_others.yml
  vars: {timelock_step: restart_others}
  when: timelock_goes_on

- name: (9/9) Report
  ansible.builtin.include_tasks: steps/report.yml
  vars: {timelock_step: report}
  run_once: "{{ timelock_is_for_one }}"
  when: timelock_takes_part

- name: After a failure, put the service back, roll it back, or leave it held
  ansible.builtin.include_tasks: failure/recover.yml
  run_once: "{{ timelock_is_alone and not timelock_has_failed }}"
  when: timelock_has_failed

- name: See that the first wave stays up
  ansible.builtin.include_tasks: steps/first_wave.yml
  run_once: "{{ timelock_is_alone and not timelock_opens_second_wave }}"
  when: timelock_opens_second_wave
