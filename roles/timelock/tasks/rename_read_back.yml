# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Look at the hosts of the store
  ansible.builtin.include_tasks: look_at_own_store_hosts.yml
  when: timelock_settings.view.kind == 'hosts'

- name: Refuse to start anything unless the new namespace is above the old one, which nobody uses
  atlasdb.timelock.handover_step:
    step: rename_read_back
    known: "{{ timelock_known }}"
    stopped: "{{ timelock_results.stopped }}"
    host_looks: "{{ timelock_results.host_looks }}"
    read: "{{ timelock_bound }}"
    forwarded: "{{ timelock_forwarded }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_after
  when: timelock_is_coordinator
