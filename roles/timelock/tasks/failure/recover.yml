# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The end of a procedure that has failed. Only a migration and a rename turn back.
- name: Put the service back, or leave it held
  ansible.builtin.include_tasks: failure/decide.yml
  vars: {timelock_step: put_back}
  when: timelock_awaits_put_back

- name: Roll the service back if no node has come to serve
  ansible.builtin.include_tasks: failure/roll_back.yml
  when: timelock_of_coordinator.timelock_left.turns_back | default(false)
