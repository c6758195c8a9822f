# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Brings what a run has read and proved before the gate, which keeps the record of the nodes and gives the permits."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..gate import changes as gate
from ..gate.sources import EMBEDDED, Sources, format_timelock_source
from ..gate.starts import has_stranger_taken_block, list_nodes_that_may_run
from ..operations.timestamp_info import timestamp_info
from ..planning.checks.second_service import describe_strangers
from ..proofs import Guard, stamp_now
from ..readings import NodeReading, StoreReading
from ..route import get_current_route
from ..run.operation import Caller, Result
from ..stores.record import RecordedRunState
from .coordinator import read_store_sessions, update_stored_run_state
from .node_progress import has_failed_by_itself, is_in_doubt, was_task_sent
from .step_input import StepInput


def collect_observations(
    inputs: StepInput, sessions: Result | None = None, *proofs: Result | None
) -> gate.Observations:
    """Return what the gate decides by: the probes' results so far, and the operator's word.

    ``sessions`` is a result of kvs_sessions_info. Of the further ``proofs``, the first is that of the target namespace.
    """
    context, nodes = inputs.context, {}
    results = map(inputs.key_results_by_node, (inputs.staged, inputs.offline, inputs.configured, inputs.online))
    for name, staged, stop, configured, start in zip(context.nodes, *(by_node.values() for by_node in results)):
        after = staged.get("after") or {}
        nodes[name] = NodeReading(**inputs.readings.get(name, {}))._replace(
            staged_source=EMBEDDED if after.get("mode") == EMBEDDED else format_timelock_source(after.get("namespace")),
            staged_sha256=staged.get("sha256"),
            has_failed_stop=has_failed_by_itself(stop) and stop["code"] != "hook-failed",
            was_told=was_task_sent(configured) or was_task_sent(start),
            is_in_doubt=is_in_doubt(configured, start),
        )
    of_stops = [proof for stop in inputs.offline for proof in stop.get("proofs") or ()]
    return gate.Observations(
        nodes,
        proofs=[*of_stops, *filter(None, [sessions and sessions["proof"], *proofs[1:]])],
        timelock_proof=proofs[0] if proofs else None,
        sessions=None if sessions is None else describe_strangers(sessions["sessions"], ()),
        # The operator may have named the nodes of other services too.
        confirmed_down=[name for name in inputs.confirmed_down if name in inputs.plan.confirmed_down],
        accept_unproven=context.accept_unproven,
        max_proof_age=context.max_proof_age,
        servers=context.timelock["servers"],
    )


def record_nodes(
    caller: Caller, inputs: StepInput, changes: RecordedRunState, state: str = "noted",
    seen: gate.Observations | None = None, **options: Any,
) -> Result:  # fmt: skip
    """Write the ``changes`` into the record, with what the gate makes of the run's observations."""
    observations = (seen or collect_observations(inputs)).as_data()
    return update_stored_run_state(caller, inputs.context, changes, state, observations=observations, **options)


def request_permits(
    caller: Caller,
    inputs: StepInput,
    start: gate.Start,
    seen: gate.Observations | None = None,
    changes: RecordedRunState | None = None,
) -> Result:
    """Have the gate record that nodes may ``start``; return the ``permits`` of this epoch, and who is ``left_out``."""
    if seen is None and start.source == EMBEDDED:
        seen = look_for_second_service(caller, inputs, timestamp_info(caller, kvs=inputs.context.kvs))
    return record_nodes(caller, inputs, changes or {}, seen=seen, start=start._asdict())


def foresee_sources(inputs: StepInput, store: StoreReading, seen: gate.Observations) -> Sources:
    """Return the sources that the run's next write would record."""
    return gate.update_sources(store, seen, Guard(inputs.context.run_id, inputs.context.epoch), stamp_now())


def look_for_second_service(caller: Caller, inputs: StepInput, store: Result) -> gate.Observations:
    """Return the observations, with the sessions of strangers if the ``store``'s bound has moved without a node."""
    seen, reading = collect_observations(inputs), StoreReading.from_result(store)
    sources = foresee_sources(inputs, reading, seen)
    if not has_stranger_taken_block(sources, reading, seen.nodes):
        return seen
    hosts = [inputs.hosts[name] for name in list_nodes_that_may_run(sources, seen.nodes) if name in inputs.hosts]
    own: Sequence[str] = [address for host in hosts for address in get_current_route().resolve_host(host)]
    return seen._replace(sessions=describe_strangers(read_store_sessions(caller, inputs, False)["sessions"], own))
