# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the rule in election.py about the embedded nodes that run now, and about those that a run may start."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from ... import sentences
from ...findings import ELECTION, PROOF_BASIS, build_note, build_unchecked_note
from ...gate.election import choose_one_election, judge_election, list_voters_with_hidden_quorum
from ...gate.second_service import SECOND_SERVICE_CODE
from ...readings import NOT_READ
from ...refusal import Refusal
from ...sources import EMBEDDED
from ...voters import LeaderBlock, Voter, strip_scheme
from ..action_plan import MIGRATE, ActionPlan
from ..facts import Findings, ServiceFacts
from ..nodes import EMBEDDED_MODES, HELD, Node
from ..service_state import ServiceState
from ..timestamp_sources import find_sources_of_removed_nodes
from .manual_migration import CONFIRM_ADVICE

ROLLBACK_CODE, _WORKLOAD_CODE = "reverse-multi-node", "workload-unsupported"
_STOP_ADVICE = (
    "Stop all nodes but one now, and keep them down and out of the service's group until the service is on TimeLock:"
    f" {sentences.SEE_ELECTIONS}"
)
_REPLACED_POD_ADVICE = (
    "An old pod runs beside the pod that replaces it. Wait until the old pod has ended. While the service is embedded, "
    "delete or evict no pod, and deploy only with the strategy Recreate. To assess the damage,"
    f" {sentences.SEE_ELECTIONS}"
)
_DEPLOY_MISSING_ADVICE = "Deploy the missing replicas or workloads again, with the same leader block."


def refuse_start_outside_election(name: str, reason: str) -> Refusal:
    """Return why the node ``name`` stays held while other nodes start on embedded timestamps."""
    found = f"{reason} {sentences.MUST_STAY_HELD.format(node=name)}"
    return Refusal(ROLLBACK_CODE, found, sentences.RETIRE_HELD_NODE)


def find_split_election(service: ServiceFacts) -> list[Refusal]:
    """Return an alarm if nodes that have their embedded files can lead at once, now or as soon as one starts."""
    if not (reason := service.split_of_embedded_nodes):
        return []
    found = f"{reason} Timestamps go back whenever two of them run."
    nodes = service.embedded_clients
    return [Refusal(SECOND_SERVICE_CODE, found, advise_scaling(nodes) or _advise_stop(nodes), ELECTION)]


def _advise_stop(nodes: Sequence[Node]) -> str:
    """Return which of the embedded ``nodes`` must stay down until a migration."""
    running_first = sorted(nodes, key=lambda node: not node.running)
    surplus = list_surplus([node.voter for node in running_first])
    if not surplus:
        return _STOP_ADVICE
    return sentences.KEEP_OUT_UNTIL_MIGRATED.format(nodes=", ".join(surplus))


def list_voters_of_restore(service: ServiceFacts) -> list[Voter]:
    """Return the nodes that may run if a migration or a rehearsal is undone. Those that have served come first."""
    is_too_late = service.is_bound_invalidated or service.state is ServiceState.ROLLING_BACK
    if is_too_late or not service.request.procedure.starts_embedded:
        return []
    nodes = sorted(service.embedded_clients, key=lambda node: not node.reading.was_running)
    sources = service.sources.nodes
    unread = [name for name in (*service.absent, *find_sources_of_removed_nodes(service)) if sources.get(name) != HELD]
    return [node.voter for node in nodes] + _list_unread_voters(service, unread)


def list_voters_of_rollback(service: ServiceFacts, left_out: Collection[str]) -> list[Voter]:
    """Return the nodes that may run after a rollback that does not start those ``left_out``.

    One of these starts all the same if it shares its file with another.
    """
    voters = [node.voter for node in service.readable_nodes]
    files = {voter.shared_file for voter in voters if voter.name not in left_out} - {""}
    unread = [*service.absent, *service.awaited_node_names * (not service.is_bound_live), *list_unlisted(service)]
    started = [voter for voter in voters if voter.name not in left_out or voter.shared_file in files]
    return started + _list_unread_voters(service, unread)


def list_unlisted(service: ServiceFacts) -> list[str]:
    """Return the nodes that have left the inventory, and may run with an embedded file according to the record."""
    listed = (*service.node_names, *service.absent)
    sources = service.sources.nodes
    return [name for name, source in sources.items() if source == EMBEDDED and name not in listed]


def _list_unread_voters(service: ServiceFacts, names: Iterable[str]) -> list[Voter]:
    return [service.sources.get_voter(name, NOT_READ) for name in names]


def find_nodes_outside_election(
    service: ServiceFacts, voters: Sequence[Voter], stop: Collection[str]
) -> dict[str, Refusal]:
    """Return which of the nodes to ``stop`` stay held, so that one election covers the rest of the ``voters``."""
    left_out = choose_one_election(voters, [voter.name for voter in voters if voter.name not in stop])
    held = [name for name in service.node_names if name in left_out and name in stop]
    return {name: refuse_start_outside_election(name, left_out[name]) for name in held}


def check_rollback_has_one_election(
    service: ServiceFacts, action_plan: ActionPlan, voters: Sequence[Voter]
) -> Findings:
    """Refuse a rollback after which one election would not cover the ``voters``, or placeholders hide whether it would.

    Nobody has used their values since the migration, so they may be gone, and a default for one node may apply.
    """
    if reason := judge_election(voters).split:
        nodes = [node for node in service.readable_nodes if node.name in [voter.name for voter in voters]]
        return [Refusal(ROLLBACK_CODE, reason, advise_scaling(nodes) or _advise_on_surplus(voters))]

    read = {node.name for node in service.readable_nodes if node.config.get("leader_block")}
    hidden = list_voters_with_hidden_quorum([voter for voter in voters if voter.name in read])
    if hidden and service.can_wait(action_plan):
        found = f"A placeholder in the former leader block of {', '.join(hidden)} hides whether two nodes can lead."
        do = "Check that each node would get the same leaders, and a quorumSize above half of them."
        refusal = Refusal(ROLLBACK_CODE, found, f"{do} Then {CONFIRM_ADVICE}")
        return _check_autoscalers(service, voters) + service.demand_proof(action_plan, refusal)
    return _check_autoscalers(service, voters) + _note_doubt(voters)


def list_surplus(voters: Sequence[Voter]) -> list[str]:
    """Return the ``voters`` without which one election covers the rest; empty if no such choice is known.

    All others stay, since a single node cannot win an election of three.
    """
    # The original is kept and its clone leaves, since the others reach only the original under that localServer.
    in_order = sorted(voters, key=lambda voter: not _is_at_its_local_server(voter))
    # Those that come first decide which election stays. So each list of leaders gets a turn, and the one wins that
    # keeps the most nodes.
    choices = []
    for leaders in dict.fromkeys(map(_get_leaders, in_order)):
        members = [voter for voter in in_order if _get_leaders(voter) == leaders]
        others = [voter for voter in in_order if _get_leaders(voter) != leaders]
        choices.append(list(choose_one_election([*members, *others], ())))
    surplus = min(choices, key=len, default=[])
    return surplus if len(surplus) < len(voters) else []


def _get_leaders(voter: Voter) -> frozenset[str]:
    return frozenset(voter.block.leaders if voter.block else ())


def _advise_on_surplus(voters: Sequence[Voter]) -> str:
    """Return which of the ``voters`` must leave before a rollback."""
    surplus = list_surplus(voters)
    return advise_on_leaving(surplus) if surplus else sentences.KEEP_ONE_NODE


def advise_on_leaving(names: Sequence[str]) -> str:
    """Return how these nodes leave the service."""
    return sentences.RETIRE.format(nodes=", ".join(names), them="them" if len(names) > 1 else "it")


def _is_at_its_local_server(voter: Voter) -> bool:
    """Return whether the localServer of ``voter`` has the node's name, or its address in the inventory."""
    if voter.block is None:
        return False
    host = strip_scheme(voter.block.local_server).rpartition(":")[0]
    return host in (voter.machine.lower(), voter.name.lower())


def check_nodes_can_elect(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Refuse a run that needs embedded nodes to serve, if all of them run and are too few to elect a leader.

    No start helps them, and their logs do not say what would.
    """
    needs_them_to_serve = service.requires_healthy_nodes or service.state is ServiceState.ROLLING_BACK
    are_all_started = all(node.mode in EMBEDDED_MODES and node.running for node in service.nodes)
    if not (needs_them_to_serve and are_all_started and service.is_bound_live and service.is_down):
        return []
    if not all(node.serving.may_be_stopped or node.workload for node in service.nodes):
        return []  # A node may be serving, with votes of nodes that the inventory lacks.
    votes = sum(node.replicas for node in service.nodes)
    if votes >= service.quorum:
        return []
    found = f"An election of {service.name} needs {service.quorum} nodes, and only {votes} can take part."
    has_workload = any(node.workload for node in service.nodes)
    do = _DEPLOY_MISSING_ADVICE if has_workload else sentences.SHRINK_ELECTION
    return [Refusal("inventory-node-missing", found, do)]


def check_restore_has_one_election(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a run that is to start embedded nodes which one election does not cover.

    A migration starts them only if it fails, and an abort has nothing better to do. Both leave some nodes held then.
    """
    voters = list_voters_of_restore(service) if action_plan.todo == MIGRATE else []
    request, reason = service.request, judge_election(voters).split
    if not reason:
        return _check_autoscalers(service, voters) + _note_doubt(voters)
    nodes = service.embedded_clients
    scale, left_out = advise_scaling(nodes), find_nodes_outside_election(service, voters, action_plan.stop)
    starts_none = all(name in left_out for name in action_plan.stop)
    if service.is_restored_by(action_plan):
        if starts_none:
            return [Refusal(ROLLBACK_CODE, reason, scale or sentences.RETIRE_HELD_NODE)]
        return [build_note(f"{why.found} {why.do.rstrip('.')}") for why in left_out.values()]
    has_workload = any(node.workload for node in nodes)
    if request.rehearsal or (starts_none and has_workload and not service.record.has_unfinished_run):
        code = _WORKLOAD_CODE if has_workload else SECOND_SERVICE_CODE
        return [Refusal(code, reason, scale or _advise_stop(nodes), ELECTION)]
    held = f" If the migration fails, {', '.join(left_out)} will stay held." if left_out else ""
    damage = f"timestamps may have gone back already: {sentences.SEE_ELECTIONS.rstrip('.')}"
    return [build_note(f"{reason}{held} This alone does not stop a run, but {damage}", PROOF_BASIS)]


def advise_scaling(nodes: Sequence[Node]) -> str | None:
    """Return how to be left with fewer pods, if the ``nodes`` are workloads or one of them has too many."""
    for node in nodes:
        voter = node.voter._replace(processes=max(node.replicas, node.issuing_processes))
        if node.workload and judge_election([voter]).split:
            if not judge_election([node.voter]).split:
                return _REPLACED_POD_ADVICE
            size = voter.block.size if voter.block and voter.block.shuts_out_strangers else 1
            if node.hold:
                return (
                    f"The workload is held, so leave its replicas as they are. Migrate it, and scale it to {size} "
                    "before any rollback."
                )
            return f"Scale {node.name} to {size}, also in its chart, and keep any autoscaler from raising that."
    if len(nodes) > 1 and all(node.workload for node in nodes):
        return f"Remove all workloads but {nodes[0].name} from the cluster and the inventory: {sentences.SEE_ELECTIONS}"
    return None


def _check_autoscalers(service: ServiceFacts, voters: Sequence[Voter]) -> Findings:
    """Refuse to start a workload to which an autoscaler can add a pod outside the election.

    The load of a starting JVM is enough to set it off.
    """
    findings: Findings = []
    for node in service.readable_nodes:
        for scaler, limit in node.workload.get("autoscalers", {}).items():
            spare = max(limit - node.replicas, 0)
            raised = [voter._replace(spare=spare) if voter.name == node.name else voter for voter in voters]
            if reason := judge_election(raised).split:
                do = f"Set the autoscaler's maxReplicas to {max(node.replicas, 1)} while the service is embedded."
                found = f"{scaler} may scale {node.name} to {limit} replicas. {reason}"
                findings.append(Refusal(_WORKLOAD_CODE, found, do))
    return findings


def _note_doubt(voters: Sequence[Voter]) -> Findings:
    """Return a note if the blocks that were read leave a doubt. The plan names a node that was not read elsewhere."""
    doubt = judge_election([voter for voter in voters if voter.block != LeaderBlock()]).doubt.rstrip(".")
    do = "Check that all nodes list the same leaders, with a quorumSize above half of them"
    return [build_unchecked_note(f"whether one election covers all embedded nodes. {doubt}. {do}")] if doubt else []
