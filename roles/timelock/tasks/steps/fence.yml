# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# In a wave the first node to stop has waited for the last.
- name: Renew the proofs that are too old
  ansible.builtin.include_role:
    name: atlasdb.timelock.atlasdb
    tasks_from: stop.yml
    rolespec_validate: false
  vars:
    atlasdb_run: "{{ timelock_part.run }}"
    timelock_defers_failure: "{{ timelock_part.is_accounted_for }}"
    atlasdb_store: "{{ timelock_settings.view if timelock_settings.view.kind == 'nodes' else {} }}"
  when: timelock_part.stops and not timelock_of_coordinator.timelock_gone.young | default(true)

- name: Disable the old login, and end its sessions
  atlasdb.timelock.handover_step:
    step: shut_out
  delegate_to: "{{ timelock_delegate }}"
  become: false
  when: timelock_is_coordinator
