# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# These hold for the whole wave. As variables of the role, every task would work them out again.
- name: Check whether the service may begin, and save its settings
  ansible.builtin.set_fact:
    timelock_has_begun: >-
      {{ timelock_planned_procedure == timelock_procedure
         and hostvars['localhost'] | atlasdb.timelock.failed_services(
             timelock_first_plan.services, timelock_dropped, ansible_play_batch) | length
             <= 'timelock_max_failed_services' | atlasdb.timelock.typed
         or timelock_second_attempt is defined }}
    timelock_has_failed: false
    timelock_steps: "{{ timelock_procedure | atlasdb.timelock.handover_steps }}"
    timelock_settings: "{{ timelock_settings }}"
    timelock_coordinator: "{{ timelock_planned.coordinator }}"
    timelock_is_coordinator: "{{ inventory_hostname == timelock_planned.coordinator }}"
    # In a wave of one service, one node can answer for all that an include is not needed. That saves a process for
    # each other node, while the service is down.
    timelock_is_only_service: >-
      {{ ansible_play_batch | first == timelock_planned.coordinator
         and ansible_play_batch | difference(timelock_planned.nodes) | length == 0 }}
    timelock_run_id: "{{ timelock_run_id }}"
    timelock_playbook: "{{ timelock_playbook }}"
    timelock_urls: "{{ timelock_urls }}"
    timelock_report_dir: "{{ timelock_reports }}"
  vars:
    timelock_dropped: >-
      {{ [] if ansible_play_hosts | length == ansible_play_hosts_all | length
         else ansible_play_hosts_all | difference(ansible_play_hosts) }}
