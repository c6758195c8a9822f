# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The nodes stay held only because a check is outdated or has proved nothing. So the run does what resume.yml would do.
- name: Begin a second attempt
  ansible.builtin.set_fact:
    timelock_second_attempt: {repeated: ["{{ timelock_reason }}"]}
    timelock_settings: "{{ timelock_settings | combine({'second_attempt': timelock_reason}) }}"
    timelock_has_failed: false
  vars:
    timelock_reason: "{{ timelock_of_coordinator.timelock_recovery.second_attempt }}"

- name: End the first attempt
  vars: {timelock_step: put_back}
  block:
    - name: Release the lock of the failed attempt
      atlasdb.timelock.handover_step:
        step: unlock
      delegate_to: "{{ timelock_delegate }}"
      become: false
      when: timelock_is_coordinator
  rescue:
    - name: Note the failure
      ansible.builtin.import_tasks: failure/note.yml

- name: Withdraw the failure from the later waves, unless the run is rolling back
  ansible.builtin.set_fact:
    "timelock_failed_{{ timelock_planned.number }}": "{{ timelock_is_rolling_back }}"
  delegate_to: localhost
  delegate_facts: true
  when: timelock_can_continue

- name: Clear the results of the first attempt
  ansible.builtin.set_fact:
    "{{ item }}": {}
  loop: >-
    {{ hostvars[inventory_hostname] | atlasdb.timelock.registered_results | list if timelock_can_continue else [] }}

- name: Take the steps again
  ansible.builtin.include_tasks: "{{ timelock_steps.files | first }}.yml"
  vars: {timelock_may_roll_back: false}
  when: timelock_can_continue
