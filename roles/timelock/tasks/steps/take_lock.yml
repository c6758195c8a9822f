# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The coordinator's part of the preparation.
- name: Plan the service again
  ansible.builtin.import_tasks: plan/services.yml
  vars:
    timelock_plan_host_looks: "{{ timelock_node_results.host_looks }}"
    timelock_plan_known_clients: "{{ timelock_settings.other_clients }}"
    timelock_plan_hosts: "{{ timelock_settings.nodes }}"
    timelock_plan_playing: "{{ timelock_settings.nodes }}"
    timelock_plan_store_timeout: "{{ 'timelock_store_timeout' | atlasdb.timelock.typed }}"
    # TimeLock is asked for a fresh timestamp below, under the lock. If it has just failed, the plan must know whether
    # it still does.
    timelock_plan_takes_timestamps: "{{ timelock_first_attempt.timelock_failure.step | default('') == 'read_back' }}"
    # The new plan must match the one that the engineer has read.
    timelock_plan_kept: >-
      {{ none if timelock_is_rolling_back
         else {'servers': timelock_first_plan.servers, 'services': {atlasdb_service_name: timelock_planned}} }}

- name: Take the service's lock
  atlasdb.timelock.handover_step:
    step: lock
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_lock

- name: Record the procedure, before the namespace is first used
  atlasdb.timelock.handover_step:
    step: prepare
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_intent
