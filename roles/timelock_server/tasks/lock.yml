# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# timelock_server_lock_state: taken before anything is changed, held before a server is stopped, and released.
- name: Take, check or release the cluster's lock
  atlasdb.timelock.timelock_server_lock:
    root: "{{ timelock_server_first.root }}"
    state: "{{ timelock_server_lock_state }}"
    run_id: "{{ hostvars['localhost'].timelock_server_run }}"
    take_over: "{{ timelock_take_over_run | default('') or omit }}"
    planned_epoch: "{{ timelock_server_first.lock.epoch }}"
  delegate_to: "{{ timelock_server_first.name }}"
  run_once: true
  changed_when: false
  register: timelock_server_locked
  # A failed release undoes nothing, and the next run reports who left the lock.
  ignore_errors: "{{ timelock_server_lock_state == 'released' }}"
