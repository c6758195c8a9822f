# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that every node is held and down
  atlasdb.timelock.handover_step:
    step: gone
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_gone
  when: timelock_is_coordinator

- name: Apply the fence
  ansible.builtin.include_tasks: steps/fence.yml
  when: timelock_part.fenced

# A node that did not stop keeps its connections, so waiting for them to close is pointless.
- name: Check the store's hosts
  ansible.builtin.import_tasks: plan/probe_store_hosts.yml
  vars: {timelock_store_wait: "{{ timelock_context.session_wait }}"}
  when: timelock_of_coordinator.timelock_gone | default(dict(failed=true)) is succeeded
