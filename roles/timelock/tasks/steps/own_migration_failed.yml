# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The node that was to migrate itself has failed. The run takes its place, and goes on as in migrate.yml.
- name: Hold the node again if it has got its new file
  ansible.builtin.include_tasks: steps/stop_again.yml
  when: timelock_of_coordinator.timelock_first_start.untried | selectattr('switched', 'defined') is truthy

- name: Invalidate the bound, since the client has not
  atlasdb.timelock.handover_step:
    step: invalidate_instead
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_invalidated_instead
  when: timelock_is_coordinator

- name: Check the store's hosts
  ansible.builtin.include_tasks: plan/probe_store_hosts.yml
  vars: {timelock_store_wait: "{{ timelock_context.session_wait }}"}
  when: timelock_settings.view.kind == 'hosts'

- name: Check that the bound is invalidated, and TimeLock is above it
  atlasdb.timelock.handover_step:
    step: read_back
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_read_back
  when: timelock_is_coordinator

- name: Try the next node
  ansible.builtin.include_tasks: steps/restart_next.yml
  when: timelock_of_coordinator.timelock_read_back.handover | default(none) is truthy
