# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Each step is one task. Other nodes take part if the coordinator does not suffice, and in a wave of several services.
# The failed services of such a wave are put back here.
- name: Read TS
  ansible.builtin.import_tasks: window_step.yml
  vars: {timelock_step: read}

- name: Fast-forward TimeLock to TS
  ansible.builtin.import_tasks: window_step.yml
  vars: {timelock_step: fast_forward}

- name: Invalidate the old timestamp service
  ansible.builtin.import_tasks: window_step.yml
  vars: {timelock_step: invalidate}

- name: Put back the services in which a step has failed, and look again at the hosts of the others' stores
  ansible.builtin.include_tasks: "{{ 'retreat' if timelock_service_failed else 'look_at_own_store_hosts' }}.yml"
  vars: {timelock_step: read_back}
  when: not timelock_asks_one if timelock_service_failed else timelock_settings.view.kind == 'hosts'

- name: Read back
  ansible.builtin.import_tasks: window_step.yml
  vars: {timelock_step: read_back}

- name: Configure, and restart one node
  ansible.builtin.import_tasks: window_step.yml
  vars: {timelock_step: restart_first}
