# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The bound has moved, perhaps after the store's hosts were last checked. Only a later check can show who moved it.
- name: Check the store's hosts
  ansible.builtin.import_tasks: plan/probe_store_hosts.yml
  vars: {timelock_probing_nodes: ["{{ inventory_hostname }}"], timelock_store_wait: 0}

- name: Choose the recovery, and cancel a pending invalidation
  atlasdb.timelock.handover_step:
    step: decide
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_decision
