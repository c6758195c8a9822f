#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timestamp_invalidate
short_description: Invalidate the timestamp bound of a store
version_added: 0.1.0
description:
  - Marks the bound as unusable, so that no embedded timestamp service can start on it. Keeps its value, in the same
    bytes that AtlasDB's own migration leaves. This is the point of no return of a handover.
  - The change is one transaction, or one conditional batch on Cassandra. It applies only if the bound is still
    O(expected_bound), and the run that took the proofs still has the service's lock. Every node must be proved offline,
    and TimeLock must be proved above the bound.
  - A store that a rollback has closed is invalidated in that same change, and is never open in between.
  - If the bound is already invalidated at O(expected_bound), the module succeeds, requires no proof, and changes
    nothing.
  - If the database's answer is lost, the module reads the store again before it reports a result.
options:
  expected_bound:
    description: The RV(atlasdb.timelock.timestamp_info#module:bound) from after the stop, in decimal digits.
    type: str
    required: true
  repair:
    description:
      - Whether to move a misplaced backup to where AtlasDB looks for it. An old manual procedure put the backup in
        column C(0x7472) of Cassandra's timestamp table.
      - Without this option, such a store is refused with C(bound-manual-backup).
      - O(expected_bound) must be the number in that column. The usual proofs are required.
    type: bool
    default: false
  again:
    description: For C(repair.yml). Invalidates a restored store without a stop, if the run has every node on record in
      the namespace of O(timelock_proof).
    type: bool
    default: false
    version_added: 1.1.0
  fresh_timestamp:
    description:
      - A new RV(atlasdb.timelock.timelock_info#module:fresh_timestamp), in decimal digits. Use it only if all
        nodes are on TimeLock while the bound is live, as after a backup of the store was restored. It must be above
        O(expected_bound).
      - The timestamps that clients have recorded in the table C(_punch) are then above O(expected_bound), and must be
        below this value. Otherwise the module refuses with C(bound-contradicted), because the bound may be too small.
      - This option is for manual use, and requires O(accept_unproven). A run takes the timestamp from O(timelock_proof)
        instead, but only if the record shows that a node was started to migrate itself and has not done so.
    type: str
  elapsed:
    description: For how many seconds the service has been down.
    type: float
    default: 0.0
  limit:
    description: The maximum downtime of the service while its bound is still active, in seconds. V(0) is no limit.
    type: float
    default: 0.0
extends_documentation_fragment:
  - atlasdb.timelock.kvs
  - atlasdb.timelock.proofs
  - atlasdb.timelock.attributes
seealso:
  - module: atlasdb.timelock.timelock_fast_forward
  - module: atlasdb.timelock.timestamp_restore
"""

EXAMPLES = r"""
- name: Invalidate the bound that TimeLock is now above
  atlasdb.timelock.timestamp_invalidate:
    kvs: "{{ orders_kvs }}"
    expected_bound: "{{ store.bound }}"
    nodes: "{{ groups.orders }}"
    offline_proofs: "{{ offline_proofs }}"
    timelock_proof: "{{ fast_forward.timelock_proof }}"

- name: By hand, without the playbooks
  atlasdb.timelock.timestamp_invalidate:
    kvs: "{{ orders_kvs }}"
    expected_bound: "5000000"
    accept_unproven: CHG-1234, all nodes were shut down and TimeLock was fast-forwarded by hand

- name: Again, where a backup of the store was restored under nodes that are on TimeLock
  atlasdb.timelock.timestamp_invalidate:
    kvs: "{{ orders_kvs }}"
    expected_bound: "{{ store.bound }}"
    fresh_timestamp: "{{ timelock.fresh_timestamp }}"
    accept_unproven: CHG-1236, a backup was restored, and all nodes are on TimeLock

- name: Repair what was done by hand on Cassandra
  atlasdb.timelock.timestamp_invalidate:
    kvs: "{{ orders_kvs }}"
    expected_bound: "{{ store.backup }}"
    repair: true
    accept_unproven: CHG-1235, the service has not started since it was migrated by hand
"""

RETURN = r"""
before:
  description: RV(state), RV(bound) and RV(backup) as they were before.
  returned: success
  type: dict
  sample: {state: active, bound: 5000000, backup: null}
state:
  description: The state, read back.
  returned: success
  type: str
  sample: invalidated
bound:
  description: The live bound, read back, or null.
  returned: success
  type: int
  sample: null
backup:
  description: The kept bound, read back, or null.
  returned: success
  type: int
  sample: 5000000
standbys:
  description:
    - The standbys of a PostgreSQL server, each with its C(name), whether it is C(synchronous), and whether it
      C(has_it). That is null if the login may not see the standby's position.
    - The module fails with C(kvs-standby-away) unless the synchronous ones have the state, also if it was there before.
      It waits three seconds for the others. Empty in check mode.
  returned: success
  type: list
  elements: dict
  sample: [{name: db2, synchronous: true, has_it: true}]
  version_added: 0.3.0
accepted_unproven:
  description: The reason that was given for going without proofs, or null.
  returned: success
  type: str
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: bound-moved
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.timestamp_invalidate import ARGUMENT_SPEC, RULES, timestamp_invalidate
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, timestamp_invalidate, **RULES)


if __name__ == "__main__":
    main()
