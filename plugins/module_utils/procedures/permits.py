# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Brings what a run has read and proved before the gate, which keeps the record of the nodes and gives the permits."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..gate.changes import Start
from ..gate.proof_rules import expire_readings, list_early_stops
from ..gate.recording import update_sources
from ..gate.second_service import has_unexplained_block
from ..gate.starts import list_nodes_that_may_run
from ..identity import Identity
from ..operations.timestamp_info import timestamp_info
from ..planning.action_plan import ACCEPT
from ..planning.checks.second_service import describe_strangers
from ..proofs import SESSIONS, Guard, stamp_now
from ..readings import SESSIONS_NOT_READ, BoundReading, NodeReading, Observations, SessionsReading, StoreReading
from ..route import get_current_route
from ..run.operation import Caller, Result
from ..sources import EMBEDDED, Sources, format_timelock_source
from ..stores.record import RecordedRunState
from .checks.migration import are_proofs_recent
from .coordinator import read_store_sessions, update_stored_run_state
from .node_progress import has_failed_by_itself, is_in_doubt, was_task_sent
from .results import LockReleaseResult
from .step_input import StepInput

_HOST_IS_CONNECTED = "kvs-session-open"
"""The code of a stop after which the node's process is gone, and something else on its host uses the store."""


def collect_observations(
    inputs: StepInput, sessions: Result | None = None, *proofs: Result | None, store: Result | None = None
) -> Observations:
    """Return what the gate decides by: the probes' results so far, and the operator's word.

    ``sessions`` is a result of kvs_sessions_info. Of the further ``proofs``, the first is that of the target namespace.
    ``store`` is the result of timestamp_info that the step has read itself.
    """
    context, client, nodes = inputs.context, inputs.plan.confirmed_client, {}
    results = map(inputs.key_results_by_node, (inputs.staged, inputs.offline, inputs.configured, inputs.online))
    for name, staged, stop, configured, start in zip(context.nodes, *(by_node.values() for by_node in results)):
        after = staged.get("after") or {}
        node = NodeReading(**inputs.readings.get(name, {}))
        nodes[name] = node._replace(
            # The node was read before its stop, and even a stop that has failed or lost its answer may have ended it.
            serves=node.serves and not was_task_sent(stop),
            staged_source=EMBEDDED if after.get("mode") == EMBEDDED else format_timelock_source(after.get("namespace")),
            staged_sha256=staged.get("sha256"),
            has_failed_stop=has_failed_by_itself(stop) and stop["code"] not in ("hook-failed", _HOST_IS_CONNECTED),
            was_told=was_task_sent(configured) or was_task_sent(start),
            is_in_doubt=is_in_doubt(configured, start),
        )
    of_stops = [proof for stop in inputs.offline for proof in stop.get("proofs") or ()]
    return Observations(
        nodes,
        proofs=[*of_stops, *filter(None, [sessions and sessions["proof"], *proofs[1:]])],
        timelock_proof=proofs[0] if proofs else None,
        sessions=_build_sessions_reading(inputs, sessions, ()) if sessions else SESSIONS_NOT_READ,
        bounds=_list_bounds(inputs, store or {}),
        # The operator may have named the nodes of other services too. The plan can drop a name, but add none.
        confirmed_down=[name for name in inputs.confirmed_down if name in inputs.plan.confirmed_down],
        confirmed_client=client if client in inputs.confirmed_down else None,
        accept_unproven=context.accept_unproven,
        accept_identity=context.accept_identity,
        max_proof_age=context.max_proof_age,
        servers=context.timelock["servers"],
        repairs=context.repair_action not in (None, ACCEPT),
    )


def _build_sessions_reading(inputs: StepInput, sessions: Result, own_addresses: Sequence[str]) -> SessionsReading:
    stops = inputs.key_results_by_node(inputs.offline)
    hosts = [name for name, stop in stops.items() if stop.get("code") == _HOST_IS_CONNECTED]
    clients = describe_strangers(sessions["sessions"], own_addresses, hosts)
    return SessionsReading(clients, sessions["taken"], sessions["gaps"])


def _list_bounds(inputs: StepInput, store: Result) -> list[BoundReading]:
    of_steps = [BoundReading(**one) for one in (inputs.lock.bound_read, inputs.decision.bound_read) if one]
    of_stores = (
        StoreReading.from_result(one).bound_reading for one in (inputs.bound.store, inputs.raised.store, store)
    )
    return [*of_steps, *filter(None, of_stores)]


def must_stop_again(inputs: StepInput, proofs: Sequence[Result]) -> bool:
    """Return whether the ``proofs`` of the stops are old, or do not show that no node has the final bound's block.

    A check of the sessions shows that too, unless it has a gap, or a waiver lets the next one have one.
    """
    if not are_proofs_recent(proofs, inputs.context.max_proof_age):
        return True
    bound = inputs.bound
    has_all_sessions = any(proof["kind"] == SESSIONS for proof in bound.proofs)
    if not bound.store or (has_all_sessions and not inputs.context.accept_unproven):
        return False
    return bool(list_early_stops(StoreReading.from_result(bound.store), collect_observations(inputs)))


def record_nodes(
    caller: Caller, inputs: StepInput, changes: RecordedRunState, state: str = "noted",
    seen: Observations | None = None, **options: Any,
) -> Result:  # fmt: skip
    """Write the ``changes`` into the record, with what the gate makes of the run's observations."""
    observations = (seen or collect_observations(inputs)).as_data()
    return update_stored_run_state(caller, inputs.context, changes, state, observations=observations, **options)


def record_embedded_ending(
    caller: Caller, inputs: StepInput, changes: RecordedRunState, kvs_identity: Identity | None = None
) -> LockReleaseResult:
    """Write the outcome of a run that leaves the service embedded, and release the lock.

    The write passes the gate, which adds the bound that the restarted nodes have taken. Any backup from before the run
    has a lower one.
    """
    released = record_nodes(caller, inputs, changes, "released", kvs_identity=kvs_identity)
    return LockReleaseResult.from_registered(released)


def request_permits(
    caller: Caller,
    inputs: StepInput,
    start: Start,
    seen: Observations | None = None,
    changes: RecordedRunState | None = None,
) -> Result:
    """Have the gate record that nodes may ``start``; return the ``permits`` of this epoch, and who is ``left_out``."""
    if seen is None and start.source == EMBEDDED:
        seen = look_for_second_service(caller, inputs, timestamp_info(caller, kvs=inputs.context.kvs))
    return record_nodes(caller, inputs, changes or {}, seen=seen, start=start._asdict())


def foresee_sources(inputs: StepInput, store: StoreReading, seen: Observations) -> Sources:
    """Return the sources that the run's next write would record."""
    return update_sources(store, seen, Guard(inputs.context.run_id, inputs.context.epoch), stamp_now())


def look_for_second_service(caller: Caller, inputs: StepInput, store: Result) -> Observations:
    """Return the observations, with the sessions of strangers if the ``store``'s bound has moved without a node."""
    seen, reading = collect_observations(inputs, store=store), StoreReading.from_result(store)
    seen = seen._replace(nodes=expire_readings(seen, stamp_now()))
    sources = foresee_sources(inputs, reading, seen)
    if not has_unexplained_block(sources, reading, seen.nodes):
        return seen
    own = _list_addresses(inputs, list_nodes_that_may_run(sources, seen.nodes))
    return seen._replace(sessions=_build_sessions_reading(inputs, read_store_sessions(caller, inputs, False), own))


def _list_addresses(inputs: StepInput, nodes: Sequence[str]) -> list[str]:
    """Return the addresses of the hosts and pods of the ``nodes``. A pod that is newer than the plan is a stranger."""
    hosts = [inputs.hosts[name] for name in nodes if name in inputs.hosts]
    of_hosts = [address for host in hosts for address in get_current_route().resolve_host(host)]
    of_pods = [address for name in nodes for address in inputs.pod_addresses.get(name, ())]
    return [*of_hosts, *of_pods]
