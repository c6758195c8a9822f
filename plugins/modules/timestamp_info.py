#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: timestamp_info
short_description: Read the timestamp bound of a store
version_added: 0.1.0
description:
  - Returns the timestamp bound in the store of an AtlasDB service, the identity of that database, and the
    record of earlier runs.
  - Changes nothing, and starts no embedded service.
  - Fails only if it cannot read the store. If the collection would not touch the bound, RV(code) and RV(reason) say
    why.
options:
  written:
    description:
      - Whether to also return the last timestamp that clients recorded, as RV(written). Each client writes a timestamp
        into the table C(_punch) once a minute, even while idle.
    type: bool
    default: false
    version_added: 0.2.0
  written_before:
    description:
      - An earlier result with RV(written), taken after all clients should have stopped. The module fails with
        C(timelock-not-quiet) if a client has written since.
    type: dict
    version_added: 0.2.0
  clocks_ahead:
    description: With O(written), the seconds by which the clock of each TimeLock server is ahead, as
      M(atlasdb.timelock.timelock_info) returns them. The entries of TimeLock's clients carry TimeLock's time.
    type: list
    elements: int
    default: []
    version_added: 0.3.0
  await_standbys:
    description:
      - Whether to wait until the standbys of a PostgreSQL server have the state that was read, and return RV(standbys).
        If there is a synchronous one, this commits a transaction that changes nothing. Not done in check mode.
    type: bool
    default: false
    version_added: 0.3.0
extends_documentation_fragment:
  - atlasdb.timelock.kvs
  - atlasdb.timelock.attributes
  - atlasdb.timelock.attributes.read_only
seealso:
  - module: atlasdb.timelock.timestamp_invalidate
  - module: atlasdb.timelock.timestamp_restore
"""

EXAMPLES = r"""
- name: Read the bound
  atlasdb.timelock.timestamp_info:
    kvs:
      type: postgres
      hosts: [db.example.com]
      database: orders
      user: orders
      password: "{{ vault_orders_password }}"
  register: store

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ store.state }} at {{ store.bound or store.backup }}: {{ store.reason or 'nothing to object to' }}"
"""

RETURN = r"""
state:
  description:
    - The state of the bound. It is V(active) if the bound is live, V(invalidated) if AtlasDB or this collection has
      invalidated it, V(absent) if there is no bound, and V(ambiguous) if the state is unclear.
  returned: success
  type: str
  sample: active
bound:
  description: The live bound, or null.
  returned: success
  type: int
  sample: 5000000
backup:
  description: The bound that was kept when it was invalidated, or null.
  returned: success
  type: int
code:
  description: The refusal code for this store, or null. After a failure, why the store could not be read.
  returned: always
  type: str
  sample: bound-ambiguous
reason:
  description: The explanation of RV(code), or null.
  returned: success
  type: str
  sample: public._timestamp has several rows
guarded:
  description: Whether an V(active) store is closed to AtlasDB's own migration, as a rollback leaves it.
  returned: success
  type: bool
  version_added: 0.6.0
fenced:
  description: Whether the bound is live, and the fence of an unfinished run is seen to lock the old login out.
  returned: success
  type: bool
  version_added: 1.1.0
punched:
  description: If the live bound has moved since an unfinished run recorded it, the time at which a client last wrote
    a timestamp of the new blocks into C(_punch), in seconds since 1970. Otherwise null.
  returned: success
  type: float
  version_added: 1.1.0
punch_scan:
  description:
    - For the roles only. Null unless C(_punch) had to be scanned, as on Cassandra with a partitioner that hashes its
      keys. A scan ends after about 3 seconds.
    - It has the C(highest) timestamp that was read, whether the scan C(is_whole), and when it was C(taken).
  returned: success
  type: dict
  version_added: 1.2.0
taken:
  description: The time just after the bound was read, by the controller's clocks.
  returned: success
  type: dict
  version_added: 1.1.0
empty_table:
  description: Whether the timestamp table is the expected one, but holds no bound.
  returned: success
  type: bool
  sample: false
corroboration:
  description: Timestamps that the store holds elsewhere. None may be above the live bound.
  returned: success
  type: list
  elements: dict
  contains:
    source:
      description: Where the timestamp was found.
      type: str
      sample: punch table
    number:
      description: The timestamp.
      type: int
identity:
  description: The unique identity of the store, and the C(position) of its log.
  returned: success
  type: dict
  sample:
    type: postgres
    system_identifier: "7711032148059542225"
    timeline: 1
    database: orders
    database_oid: 16385
    schema: public
    table: _timestamp
    table_oid: 16412
    position: 32459840
written:
  description:
    - The last entry that a client recorded. It has the C(timestamp), and as C(at) the time of its lock service in
      milliseconds since 1970. Null if there is no entry.
  returned: with O(written) or O(written_before), where it can be read
  type: dict
written_lately:
  description: The entries around the present time of each clock, which O(written_before) compares.
  returned: with RV(written)
  type: list
  elements: dict
  version_added: 0.3.0
filled:
  description:
    - The name of a service table that has rows, if the store has no bound or backup. Otherwise null. Such a store does
      not belong to a new service.
  returned: success
  type: str
missing_rights:
  description: The statements that grant the login the missing privileges for the handover. Empty if none are missing.
  returned: success
  type: list
  elements: str
  sample: [ALTER TABLE public._timestamp OWNER TO orders]
record_at_risk:
  description:
    - The risk that the record of runs is lost while the service's data survives. C(found) gives the cause, and C(do)
      the remedy. Null if there is no such risk.
  returned: success
  type: dict
standbys:
  description:
    - The standbys of a PostgreSQL server, each with its C(name), whether it is C(synchronous), and whether it
      C(has_it). That is null if the login may not see the standby's position.
    - The module fails with C(kvs-standby-away) unless the synchronous ones have the state.
  returned: with O(await_standbys)
  type: list
  elements: dict
  sample: [{name: db2, synchronous: true, has_it: true}]
  version_added: 0.3.0
replication:
  description:
    - What the standbys and publications of a PostgreSQL server mean for a run. Each finding has C(found), C(do), and
      what it C(concerns), which is V(any run), V(way back) (a rollback) or V(the store). With a C(code) it is a reason
      to refuse.
    - A finding about a skipped check has the C(kind) V(unchecked).
  returned: success
  type: list
  elements: dict
  version_added: 0.3.0
record:
  description: The record of earlier runs, with the C(epoch) and C(holder) of the lock. Null if there is no record.
  returned: success
  type: dict
found:
  description: Why the module could not read the store, in a sentence with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""

from ..module_utils.operations.timestamp_info import ARGUMENT_SPEC, timestamp_info
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, timestamp_info)


if __name__ == "__main__":
    main()
