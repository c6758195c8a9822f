#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timestamp_restore
short_description: Make the timestamp bound of a store live again
version_added: 0.1.0
description:
  - Makes the bound live at O(at_least) or higher, so that an embedded timestamp service can start on it. The new bound
    is above the kept bound, above every number on record, and not below the timestamp of O(timelock_proof).
  - An active bound below O(at_least) is raised, which needs no proof from TimeLock. Any other active bound keeps its
    number. If its store is closed, the call B(opens) it, unless you set O(raise_only) or O(guarded).
  - The module refuses with C(bound-contradicted) if O(at_least) and O(timelock_proof) are below a timestamp in the
    table C(_punch), or below one that the record has from TimeLock. Only a raise of an active bound by exactly 1 is
    exempt.
  - If the service has moved to TimeLock and its nodes are not proved stopped, the module watches C(_punch) for
    O(idle_seconds), unless the store lists its sessions and has none. It refuses with C(timelock-not-quiet) if a
    client writes.
  - A bound is never lowered. It is never reset to an earlier value, because a leftover process would continue from
    exactly that value.
  - The change is one transaction. It applies only if the run that took the proofs still has the service's lock, and
    every node is proved offline.
  - If the database's answer is lost, the module reads the store again before it reports a result.
options:
  at_least:
    description: The minimum of the new bound, in decimal digits. One that is too low corrupts the data. One that is far
      too high stalls AtlasDB's sweep, and the module does not refuse it.
    type: str
    required: true
  raise_only:
    description:
      - Whether to refuse an invalidated bound with C(bound-moved), instead of making it live again. Use this to raise a
        live bound, so that an invalidation still in flight can never apply.
      - A closed store stays closed. With O(guarded), an open one is closed, which needs no O(node_proofs).
    type: bool
    default: false
  guarded:
    description:
      - Whether to leave the store closed. The embedded service works with a closed store, but AtlasDB's own migration
        refuses it. So a node that still starts on TimeLock cannot migrate the store again.
      - On PostgreSQL the mark of a closed store is a second column without a value. On Cassandra it is the kept bound
        beside the live one.
      - Closing requires a V(configured) proof in O(node_proofs) for each of O(nodes).
      - If V(false), and without O(raise_only), a closed store whose bound is at least O(at_least) is opened to
        AtlasDB's own migration, and its bound is not changed. Opening requires a V(serving) proof for each of O(nodes),
        and needs no O(offline_proofs). A call that raises the bound never opens the store.
      - A client with a file for TimeLock and C(initializeAsync) waits on a closed store, and migrates it once it is
        opened. So the module first watches C(_punch) for O(idle_seconds), also in check mode. It refuses with
        C(kvs-client-waiting) if a client writes a timestamp that is not the embedded service's.
      - Without V(serving) proofs it also refuses, with C(proof-missing), if fewer clients write than may be running.
        Those are counted by the addresses of their sessions, or else by O(nodes), or else by the nodes on record.
        O(accept_unproven) waives neither check.
    type: bool
    default: false
  node_proofs:
    description: The RV(atlasdb.timelock.node_online#module:proofs) of all nodes.
    type: list
    elements: dict
    default: []
  timelock_lost:
    description:
      - Whether TimeLock is lost, so that no O(timelock_proof) is available. O(at_least) is then the only information on
        the timestamps that TimeLock issued. All other proofs are still required.
    type: bool
    default: false
extends_documentation_fragment:
  - atlasdb.timelock.kvs
  - atlasdb.timelock.proofs
  - atlasdb.timelock.proofs.opening
  - atlasdb.timelock.attributes
seealso:
  - module: atlasdb.timelock.timestamp_invalidate
"""

EXAMPLES = r"""
- name: Roll the bound back to the embedded service
  atlasdb.timelock.timestamp_restore:
    kvs: "{{ orders_kvs }}"
    at_least: "{{ timelock_now.timelock_proof.fresh_timestamp }}"
    nodes: "{{ groups.orders }}"
    offline_proofs: "{{ offline_proofs }}"
    timelock_proof: "{{ timelock_now.timelock_proof }}"
"""

RETURN = r"""
before:
  description: RV(state), RV(bound) and RV(backup) as they were before.
  returned: success
  type: dict
  sample: {state: invalidated, bound: null, backup: 5000000}
state:
  description: The state, read back.
  returned: success
  type: str
  sample: active
bound:
  description: The live bound, read back, or null.
  returned: success
  type: int
  sample: 7000001
backup:
  description: The kept bound, read back, or null.
  returned: success
  type: int
  sample: null
guarded:
  description: Whether the store is closed, as read back. See O(guarded).
  returned: success
  type: bool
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
  sample: timelock-behind
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.timestamp_restore import ARGUMENT_SPEC, timestamp_restore
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, timestamp_restore)


if __name__ == "__main__":
    main()
