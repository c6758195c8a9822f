# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The rescue of every step. It does not fail, so the other services of the wave go on. The failed service skips its
# further steps, up to recover.yml.
- name: Note the failure for the later waves
  ansible.builtin.set_fact:
    "timelock_failed_{{ timelock_planned.number }}": true
  delegate_to: localhost
  delegate_facts: true

- name: Note the failure
  ansible.builtin.set_fact:
    timelock_failure:
      step: "{{ ansible_failed_result.step | default(timelock_step) }}"
      code: "{{ timelock_code }}"
      msg: "{{ timelock_message | replace(timelock_code ~ ': ', timelock_code ~ ': ' ~ timelock_node_prefix, 1) }}"
      found: "{{ timelock_node_prefix ~ ansible_failed_result.found if timelock_is_refusal else none }}"
      do: "{{ ansible_failed_result.do if timelock_is_refusal else none }}"
      cause: "{{ timelock_node_prefix ~ ansible_failed_result.cause if timelock_is_failed_start else none }}"
      cause_kind: "{{ ansible_failed_result.cause_kind if timelock_is_failed_start else none }}"
      concerns: "{{ ansible_failed_result.concerns | default('') }}"
      # A failure without a code is not a refusal, and may have happened at any point.
      fate_unknown: "{{ ansible_failed_result.fate_unknown | default(ansible_failed_result.code is not defined) }}"
  vars:
    timelock_code: "{{ ansible_failed_result.code | default('unexpected') }}"
    timelock_is_refusal: "{{ ansible_failed_result.do is defined and not ansible_failed_task.no_log | default(false) }}"
    timelock_is_failed_start: "{{ timelock_is_refusal and ansible_failed_result.cause_kind is defined }}"
    timelock_message: >-
      {{ 'what it says is hidden (no_log)' if ansible_failed_task.no_log | default(false)
         else ansible_failed_result | default(none) | atlasdb.timelock.failure_reason }}
    timelock_actions_of_node:
      - atlasdb.timelock.client_config
      - atlasdb.timelock.node_offline
      - atlasdb.timelock.node_online
    # A node's own message does not name the node, and its unit may have the same name everywhere.
    timelock_node_prefix: >-
      {{ inventory_hostname ~ ': '
         if ansible_failed_task.action | default('') in timelock_actions_of_node else '' }}

# Another node's failure counts when the coordinator checks its result, in the next step at the latest.
- name: Note the failure on all nodes of the service
  ansible.builtin.set_fact:
    timelock_has_failed: true
  loop: "{{ timelock_settings.nodes if timelock_is_coordinator else [] }}"
  delegate_to: "{{ item }}"
  delegate_facts: true
  vars:
    # The condition of an imported step is evaluated for each item, and would be false after the first.
    timelock_can_continue: true
