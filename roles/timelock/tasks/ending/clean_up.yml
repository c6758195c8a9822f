# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run timelock_cleanup_tasks
  ansible.builtin.include_tasks:
    file: "{{ ['.' | realpath, timelock_cleanup_tasks | expanduser] | path_join }}"
    apply:
      delegate_to: localhost
      run_once: true
      timeout: "{{ lookup('ansible.builtin.config', 'TASK_TIMEOUT') }}"
      vars: {ansible_become: false}
  run_once: "{{ timelock_acts_for_all }}"
  when: timelock_cleanup_tasks | length > 0
