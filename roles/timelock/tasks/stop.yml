# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Hold and stop every node
  ansible.builtin.import_tasks: stop_nodes.yml

# If the store lists its own sessions and there is no fence, connections are checked when TS is read instead.
- name: Put up the fence, and look at the hosts of the store
  ansible.builtin.include_tasks: shut_out_and_look.yml
  run_once: "{{ timelock_asks_one and not timelock_takes_all_nodes }}"
  when: timelock_takes_all_nodes
