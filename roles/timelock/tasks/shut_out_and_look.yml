# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse unless every node is held, and gone
  ansible.builtin.import_tasks: nodes_gone.yml

# The fence cuts off any unknown client, with the timestamps in its memory. The number read next is above all that this
# client wrote to the store.
- name: Put up the fence
  ansible.builtin.include_tasks: prove_then_shut_out.yml
  when: timelock_known.fenced

- name: Look at the hosts of the store
  ansible.builtin.import_tasks: look_at_own_store_hosts.yml
