# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says what a large jump of a service's timestamps costs, and refuses an operator's number that is far too high.

AtlasDB's targeted sweep reads one row for each ten million timestamps between two writes, one after the other, for each
shard. It saves no progress meanwhile (SweepableTimestamps.nextSweepablePartition). No jump can be undone.
"""

from __future__ import annotations

from ...findings import build_accepted_risk_note, build_note
from ...refusal import Refusal
from ..action_plan import MIGRATE, ActionPlan
from ..facts import Findings, ServiceFacts

COSTLY_JUMP = 10**12
"""The plan names the cost of a larger jump. This one takes the sweep half an hour."""
LARGEST_UNCONFIRMED_JUMP = 10**14
"""An operator's number that is further above all that was read needs a reason. This takes the sweep two days."""

BOTH_SIDES = "A number that is too low corrupts the data, and one that is far too high stalls AtlasDB's sweep."
"""The sentence that goes with each advice to choose a number."""

_TIMESTAMPS_OF_A_READ = 10_000_000
_DEFAULT_SHARDS = 16
_READS_A_SECOND = 942
"""Measured with AtlasDB 0.1175.0 on PostgreSQL."""


def check_jump(service: ServiceFacts, target: int, named: int = 0) -> Findings:
    """Return a note on the cost of a jump to above ``target``, or refuse the operator's ``named`` number in it.

    Only timelock_highest_issued is refused. A number on record counts as read, so a run that has begun can be resumed.
    """
    of_rollback = int(service.record.document.get("highest_issued") or 0)
    highest = max(service.store_reading.highest, _get_highest_of_timelock(service), of_rollback)
    if named - highest <= LARGEST_UNCONFIRMED_JUMP:
        return _note_cost(service, target)
    found = f"timelock_highest_issued is {named}, but the highest number that the run has read is {highest}."
    if reason := service.request.accept_jump:
        return [build_accepted_risk_note(reason, found), *_note_cost(service, target)]
    return [Refusal("jump-too-large", f"{found} That needs timelock_accept_jump. {_describe_cost(named - highest)}.")]


def _note_cost(service: ServiceFacts, target: int) -> Findings:
    """Return a note on the cost if the service's next timestamps are above ``target``, and that is a large jump."""
    last = _find_last_used(service)
    if target - last <= COSTLY_JUMP:
        return []
    return [build_note(f"the timestamps jump from {last} to above {target}. {_describe_cost(target - last)}")]


def note_jump_to_namespace(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return a note on the cost if a migration takes the service to a namespace that is far ahead of its store."""
    if action_plan.todo != MIGRATE or not service.is_bound_live or service.fresh_timestamp is None:
        return []
    return _note_cost(service, service.fresh_timestamp)


def _get_highest_of_timelock(service: ServiceFacts) -> int:
    """Return the highest timestamp that TimeLock has given the plan for a namespace of the service; 0 if none."""
    namespaces = {service.namespace, *service.record.namespaces}
    return max(service.timelock.get_fresh_timestamp(namespace) or 0 for namespace in namespaces)


def _find_last_used(service: ServiceFacts) -> int:
    """Return about where the store's data ends, which is where the sweep begins to cross a jump.

    The number of a repair on record does not count: that repair may have died before its jump.
    """
    store = service.store_reading
    if store.witnesses or service.is_bound_live:
        return max(store.number, *store.witnesses, 0)
    # Without _punch, only TimeLock shows how far the service has counted since the invalidation.
    return max(store.number, store.get_recorded("fresh"), _get_highest_of_timelock(service))


def _describe_cost(jump: int) -> str:
    reads = jump // _TIMESTAMPS_OF_A_READ
    duration = _format_duration(reads * _DEFAULT_SHARDS / _READS_A_SECOND)
    return (
        f"That jump cannot be undone, and AtlasDB's targeted sweep stands still until it has crossed it: {reads:,}"
        f" reads for each shard, or about {duration} for {_DEFAULT_SHARDS} shards at {_READS_A_SECOND} reads a second"
    )


def _format_duration(seconds: float) -> str:
    minutes = seconds / 60
    if minutes < 120:
        return f"{minutes:.0f} minutes"
    hours = minutes / 60
    if hours < 72:
        return f"{hours:.0f} hours"
    return f"{hours / 24:,.0f} days"
