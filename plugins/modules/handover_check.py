#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: handover_check
short_description: Check the results of one step of a handover before the next
version_added: 0.1.0
description:
  - Checks only the results of other modules. Connects to nothing and changes nothing.
  - No effect relies on this module alone. M(atlasdb.timelock.timestamp_invalidate),
    M(atlasdb.timelock.timestamp_restore) and M(atlasdb.timelock.node_online) take what they depend on as arguments, and
    refuse by themselves if a task was skipped.
options:
  that:
    description:
      - The checks to run, in order.
      - V(planned) - checks that O(plan), made again for one service, has no refusals.
      - V(timelock_above) - checks that O(fresh_timestamp) is above the store's backup in O(plan), and above the
        timestamps that TimeLock issued before.
      - V(nodes) - checks in O(results) that a step succeeded on each of O(nodes). Returns RV(proofs).
      - V(in_time) - checks that the service of O(plan) has been down for no longer than O(limit). Applies only while
        the store is active, and no node was started to migrate itself.
      - V(bound) - checks that O(store) has a usable bound, and that no other known timestamp is above it. If a node was
        started to migrate itself, the timestamps that it recorded must be below O(fresh_timestamp), if given. Returns
        RV(ts).
      - V(young) - reports  whether O(proofs) will still be valid in a moment. Never refuses. Returns RV(young).
      - V(handed_over) - checks that O(store) is invalidated at the bound in O(expected), that O(fresh_timestamp) is
        above that bound, and that the same run still has the lock. Returns RV(handover).
      - V(may_migrate_itself) - checks that O(store) still has the bound in O(expected), and that O(timelock_proof)
        shows TimeLock above that bound. O(proofs) must show all nodes of O(plan) offline, unless the store is already
        invalidated. All of this must be under the lock of O(run_id) and O(epoch). Returns RV(handover).
      - V(migrated_itself) - makes the check V(handed_over) after a client was started to migrate itself. The client's
        O(log) must also show the migration. Returns RV(handover).
      - V(way) - decides how to recover a service after a failed step. Compares the current O(store) with the earlier
        readings in O(plan) and O(expected). Uses O(plan) and O(starts) to see whether a node was already started.
        Returns RV(way).
      - V(left) - describes the state in which a failed service was left. Uses O(way), O(stops) and the O(results) of
        restoring O(nodes). Returns RV(words).
      - V(one_way) - checks that the record in O(lock) shows no unfinished run in a direction other than O(direction).
      - V(retreat) - decides how to recover a service whose rollback or rename (see O(direction)) failed in
        O(step). Returns RV(way).
      - V(reverse_to) - checks that O(fresh_timestamp) is above every timestamp in O(plan). Returns RV(at_least).
      - V(given_back) - checks that the bound of O(store) is live, closed and not below O(expected), and that O(run_id)
        has the lock in O(epoch). Returns RV(bound). If the bound is less than half of O(margin) above
        O(fresh_timestamp), returns RV(raise_to), or refuses if the bound was already O(raised).
      - V(uses_bound) - makes the check V(nodes). If O(store) is given, its bound must also have increased since
        O(expected).
      - V(rename_at) - checks that O(fresh_timestamp) is above every timestamp in O(plan). Returns RV(ts).
      - V(renamed) - checks that O(proofs) show all nodes of O(plan) offline, for the O(store) that was read back.
        O(timelock_proof) and O(fresh_timestamp) must show the new namespace above O(earlier). No client may have taken
        a timestamp from the old namespace between O(earlier) and O(later). All of this must be under the lock of
        O(run_id) and O(epoch). Returns RV(handover).
      - V(other_servers) - reports whether O(used) differs from O(servers). Never refuses. Returns RV(other_servers).
      - V(one_cluster) - checks that a server in O(used) names the leader that answered in O(later). O(nodes) is the one
        node that uses these servers.
    type: list
    elements: str
    choices:
      - planned
      - timelock_above
      - nodes
      - in_time
      - bound
      - young
      - handed_over
      - may_migrate_itself
      - migrated_itself
      - way
      - left
      - one_way
      - retreat
      - reverse_to
      - given_back
      - uses_bound
      - rename_at
      - renamed
      - other_servers
      - one_cluster
    required: true
  plan:
    description: A service of RV(atlasdb.timelock.fleet_plan#module:services).
    type: dict
  store:
    description: The store, as M(atlasdb.timelock.timestamp_info) returns it.
    type: dict
  expected:
    description: The result of M(atlasdb.timelock.timestamp_info) from which the final bound was read.
    type: dict
  fresh_timestamp:
    description: A new RV(atlasdb.timelock.timelock_info#module:fresh_timestamp), in decimal digits.
    type: str
  nodes:
    description: The names of the nodes that a step was for.
    type: list
    elements: str
    default: []
  results:
    description: The whole result of M(atlasdb.timelock.node_offline) or M(atlasdb.timelock.node_online) for each of
      O(nodes), in the same order. Empty for a node that was left out. For V(left),
      this is the result of restoring the node, or of configuring it before its start.
    type: list
    elements: dict
    default: []
  stops:
    description: The result of M(atlasdb.timelock.node_offline) for each of O(nodes), in order. Empty if none was tried.
    type: list
    elements: dict
    default: []
  starts:
    description: The result of M(atlasdb.timelock.node_online) for each of O(nodes), in order. Empty if none was tried.
    type: list
    elements: dict
    default: []
  proofs:
    description: The RV(atlasdb.timelock.node_offline#module:proofs) of each node, and then
      RV(atlasdb.timelock.kvs_sessions_info#module:proof).
    type: list
    elements: dict
    default: []
  max_proof_age:
    description: The maximum age of a proof when it is used, in seconds.
    type: float
    default: 300.0
  elapsed:
    description: For how many seconds the service has been down.
    type: float
  limit:
    description: The maximum downtime of the service, in seconds. V(0) is no limit.
    type: float
  moved:
    description: Whether the namespace advanced by more than the timestamps that the run itself took.
    type: bool
    default: true
  earlier:
    description: A result of M(atlasdb.timelock.timelock_info) with a fresh timestamp and its proof.
    type: dict
  later:
    description: A later result of M(atlasdb.timelock.timelock_info). For V(nodes), this is the result that O(moved)
      comes from, or the failure of that call.
    type: dict
  margin:
    description: How far the bound is to be above TimeLock, in decimal digits.
    type: str
  run_id:
    description: The run that must have the lock.
    type: str
  epoch:
    description: The RV(atlasdb.timelock.handover_record#module:epoch) of the run's lock.
    type: int
  timelock_proof:
    description:
      - The RV(atlasdb.timelock.timelock_fast_forward#module:timelock_proof), or a later
        RV(atlasdb.timelock.timelock_info#module:timelock_proof).
    type: dict
  direction:
    description: V(migrate), V(reverse) or V(rename).
    type: str
  step:
    description: The step that failed.
    type: str
  lock:
    description: The result of M(atlasdb.timelock.handover_record) that took the lock; empty where that was not tried.
    type: dict
  raised:
    description: The result of M(atlasdb.timelock.timestamp_restore) that raised the bound, where that was tried.
    type: dict
  way:
    description: The RV(way) that the earlier check V(way) returned.
    type: str
  playbook:
    description: The playbook of this run. It has no effect, since the verdict chooses the next command.
    type: str
    default: migrate.yml
  log:
    description:
      - The lines of a client's log about its own migration, for V(migrated_itself). Each starts with its line number
        and a colon, as from C(grep -n). By default the log is not checked.
    type: list
    elements: str
  log_before:
    description: The lines of O(log) from before the client's start, which are ignored.
    type: list
    elements: str
    default: []
  repairing:
    description:
      - The repair in progress, from RV(atlasdb.timelock.fleet_plan#module:services). The state under repair is then not
        refused.
    type: str
  accept_unproven:
    description: Why a proof may be missing.
    type: str
  used:
    description: The URLs of the TimeLock servers that a node uses.
    type: list
    elements: str
    default: []
  servers:
    description: The URLs of the TimeLock servers that the node should use.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - atlasdb.timelock.attributes
  - atlasdb.timelock.attributes.read_only
seealso:
  - module: atlasdb.timelock.fleet_plan
  - module: atlasdb.timelock.timestamp_invalidate
"""

EXAMPLES = r"""
- name: Refuse a bound that anything else contradicts
  atlasdb.timelock.handover_check:
    that: bound
    store: "{{ store }}"
  register: bound

- name: Check that every node is held and stopped
  atlasdb.timelock.handover_check:
    that: nodes
    nodes: [orders-1, orders-2, orders-3]
    results: "{{ ['orders-1', 'orders-2', 'orders-3'] | map('extract', hostvars) | map(attribute='offline',
      default={}) }}"
  register: gone
"""

RETURN = r"""
at:
  description: The time of the check, by the controller's clock, in seconds since 1970 (UTC).
  returned: always, by the action
  type: float
  sample: 1795780800.25
proofs:
  description: The proofs that the step took on the nodes, for V(nodes).
  returned: for O(that=nodes)
  type: list
  elements: dict
ts:
  description: The final bound, which no issued timestamp exceeds, in decimal digits.
  returned: for O(that=bound) and O(that=rename_at)
  type: str
  sample: "5000000"
ts_above:
  description: RV(ts) plus one, in decimal digits.
  returned: for O(that=bound)
  type: str
  sample: "5000001"
young:
  description: Whether all of O(proofs) will still be valid in a moment.
  returned: for O(that=young)
  type: bool
at_least:
  description: The minimum value of the restored bound, in decimal digits.
  returned: for O(that=reverse_to)
  type: str
  sample: "15000001"
bound:
  description: The restored bound, in decimal digits.
  returned: for O(that=given_back)
  type: str
raise_to:
  description: The value to raise the bound to, in decimal digits. Null if TimeLock is well below the bound.
  returned: for O(that=given_back)
  type: str
  sample: "15000001"
handover:
  description: The proof that M(atlasdb.timelock.node_online) requires to start a node on TimeLock, or on the new
    namespace.
  returned: for O(that=handed_over), O(that=may_migrate_itself), O(that=migrated_itself) and O(that=renamed)
  type: dict
accepted_unproven:
  description: As O(accept_unproven), where nodes had to be proved offline; else null.
  returned: for O(that=may_migrate_itself) and O(that=renamed)
  type: str
way:
  description:
    - How to recover the service after a failed step.
    - V(untouched) - the run never had the lock.
    - V(back) - the store is active.
    - V(forward) - the store is invalidated.
    - V(older) - the store is active, and its bound is below an earlier reading.
    - V(reactivated) - the store is active, and a node may already run on TimeLock.
    - V(itself) - the store is active, and a node may invalidate it at any moment.
    - V(repair) - the backup is still in a column that no client reads.
    - V(shut_out) - the old login of the nodes could not be enabled again.
    - V(unknown) - the store cannot be read, or its bound could not be raised.
    - For a rollback or a rename, V(back) means that the nodes run as before. V(as_left) and V(half_renamed)
      mean that the next run continues the work.
  returned: for O(that=way), O(that=retreat) and O(that=left)
  type: str
as_it_was:
  description: Whether the service is as it was before the run.
  returned: for O(that=left)
  type: bool
words:
  description: A message that describes the state in which the service was left.
  returned: for O(that=left)
  type: str
  sample: "restored: the service runs as before"
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: node-lost
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
other_servers:
  description: Whether O(used) differs from O(servers).
  returned: for V(other_servers)
  type: bool
"""

from ..module_utils.procedures.handover_check import ARGUMENT_SPEC, handover_check
from ..module_utils.run.operation import run_module


def main():
    """Run the module."""
    run_module(ARGUMENT_SPEC, handover_check)


if __name__ == "__main__":
    main()
