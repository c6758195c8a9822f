#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: handover_record
short_description: Lock, update and release the record of a service
version_added: 0.1.0
description:
  - The record is one small row per service, in the schema C(atlasdb_timelock) of the service's own store.
    It holds a lock, an epoch, and the data that runs recorded. The lock allows one run at a time for the service. The
    epoch increases with each run that takes the lock.
  - Every effect of a run depends on its epoch. A run that has lost the lock can have no late effects.
options:
  service:
    description: The name of the service, used in messages.
    type: str
    required: true
  state:
    description:
      - V(taken) takes the lock with the next epoch, or keeps it where O(run_id) has it already.
      - V(noted) writes O(changes) if O(run_id) still has the lock in O(epoch).
      - V(released) works like V(noted), and also releases the lock. The record stays.
      - V(freed) releases the lock of the run O(run_id), which has died. It refuses with C(operator-locked) if another
        run has the lock, or if that run is still alive. An unfinished run stays unfinished. Added in 0.3.0.
    type: str
    choices: [taken, noted, released, freed]
    required: true
  run_id:
    description: The unique ID of this run. For V(freed), that of the dead run.
    type: str
    required: true
  epoch:
    description: The epoch that taking the lock returned. Needed for V(noted) and V(released).
    type: int
  holder:
    description:
      - The holder of the lock. Other runs show this if they find the service locked.
      - The default has the C(user), C(host), C(pid), C(start), C(boot_id) and C(pid_namespace) of the Ansible process
        on the controller. It also has the time C(since), and C(life_sign), a file that a run of the roles keeps locked.
    type: dict
  take_over:
    description:
      - The run whose lock to take over. Make sure that it has ended. Its changes so far are not undone.
      - A run's lock is taken over without this option if its process no longer exists, and it had the same user,
        machine and boot.
    type: str
  obeyed_epoch:
    description:
      - The highest epoch that any node of the service has accepted. V(taken) takes a higher epoch, because nodes refuse
        a lower one. The record can be behind the nodes if the store was restored from an older copy.
    type: int
    default: 0
  planned_epoch:
    description:
      - The epoch in the record when the service was planned, or V(0) if there was no record. If another run has taken
        the lock since, the plan may be out of date, and V(taken) refuses with C(plan-stale).
      - By default the lock is taken even if another run had it in between.
    type: int
  sides:
    description: Each node's timestamp source. V(taken) writes it into the document together with the lock.
    type: dict
    version_added: 0.6.0
  planned_sides:
    description: The C(sides) in the document when O(sides) was computed; omitted if there were none. If they have
      changed since, V(taken) refuses with C(plan-stale).
    type: dict
    version_added: 0.6.0
  changes:
    description:
      - The values to write into the document, by key. C(numbers) is a dictionary of timestamps that can only increase.
        A restored bound is always above the largest of them.
    type: dict
    default: {}
  kvs_identity:
    description:
      - An earlier RV(atlasdb.timelock.timestamp_info#module:identity) of the store. If the store is now a
        different one, or at an earlier position, the module refuses with C(kvs-identity) and writes nothing.
    type: dict
  observations:
    description: For the roles only. What the run has read and proved. The gate computes C(sides) from it.
    type: dict
    version_added: 1.0.0
  start:
    description: For the roles only. The C(nodes) to permit on a timestamp C(source), if O(observations) allow that.
    type: dict
    version_added: 1.0.0
extends_documentation_fragment:
  - atlasdb.timelock.kvs
  - atlasdb.timelock.attributes
attributes:
  check_mode:
    description: Reports what would be recorded, and writes nothing.
    support: full
  diff_mode:
    description: Shows no diff, because the record is not user configuration. The module returns the record instead.
    support: none
seealso:
  - module: atlasdb.timelock.timestamp_info
"""

EXAMPLES = r"""
- name: Take the lock
  atlasdb.timelock.handover_record:
    kvs: "{{ orders_kvs }}"
    service: orders
    state: taken
    run_id: "{{ run_id }}"
  register: lock

- name: Record the intent
  atlasdb.timelock.handover_record:
    kvs: "{{ orders_kvs }}"
    service: orders
    state: noted
    run_id: "{{ run_id }}"
    epoch: "{{ lock.epoch }}"
    changes:
      namespace: orders
      numbers:
        bound: "{{ store.bound }}"

- name: Release the lock
  atlasdb.timelock.handover_record:
    kvs: "{{ orders_kvs }}"
    service: orders
    state: released
    run_id: "{{ run_id }}"
    epoch: "{{ lock.epoch }}"
"""

RETURN = r"""
epoch:
  description: The epoch of the record.
  returned: success
  type: int
  sample: 3
holder:
  description:
    - Who has the lock, or null.
    - The run that has the lock, if the module refuses with C(operator-locked).
  returned: success, or when refused for it
  type: dict
  sample:
    run_id: 2026-11-22-orders
    user: alice
    host: controller-1
    pid: 4711
    since: "2026-11-22T16:00:00Z"
document:
  description: The content of the record.
  returned: success
  type: dict
  sample:
    namespace: orders
    numbers:
      bound: "5000000"
bound_read:
  description: For the roles only. The store's C(number), and the time at which it was C(taken).
  returned: for O(state=taken) with O(observations), except in check mode
  type: dict
  version_added: 1.1.0
punch_scan:
  description: For the roles only. See RV(atlasdb.timelock.timestamp_info#module:punch_scan).
  returned: for O(state=noted) and O(state=released) with O(observations)
  type: dict
  version_added: 1.2.0
permits:
  description: For the roles only. Each node's permit of this epoch, for M(atlasdb.timelock.node_online).
  returned: for O(state=noted) and O(state=released) with O(observations)
  type: dict
  version_added: 1.0.0
left_out:
  description: For the roles only. The nodes of O(start) that are outside the election of the others, each with the
    reason.
  returned: with RV(permits)
  type: dict
  version_added: 1.0.0
msg:
  description: What was done with the lock, in a few sentences.
  returned: for O(state=freed)
  type: str
  sample: No run has the lock.
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: operator-locked
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.handover_record import ARGUMENT_SPEC, RULES, handover_record
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, handover_record, **RULES)


if __name__ == "__main__":
    main()
