# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Make the bound live, above all that TimeLock has given out
  atlasdb.timelock.handover_step:
    step: reverse_restore
    known: "{{ timelock_known }}"
    configured: "{{ timelock_results.configured }}"
    quiet: "{{ timelock_quiet }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_restored

- name: Read it back, and raise it where TimeLock has come near to it meanwhile
  atlasdb.timelock.handover_step:
    step: reverse_raise
    known: "{{ timelock_known }}"
    quiet: "{{ timelock_quiet }}"
    restored: "{{ timelock_restored }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_after

- name: Let the old login in again, which the embedded configuration carries
  atlasdb.timelock.kvs_login:
    kvs: "{{ timelock_known.kvs }}"
    login: "{{ timelock_known.plan.fence.old }}"
    state: enabled
    run_id: "{{ timelock_run_id }}"
    epoch: "{{ timelock_known.epoch }}"
  delegate_to: "{{ timelock_delegate }}"
  become: false
  register: timelock_let_in
  when: timelock_known.plan.fence is truthy
