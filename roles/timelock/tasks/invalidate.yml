# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Renew old proofs, and look at the hosts of the store
  ansible.builtin.include_tasks: look_again.yml
  when: timelock_settings.view.kind == 'hosts' or not timelock_of_coordinator.timelock_forwarded.young

- name: "{{ timelock_title }}"
  atlasdb.timelock.handover_step:
    step: invalidate
    known: "{{ timelock_known }}"
    stopped: "{{ timelock_results.stopped }}"
    host_looks: "{{ timelock_results.host_looks }}"
    read: "{{ timelock_bound }}"
    forwarded: "{{ timelock_forwarded }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_invalidated
  when: timelock_is_coordinator
