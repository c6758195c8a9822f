# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The tasks of docs/runbook.md in 1.0.0, by their headings, without the options that say where the servers are.
Invalidate the store again:
  - atlasdb.timelock.timestamp_restore:
      at_least: "1010002"  # one more than STORE shows
      accept_unproven: "a backup was restored, and all nodes of orders are on TimeLock, or down"
    register: raised
  - atlasdb.timelock.timelock_info:
      namespace: orders
      fresh_timestamp: true
    register: timelock
  - atlasdb.timelock.timestamp_invalidate:
      expected_bound: "{{ raised.bound }}"
      fresh_timestamp: "{{ timelock.fresh_timestamp }}"
      accept_unproven: "a backup was restored, and all nodes of orders are on TimeLock, or down"
Raise the bound:
  - atlasdb.timelock.timestamp_restore:
      at_least: "987654321"
      accept_unproven: "a backup was restored, and all nodes of orders are down"
Fast-forward a namespace:
  - atlasdb.timelock.timelock_fast_forward:
      namespace: orders
      timestamp: "987654321"
bound-manual-backup:
  - atlasdb.timelock.timestamp_invalidate:
      expected_bound: "1010001"  # the backup, from the refusal
      repair: true
      accept_unproven: "no TimeLock is available, and no host has a process of orders"
A closed store:
  - atlasdb.timelock.timestamp_restore:
      at_least: "0"
      accept_unproven: "nothing deploys a file for TimeLock while a node of orders serves"
The store was invalidated after a rollback:
  - atlasdb.timelock.handover_record:
      service: orders
      run_id: logs-checked
      state: taken
    register: lock
  - atlasdb.timelock.handover_record:
      service: orders
      run_id: logs-checked
      state: released
      epoch: "{{ lock.epoch }}"
      changes: {outcome: migrated}
