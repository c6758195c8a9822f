#!/usr/bin/python
# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: handover_step
short_description: For the roles only. Take a step of a handover as the coordinator of a service
version_added: 0.2.0
description:
  - The role C(timelock) calls this module for a service's first node, its coordinator, with the arguments of each step.
    In your own playbooks, use the modules that a step consists of.
  - Without O(known), each option that is left out defaults to what the role has registered for it.
  - A step checks the current state, and does what O(step) says only if that state still holds. It writes to the record
    and the journal. It has at most one effect.
options:
  step:
    description: The step to take.
    type: str
    choices:
      lock: Takes the service's lock, unless the plan refuses anything. Returns RV(epoch), RV(holder) and RV(document).
      prepare: Writes the intent into the record, and then asks TimeLock for the namespace. Returns RV(document) and
        RV(parts).
      staged: Checks that every node has its new configuration staged. Returns RV(at).
      gone: Checks that every node is held and stopped. Returns RV(proofs) and RV(young).
      shut_out: Disables the old login, and ends its sessions (M(atlasdb.timelock.kvs_login)).
      let_in: Enables the old login again.
      read: Proves that nobody uses the store, and reads the final bound (M(atlasdb.timelock.timestamp_info)). Returns
        RV(ts), RV(store) and RV(proofs).
      fast_forward: Fast-forwards TimeLock above the final bound (M(atlasdb.timelock.timelock_fast_forward)). Returns
        RV(fresh_timestamp), RV(timelock_proof) and RV(young).
      invalidate: Proves again that nobody uses the store, and invalidates it at the final bound
        (M(atlasdb.timelock.timestamp_invalidate)). Returns RV(proofs).
      read_back: Reads store and TimeLock, and records that nodes may start. Returns RV(handover) and RV(nodes).
      restart_first: Waits until the first node takes timestamps from TimeLock. Returns RV(fresh_timestamp),
        RV(hooks_undone), RV(starts), and RV(nodes) or RV(next).
      let_migrate: Records that a client may invalidate the store itself. The conditions are the same as for
        V(invalidate). Returns RV(first_handover) and RV(timelock_proof).
      open_for_client: Opens a store that a rollback has closed, with the proofs of V(let_migrate).
      migrated: Waits until the client has invalidated the store, and takes timestamps from TimeLock. Returns RV(store)
        and RV(fresh_timestamp).
      report: Checks that the other nodes serve, records the outcome, and releases the lock. Returns RV(epoch).
      quiet_stop: Proves that nobody uses the store, nor the namespace that the service leaves. Returns RV(proofs),
        RV(left), RV(written) and RV(young).
      reverse_restore: Checks that every node has its embedded configuration, and makes the bound live above the last
        timestamp of TimeLock (M(atlasdb.timelock.timestamp_restore)). Returns RV(bound) and RV(configured).
      reverse_raise: Reads the bound back, and raises it if TimeLock has come close to it. Returns RV(bound),
        RV(set_to), RV(store) and RV(given_out).
      reverse_start_first: Waits until the nodes take timestamps from the restored bound.
      reverse_start_others: Checks that every node serves. Returns RV(proofs) and RV(young).
      reverse_open: Opens the store to the client's own migration, if C(timelock_reverse_opens_store) is set.
      reverse_report: Records the outcome, and releases the lock. Returns RV(epoch).
      rename_read: Takes the last timestamp of the old namespace, and records it. Returns RV(ts) and RV(left).
      rename_read_back: Reads the store and both namespaces, and returns RV(handover).
      turn: Lets the next node restart, unless it may serve and the service cannot spare it. Returns RV(turn).
      permit_former_list: Renews RV(permits) for a node that has staged its former list of servers again.
      list_report: Checks that every node serves, records the list, and releases the lock. Returns RV(epoch).
      as_before: Checks in a rehearsal that no held node could start, and that the store is unchanged. Returns
        RV(nodes).
      rehearsal_report: Checks that every node serves, records the times, and releases the lock. Returns RV(epoch).
      repair_raise: Proves that nobody uses the store, and raises the bound. Returns RV(bound).
      repair_forward: Fast-forwards TimeLock above the repair's number. Returns RV(timelock_proof).
      repair_invalidate: Invalidates a restored store again.
      repair_open: Opens a closed store, unless a client waits to migrate it.
      repair_report: Records the end of a repair, and releases the lock. Returns RV(epoch).
      check_restorable: Checks that a service which is aborted can be restored. Returns RV(nodes).
      abort_report: Checks that every node is restored, records that, and releases the lock. Returns RV(epoch).
      decide: Decides whether a service is restored, rolled back or stays held after a failed step. Returns RV(way),
        RV(nodes) and RV(turns_back).
      allow_restore: Records that the nodes may start as before. Returns RV(way) and RV(nodes), as V(decide) does.
      record_recovery: Describes and records the state in which the failed service was left. Returns RV(words),
        RV(as_it_was) and RV(turns_back).
      invalidate_instead: Invalidates the store if the client that was to do so has been held again.
      unlock: Releases the lock of a run that rolls back. Returns RV(epoch).
      watch: Waits until the nodes should have served for long enough.
      steady: Checks that every node still serves, and has not been restarted.
      go_back: The former name of V(check_restorable).
      back_report: The former name of V(abort_report).
      put_back: The former name of V(decide).
      let_back: The former name of V(allow_restore).
      leave: The former name of V(record_recovery).
      give_up: The former name of V(invalidate_instead).
    required: true
  known:
    description: What is known of the service, from P(atlasdb.timelock.known_so_far#filter).
    type: dict
  staged:
    description: The result of M(atlasdb.timelock.client_config) for each node.
    type: list
    elements: dict
    version_added: 0.3.0
  host_looks:
    description: As O(atlasdb.timelock.kvs_sessions_info#module:host_looks).
    type: list
    elements: dict
  stopped:
    description: The result of M(atlasdb.timelock.node_offline) for each node, in the plan's order.
    type: list
    elements: dict
  configured:
    description: The results of M(atlasdb.timelock.node_online) from giving each node its embedded configuration.
    type: list
    elements: dict
  started:
    description: The results of M(atlasdb.timelock.node_online) from starting each node.
    type: list
    elements: dict
  put_back:
    description: The results of M(atlasdb.timelock.node_online) from restoring each node.
    type: list
    elements: dict
  tried:
    description: The results of M(atlasdb.timelock.node_offline) from testing each node's hold.
    type: list
    elements: dict
    version_added: 0.3.0
  sights:
    description: Whether each node serves, from P(atlasdb.timelock.node_results#filter).
    type: list
    elements: dict
    version_added: 0.3.0
  turn:
    description: For O(step=turn), how many turns have been taken.
    type: int
    version_added: 0.3.0
  lock:
    description: The result of the step V(lock).
    type: dict
  quiet:
    description: The result of the step V(quiet_stop).
    type: dict
  read:
    description: The result of the step V(read) or V(rename_read).
    type: dict
  forwarded:
    description: The result of the step V(fast_forward).
    type: dict
  invalidated:
    description: The result of the step V(invalidate).
    type: dict
  restored:
    description: The result of the step V(reverse_restore).
    type: dict
  read_back:
    description: The result of the last step before a node starts.
    type: dict
  serving:
    description: The result of the last step that confirmed that nodes serve.
    type: dict
  failure:
    description: The step that failed, and whether its outcome is known.
    type: dict
  chosen:
    description: The result of the step V(decide).
    type: dict
  released:
    description: The result of the step that has released the lock.
    type: dict
    version_added: 0.4.0
  let_in:
    description: The result of M(atlasdb.timelock.kvs_login), if it was called to enable the old login again.
    type: dict
extends_documentation_fragment: [atlasdb.timelock.attributes, atlasdb.timelock.roles_only]
attributes:
  check_mode:
    description: Behaves like the modules that the step calls.
    support: full
  diff_mode:
    description: Shows the changes of the step, in order.
    support: full
seealso:
  - module: atlasdb.timelock.handover_check
"""

EXAMPLES = r"""
- name: Read the final bound
  atlasdb.timelock.handover_step:
    step: read
  register: timelock_bound
"""

RETURN = r"""
parts:
  description: For each node, its part in the later steps.
  returned: for O(step=prepare)
  type: dict
at:
  description: When the outage began, in seconds since 1970.
  returned: for O(step=staged)
  type: float
turn:
  description: O(turn), once that turn is given.
  returned: for O(step=turn)
  type: int
bound_read:
  description: The store's C(number), and the time at which it was C(taken). For O(step=decide) it is null unless an
    unknown client may have taken a block.
  returned: for O(step=lock) and O(step=decide)
  type: dict
  version_added: 1.1.0
punch_scan:
  description: The outage's RV(atlasdb.timelock.timestamp_info#module:punch_scan), which later steps use too.
  returned: if this step or an earlier one has scanned C(_punch) after the stop
  type: dict
  version_added: 1.2.0
repeated:
  description: A sentence on each check that the step has repeated.
  returned: if there is one
  type: list
  elements: str
  version_added: 2.0.0
second_attempt:
  description: Why the run takes the procedure's steps once more; null if it does not.
  returned: for O(step=record_recovery)
  type: str
  version_added: 2.0.0
turns_back:
  description: Whether the run rolls back by itself.
  returned: for O(step=decide) and O(step=record_recovery)
  type: bool
serving:
  description: Null. Only the run's last reading says which nodes serve.
  returned: for O(step=record_recovery)
  type: list
  elements: str
ended:
  description: When the step ended, in seconds since 1970.
  returned: always
  type: float
steady_seconds:
  description: For how long after RV(ended) the nodes must serve, if this was the last step.
  returned: always
  type: float
hooks_undone:
  description: The canary nodes whose after-start hook has failed, each with the reason.
  returned: for O(step=restart_first) and O(step=migrated)
  type: list
  elements: str
untried:
  description: The results of the canary nodes that have failed. The other nodes still start.
  returned: for O(step=restart_first) and O(step=migrated)
  type: list
  elements: dict
starts:
  description: The result of each node that was told to start so far, by its name.
  returned: for O(step=restart_first) and O(step=migrated)
  type: dict
  version_added: 0.5.0
next:
  description: The nodes to try next, if none serves yet.
  returned: for O(step=restart_first) and O(step=migrated)
  type: list
  elements: str
  version_added: 0.5.0
nodes_down:
  description: For each node that does not serve, its own failure, or why it had to wait.
  returned: for O(step=record_recovery)
  type: dict
  version_added: 0.5.0
set_to:
  description: The bound that the rollback has set, in decimal digits. Nodes that run may have raised it since.
  returned: for O(step=reverse_raise)
  type: str
epoch:
  description: The epoch of the lock.
  returned: where the lock is taken or released
  type: int
  sample: 3
holder:
  description: Who has the lock, as M(atlasdb.timelock.handover_record) returns it.
  returned: for O(step=lock)
  type: dict
document:
  description: The content of the record.
  returned: for O(step=lock) and O(step=prepare)
  type: dict
ts:
  description: The final bound, which no issued timestamp exceeds, in decimal digits.
  returned: for O(step=read) and O(step=rename_read)
  type: str
  sample: "5000000"
ts_above:
  description: RV(ts) plus one, in decimal digits.
  returned: for O(step=read)
  type: str
  sample: "5000001"
store:
  description: The store as it was last read, as M(atlasdb.timelock.timestamp_info) returns it.
  returned: where it was read, even if a later check refuses
  type: dict
proofs:
  description: The step's proofs that each node is stopped or serves, and that no other client has a session.
  returned: where there are any
  type: list
  elements: dict
unchecked:
  description: A sentence for each check that could not be repeated after the invalidation.
  returned: where there are any
  type: list
  elements: str
fresh_timestamp:
  description: A timestamp that TimeLock has just issued.
  returned: where it was requested
  type: int
  sample: 5000002
leader:
  description: The server that issued RV(fresh_timestamp).
  returned: for O(step=read_back), O(step=rename_read_back) and O(step=let_migrate)
  type: str
timelock_proof:
  description: The proof that TimeLock is above the final bound.
  returned: for O(step=fast_forward) and O(step=let_migrate)
  type: dict
young:
  description: Whether the proofs will still be valid at the next effect.
  returned: for O(step=gone), O(step=fast_forward), O(step=quiet_stop) and O(step=reverse_start_others)
  type: bool
accepted_unproven:
  description: The reason that was given for going without proofs, or null.
  returned: for steps that require proofs
  type: str
handover:
  description: The proof that M(atlasdb.timelock.node_online) requires to start a node on TimeLock.
  returned: for O(step=read_back) and O(step=rename_read_back)
  type: dict
first_handover:
  description: Like RV(handover), but for the one node whose client will invalidate the store.
  returned: for O(step=let_migrate)
  type: dict
left:
  description: The namespace that the service leaves, as M(atlasdb.timelock.timelock_info) returns it.
  returned: for O(step=quiet_stop) and O(step=rename_read), unless TimeLock is lost
  type: dict
idle:
  description: RV(left) and RV(written) of an idle period that is under way. A rollback or a rename goes on with it.
  returned: for O(step=prepare), O(step=read_back), O(step=rename_read_back) and O(step=let_migrate)
  type: dict
written:
  description: The state of the store, with the last timestamp that clients recorded.
  returned: for O(step=quiet_stop), where the store may not show every client
  type: dict
bound:
  description: The bound that is live.
  returned: for O(step=reverse_restore) and O(step=reverse_raise)
  type: int
  sample: 15000002
configured:
  description: The proofs that each node has its embedded configuration.
  returned: for O(step=reverse_restore)
  type: list
  elements: dict
given_out:
  description: The highest timestamp that TimeLock issued, in decimal digits.
  returned: for O(step=reverse_raise)
  type: str
  sample: "5000002"
way:
  description: How the service is, or was, recovered after a failed step. See
    RV(atlasdb.timelock.handover_check#module:way). The nodes stay held with V(elsewhere) (an unreachable node may use
    another timestamp source) and with V(not_on_record) (the record could not be written).
  returned: for O(step=decide) and O(step=record_recovery)
  type: str
  sample: back
nodes:
  description: The nodes that may be started next or restored.
  returned: for each step after which nodes get a file or start
  type: list
  elements: str
permits:
  description: Each node's permit of this epoch, as M(atlasdb.timelock.handover_record) returns it.
  returned: with RV(nodes)
  type: dict
  version_added: 1.0.0
left_out:
  description: The nodes that stay held since they are outside the election of the others, each with its refusal.
  returned: for O(step=allow_restore) and O(step=check_restorable)
  type: dict
  version_added: 1.0.0
as_it_was:
  description: Whether the service is as it was before the run.
  returned: for O(step=record_recovery)
  type: bool
words:
  description: A message that says what the run has done with the failed service.
  returned: for O(step=record_recovery)
  type: str
words_if_serving:
  description: The message that replaces RV(words) if the last reading finds the service as it was. Null if none does.
  returned: for O(step=record_recovery)
  type: str
step:
  description: The step that a refusal belongs to, if it is not O(step).
  returned: when refused
  type: str
code:
  description: The refusal code.
  returned: when refused
  type: str
  sample: bound-contradicted
found:
  description: What was found, with its values.
  returned: when refused
  type: str
do:
  description: What to do next.
  returned: when refused
  type: str
"""
