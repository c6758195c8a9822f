# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Follows a step that has failed; see module_utils/procedures/failure/decision.py.
# Its own failure ends the run for the node: nothing is left to try.
- name: Choose what to do, and raise the bound where an invalidation may still be under way
  atlasdb.timelock.handover_step:
    step: put_back
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_chosen
  when: timelock_is_coordinator

- name: Put the service back, or leave it held
  ansible.builtin.include_tasks: "{{ 'failure/restore' if timelock_may_serve else 'failure/stay_held' }}.yml"
  vars:
    timelock_may_serve: "{{ timelock_of_coordinator.timelock_chosen.way | default('') in ['back', 'untouched'] }}"
