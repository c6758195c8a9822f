# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Includes a step of the coordinator for that node alone. Each other node would need a process to skip it, while the
# service is down. So in a wave of one service the coordinator decides for all (run_once).
- name: "{{ timelock_title }}"
  ansible.builtin.include_tasks: "{{ timelock_step_file }}"
  run_once: "{{ timelock_is_only_service and not timelock_needs_all_nodes }}"
  when: timelock_can_continue and (timelock_is_coordinator or timelock_needs_all_nodes)
