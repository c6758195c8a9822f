# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Gives the nodes that timelock_decision names the file that they had, and starts those that ran.
- name: Enable the old login again
  atlasdb.timelock.handover_step:
    step: let_in
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_let_in
  ignore_errors: true
  when: timelock_is_coordinator and timelock_decision.way == 'back' and timelock_context.fenced

- name: Restore the nodes
  ansible.builtin.import_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: put_back.yml
    rolespec_validate: false
  vars:
    atlasdb_reverse: "{{ not (timelock_context.direction | atlasdb.timelock.get_procedure).starts_embedded }}"
    atlasdb_after_fence: "{{ timelock_context.fenced }}"
    atlasdb_run: "{{ timelock_context.run }}"
    atlasdb_handover: "{{ timelock_permit }}"
    timelock_permitting_step: timelock_decision
    # Whether the run began to stop this node while it was up, successfully or not.
    atlasdb_has_left: >-
      {{ timelock_is_drained | default(false) if timelock_context.plan.turns
         else timelock_context.down_since is defined and timelock_part.stops
         and timelock_context.plan.up[inventory_hostname] is true }}
  when:
    - inventory_hostname in timelock_of_coordinator.timelock_decision.nodes | default([])
    - timelock_of_coordinator.timelock_let_in is not failed
