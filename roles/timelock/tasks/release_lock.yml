# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# There is no plan: a lock is released so that the operator can fix what the plan refuses.
- name: Find the store of each service
  ansible.builtin.import_tasks: look.yml
  vars:
    timelock_starts_nodes: false

- name: Release the lock of the dead run
  atlasdb.timelock.handover_record:
    kvs: "{{ item.kvs }}"
    service: "{{ item.service }}"
    state: freed
    run_id: "{{ hostvars['localhost'].timelock_dead_run | default(timelock_release_lock) }}"
  loop: "{{ ansible_play_hosts_all | atlasdb.timelock.fleet_stores(hostvars) }}"
  # Not timelock_delegate: only the controller can see whether the run is alive.
  delegate_to: "{{ timelock_via or 'localhost' }}"
  become: false
  register: timelock_lock_releases
  failed_when: false
  no_log: true
  run_once: true

- name: Show the result for each lock
  run_once: true
  vars:
    timelock_locks: >-
      {{ timelock_lock_releases.results | atlasdb.timelock.released_locks(
         ansible_play_hosts_all | intersect(groups['atlasdb_services']) | atlasdb.timelock.fleet_nodes(hostvars)) }}
  block:
    - name: Fail if a lock could not be released
      ansible.builtin.fail:
        msg: "{{ timelock_locks.lines | join('\n') }}"
      when: not timelock_locks.all_are_free

    - name: Show the released locks
      atlasdb.timelock.say:
        lines: "{{ timelock_locks.lines }}"
        verdict: "{{ timelock_locks.lines }}"
