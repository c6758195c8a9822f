# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a rename that differ from those of a migration: TS is the last timestamp of the old namespace."""

from __future__ import annotations

from ..operations.timestamp_info import timestamp_info
from .checks.start_proofs import Evidence, rename_at, renamed
from .coordinator import Coordinator, update_record
from .leave_namespace import ask_old_namespace, highest_issued, highest_of_namespaces, take_last_timestamp
from .migrate import let_start, read_back_both
from .results import Bound, ReadBackWithHandover
from .standing import prove_gone, taking_part
from .step_input import StepInput


def rename_read(caller: Coordinator, inputs: StepInput) -> Bound:
    """Take the last timestamp of the old namespace, which is TS, and write it into the record."""
    context = inputs.context
    bound = caller.begin(Bound(store=timestamp_info(caller, kvs=context.kvs)))
    bound.left = take_last_timestamp(caller, context, inputs.idle.proved())
    highest = highest_of_namespaces(caller, context, highest_issued(context, bound.left))
    bound.ts, bound.proofs = str(rename_at(inputs.plan, highest)), inputs.idle.proved().proofs
    update_record(caller, context, {"numbers": {"fresh": bound.ts}})
    return bound


def rename_read_back(caller: Coordinator, inputs: StepInput) -> ReadBackWithHandover:
    """Read the store and both namespaces.

    A node needs the resulting ``handover`` to start on the new namespace. It proves that the new namespace is above TS,
    and that the old one has issued no timestamp meanwhile.
    """
    context, found = inputs.context, caller.begin(ReadBackWithHandover())
    read_back_both(caller, inputs, found)
    found.proofs += prove_gone(inputs)
    later = ask_old_namespace(caller, context)
    # The store is read again, since the sessions were checked at a later position than the previous read.
    found.store = timestamp_info(caller, kvs=context.kvs)
    evidence = Evidence.of(context, found, inputs.forwarded.timelock_proof)
    offline = taking_part(inputs, context.nodes) if context.outage.all_are_down else None
    start = renamed(inputs.plan, evidence, offline, found.fresh_timestamp or 0, inputs.bound.left or {}, later or {})
    found.nodes = let_start(caller, inputs, {})
    found.handover, found.accepted_unproven = start
    return found
