# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of each node by itself: that it was read, runs, and is seen by the probes that must prove it stopped."""

from __future__ import annotations

from collections.abc import Sequence

from ... import sentences
from ...bound import ACTIVE
from ...findings import DRY_RUN, MISSING_PORT, NODE_RESTART, Finding, build_note
from ...node.failed_start.kinds import ADVICE_BY_KIND, HEALTH_TIMEOUT
from ...refusal import Refusal
from ...serving_state import ServingState
from ...snapshot import ConfigPathMismatch
from ...stores.clients.sessions import NODES
from ..action_plan import MIGRATE, RENAME, ROLL_BACK, ActionPlan
from ..ansible_errors import refuse_failed_or_unreachable_host
from ..facts import Findings, ServiceFacts
from ..grouping import group_by_key
from ..nodes import EMBEDDED_MODES, HELD, TIMELOCK, Node
from ..sessions.visibility import list_nodes_seen_with_session, list_nodes_without_session
from ..start_by_hand import check_start_by_hand
from ..store_snapshot import is_locked_out
from .closed_store import may_be_closed_on_request
from .manual_migration import refuse_nodes_never_seen_running
from .record_checks import check_no_other_unfinished_run
from .rejoining import needs_leader_block_by_hand

UNHEALTHY_CODE = "node-unhealthy-before"
"""The refusal code for a node that was not seen to serve before the run."""

_MIGRATION_ONLY_PROBLEMS = {ROLL_BACK: ("config-template", "config-tls-missing"), RENAME: ("config-template",)}
"""By procedure, the codes of problems that it ignores, since they concern only a migration's new file."""


def check_nodes_ready(service: ServiceFacts, action_plan: ActionPlan, store_ok: bool) -> list[Refusal]:
    """Return refusals for the nodes that cannot take part in the run: unread, misconfigured or not serving.

    ``store_ok`` says whether the store was read and is in order. If not, no refusal advises starting a node.
    """
    refusals = []
    for node in service.nodes:
        if not node.facts or node.facts.get("unreachable") or node.facts.get("failed"):
            refusals.append(_refuse_uninspected_node(node))
            continue
        if node.name in service.broken_node_names and not node.hold:
            continue
        unsafe = _check_restart_is_safe(node, action_plan)
        # Why a file is not on the host says more than that it is not.
        ignored_codes = ("config-missing",) * bool(unsafe) + _MIGRATION_ONLY_PROBLEMS.get(service.request.direction, ())
        # A node that stays held needs no new file. Nor does one that is refused for want of an embedded one.
        if node.name in action_plan.left_out or needs_leader_block_by_hand(service, node):
            ignored_codes += ("config-invalid",)
        problems = [problem for problem in node.problems if problem.code not in ignored_codes]
        refusals += [node.refusal(problem) for problem in problems] + unsafe + _check_login_is_enabled(service, node)
        if node.config:
            refusals += [] if unsafe else _check_node_is_visibly_serving(service, node, action_plan, store_ok)
            backups = [file for file in node.probe.get("named_instead", []) if file["is_backup"]]
            refusals += [
                Refusal("config-missing", f"{_describe_path_mismatch(node, file)}.", _CONFIG_PATH_ADVICE)
                for file in backups
            ]
    return refusals


def refuse_broken_node(name: str) -> Refusal:
    """Return why a migration does not start a node that was confirmed to be down before it began."""
    found = f"{name} is confirmed to be down (timelock_confirmed_down), so it stays held."
    return Refusal(UNHEALTHY_CODE, found, sentences.REPAIR_AND_MIGRATE)


def _check_login_is_enabled(service: ServiceFacts, node: Node) -> list[Refusal]:
    """Refuse to start a node that has missed the migration, if its file for TimeLock has the fenced login."""
    login, is_to_start = node.config.get("login"), service.request.starts_only and not node.serves
    if not (is_to_start and node.mode == TIMELOCK and is_locked_out(service.store, login)):
        return []
    found = f"The file of {node.name} has the login {login}, which the fence has disabled."
    return [Refusal("fence-changed", found, sentences.COPY_LOGIN)]


def _check_restart_is_safe(node: Node, action_plan: ActionPlan) -> list[Refusal]:
    """Return refusals for what would go wrong when ``node`` is stopped and started."""
    if node.config and node.name not in (*action_plan.stop, *action_plan.in_place) and node.mode != HELD:
        return []
    blocking = [finding for finding in node.objections if finding.is_refusal]
    # A workload that gets its file back in place is not stopped.
    return [
        node.refusal(finding)
        for finding in blocking
        if not (finding.concerns == DRY_RUN and node.name in action_plan.in_place)
    ]


def note_inventory_mistakes(nodes: Sequence[Node]) -> list[Finding]:
    """Return notes on inventory settings of the ``nodes`` that look wrong but may still work."""
    notes = [
        build_note(f"{node.name}: {finding.found} {(finding.do or '').rstrip('.')}")
        for node in nodes
        for finding in node.objections
    ]
    return notes + [
        build_note(
            f"{_describe_path_mismatch(node, file)}. Correct the path in the inventory. Ignore this if the start "
            "script generates one of these files from the other"
        )
        for node in nodes
        for file in node.probe.get("named_instead", [])
    ]


def _describe_path_mismatch(node: Node, mismatch: ConfigPathMismatch) -> str:
    return f"{node.name} was started with the file {mismatch['named']}, but the inventory names {mismatch['path']}"


_CONFIG_PATH_ADVICE = "Set atlasdb_config_path or atlasdb_runtime_config_path to the file that the service reads."


def _refuse_uninspected_node(node: Node) -> Refusal:
    """Return the refusal that explains why ``node`` was not inspected."""
    if not node.facts:
        return Refusal(
            "node-unreachable", f"{node.name} was not checked, because this run leaves it out.", _LIMIT_ADVICE
        )
    return refuse_failed_or_unreachable_host(node.name, node.facts)


_LIMIT_ADVICE = "Include all nodes of the service: leave out --limit, or give it the service's group."


def _check_node_is_visibly_serving(
    service: ServiceFacts, node: Node, action_plan: ActionPlan, store_ok: bool
) -> list[Refusal]:
    """Return refusals if ``node`` does not serve, or if the process and port probes cannot see it running.

    The same probes must later prove that it has stopped.
    """
    if node.mode == HELD:
        rewritten = action_plan.held and not node.probe["hold_intact"] and not node.probe["hold_undone"]
        found = f"{node.name} is held, and somebody has rewritten its configuration file."
        return [Refusal("hold-impossible", found, sentences.RESTORE_KEPT_FILE)] if rewritten else []
    stays = node.mode == TIMELOCK and not service.request.procedure.leaves_namespace
    if stays:
        return _check_ports_of_staying_node(service, node, action_plan)
    if action_plan.down and not node.running:
        return []
    if node.is_down and not service.requires_healthy_nodes:
        # The stop of a suspended process would run into its timeout, which is an outage for nothing.
        return (
            [_refuse_suspended_process(node)]
            if node.process.suspended and not service.record.has_unfinished_run
            else []
        )
    if _is_starting(service, node):
        found = f"{node.name} is still starting: its process began {node.up_for:.0f} s ago, and does not serve yet."
        return [Refusal(UNHEALTHY_CODE, found, "Wait until it serves.")]
    return _refuse_by_serving_state(service, node, store_ok)


def _refuse_by_serving_state(service: ServiceFacts, node: Node, store_ok: bool) -> list[Refusal]:
    """Return the refusal for a node that is not proved to serve, with the advice for its state."""
    serving = node.serving
    if serving.is_proved_to_serve:
        return []
    if serving.state is ServingState.UNMANAGED:
        return [_refuse_unmanaged_process(node)]
    if serving.state is ServingState.SUSPENDED:
        return [_refuse_suspended_process(node)]
    if serving.missing_ports:
        return [_refuse_missing_ports(node)]
    if not node.running:
        found = f"{node.name} is not running: {node.probe['manager_state']}."
        return _refuse_not_serving(service, node, found, store_ok, sentences.START_UNLESS_BROKEN)
    if serving.state is ServingState.BLOCKED:
        found = f"{node.name} runs, but does not serve: {serving.reason}."
        return _refuse_not_serving(service, node, found, store_ok, _OBSTACLE_ADVICE)
    found = f"{node.name} runs, but is not healthy: {serving.reason}."
    is_slow = "timeout" in (node.probe["health"] or {})
    do = ADVICE_BY_KIND[HEALTH_TIMEOUT] if is_slow else _UNHEALTHY_ADVICE
    return _refuse_not_serving(service, node, found, store_ok, do)


def _check_ports_of_staying_node(service: ServiceFacts, node: Node, action_plan: ActionPlan) -> list[Refusal]:
    """Refuse a migration that could not end, since it must prove that the nodes already on TimeLock serve too."""
    goes_forward = action_plan.todo == MIGRATE and not service.is_restored_by(action_plan)
    return [_refuse_missing_ports(node)] if goes_forward and node.answers_without_port else []


def _refuse_missing_ports(node: Node) -> Refusal:
    found = f"{node.name} runs, but does not listen on port {_list_missing_ports(node)}."
    return Refusal("probe-blind", found, _SERVICE_PORTS_ADVICE, MISSING_PORT)


def _list_missing_ports(node: Node) -> str:
    return ", ".join(map(str, node.serving.missing_ports))


def check_ports_of_rolling_restart(service: ServiceFacts, action_plan: ActionPlan) -> list[Refusal]:
    """Refuse a rolling restart if a node answers without a port of the inventory.

    The run could never prove that this node serves, so it would fail, perhaps after it has stopped the node.
    """
    if not action_plan.turns:
        return []
    return [_refuse_missing_ports(node) for node in service.readable_nodes if node.answers_without_port]


def note_ports_in_doubt(service: ServiceFacts, refusals: Sequence[Refusal]) -> list[Finding]:
    """Return notes on the nodes that count as up without a port of the inventory, unless the ``refusals`` say that."""
    if any(refusal.concerns == MISSING_PORT for refusal in refusals):
        return []
    in_doubt = [
        node for node in service.nodes if node.serving.state is ServingState.PORT_IN_DOUBT and not node.may_be_starting
    ]
    names_by_ports = group_by_key((_list_missing_ports(node), node.name) for node in in_doubt)
    return [
        build_note(
            f"on {', '.join(names)} the service runs, but does not listen on port {ports}. Correct "
            "atlasdb_service_ports. If it should listen there, read its log, and restart one node at a time",
            NODE_RESTART,
        )
        for ports, names in names_by_ports.items()
    ]


def check_down_nodes_once_seen_running(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse nodes that are down if no run has ever seen them running, since the run could not prove them stopped."""
    closes_store = service.request.closes_store or may_be_closed_on_request(service)
    writes_bound = closes_store and not (service.store.get("guarded") or action_plan.turns)
    if (
        service.requires_healthy_nodes
        or (service.request.rehearsal and not writes_bound)
        or not service.all_nodes_readable
        or "sessions" not in service.store
    ):
        return []
    if check_no_other_unfinished_run(service):
        return []
    # Only the effect on the bound asks for these proofs.
    if not (
        service.store_state == ACTIVE if service.request.procedure.starts_embedded else service.is_bound_invalidated
    ):
        return []
    # A client's own migration has a stricter check of the embedded nodes that are not held.
    is_own = service.record.client_may_self_migrate and service.is_bound_live
    seen, modes = list_nodes_seen_with_session(service), (HELD, *EMBEDDED_MODES) if is_own else (HELD,)
    down = [node for node in service.nodes if node.name in action_plan.stop and node.mode not in modes and node.is_down]
    unseen = [node.name for node in down if not (node.was_seen and (is_own or node.name in seen))]
    # The waiver of the run that has held a node does not count for this one.
    held = [node for node in service.nodes if node.mode == HELD]
    if service.is_restored_by(action_plan):
        elsewhere = [name for name, own in service.sources.nodes.items() if own not in (HELD, *service.sources.used)]
        unseen += [node.name for node in held if node.name in elsewhere and not node.was_seen]
    else:
        needs_session = service.store["view"]["kind"] != NODES and not (is_own or service.may_have_used_rename_target)
        unseen += [node.name for node in held if not node.was_seen or (needs_session and node.name not in seen)]
    return refuse_nodes_never_seen_running(service, unseen)


def check_no_unmanaged_process(service: ServiceFacts, _action_plan: ActionPlan) -> list[Refusal]:
    """Return refusals for nodes that serve although their service manager shows no process.

    They would be taken for down, and be started a second time.
    """
    return [_refuse_unmanaged_process(node) for node in service.readable_nodes if node.serves_unseen]


def _refuse_unmanaged_process(node: Node) -> Refusal:
    found = f"{node.name} serves, but its service manager shows no process: {node.probe['manager_state']}."
    return Refusal("probe-blind", found)


def _is_starting(service: ServiceFacts, node: Node) -> bool:
    """Return whether ``node`` started a moment ago, and is not yet seen to serve."""
    if not node.may_be_starting:
        return False
    return not node.serves or node.name in list_nodes_without_session(service)


def _refuse_suspended_process(node: Node) -> Refusal:
    """Return the refusal for a node with a suspended process, whose stop would run into the timeout."""
    pids = " ".join(map(str, node.process.suspended))
    found = f"{node.name} is suspended: a signal or a debugger has paused process {pids}."
    do = f"Find out why. On the node, kill -CONT {pids} resumes the process, and kill -KILL {pids} ends it."
    return Refusal(UNHEALTHY_CODE, found, do)


def _refuse_not_serving(service: ServiceFacts, node: Node, found: str, store_ok: bool, do: str) -> list[Refusal]:
    """Return a refusal for a node that does not serve, with advice that depends on the store's state."""
    if service.request.is_new:
        return []
    if not store_ok:
        return [Refusal(UNHEALTHY_CODE, found, _DO_NOT_START_YET_ADVICE)]
    if service.split_of_embedded_nodes and not node.running:
        return [Refusal(UNHEALTHY_CODE, found, sentences.DO_NOT_START_BESIDE_OTHERS)]
    if node.mode in EMBEDDED_MODES and service.is_bound_invalidated:
        return [Refusal(UNHEALTHY_CODE, found, sentences.KEEP_STOPPED)]
    if objection := check_start_by_hand(service, [node.name]):
        return [Refusal(UNHEALTHY_CODE, f"{found} {objection.found}", f"{sentences.DO_NOT_START_YET} {objection.do}")]
    return [Refusal(UNHEALTHY_CODE, found, _UNREADY_PODS_ADVICE if node.workload else do)]


_UNHEALTHY_ADVICE = (
    f"{sentences.BRING_INTO_SERVICE} If it is in fact healthy, correct atlasdb_health_url, which must answer 200. "
    "If that URL needs a login, set atlasdb_health_login or atlasdb_health_headers."
)
_OBSTACLE_ADVICE = (
    "Read the node's log, and fix the cause. If its configuration file has changed since its start, restart the node."
)
_UNREADY_PODS_ADVICE = "Check that the workload has all its replicas, and that they are ready."
_SERVICE_PORTS_ADVICE = "Set atlasdb_service_ports to the ports on which the service listens, or leave it out."
_DO_NOT_START_YET_ADVICE = (
    "Do not start it yet. Fix the other refusals first: with a wrong store it could issue old timestamps again."
)


def note_nodes_not_to_be_started(service: ServiceFacts, action_plan: ActionPlan) -> list[Finding]:
    """Return notes on the nodes that the run will not start."""
    outcome = (
        "The run cannot prove that this node has stopped, so it restores the other nodes"
        if action_plan.only_back
        else "The run continues without this node, and starts the others only if that is safe. Let the run end"
    )
    # An abort takes back every node that it can work on, also one that its procedure would have left held.
    restored = service.node_names if service.request.puts_back else []
    reasons = [reason for name, reason in action_plan.left_out.items() if name not in restored]
    return [build_note(f"{reason.found} {outcome}. {reason.do.rstrip('.')}") for reason in reasons]


def note_held_nodes_with_old_config(service: ServiceFacts, _action_plan: ActionPlan) -> list[Finding]:
    """Return a note on nodes marked as held down that could start, since their original configuration is back.

    The next run holds them again, and stops them.
    """
    held = [node for node in service.nodes if node.mode == HELD]
    names = [node.name for node in held if not node.probe["hold_intact"] and node.probe["hold_undone"]]
    if not names:
        return []
    found = f"{', '.join(names)} is marked as held, but has its previous file again, so it can start."
    do = "Do not start it. Resume or abort the unfinished run now: that holds it again, and stops it if it runs"
    return [build_note(f"{found} {do}")]


def note_held_but_running(service: ServiceFacts) -> list[Finding]:
    """Return notes on held nodes whose process still runs. Once it has exited, nothing starts them again."""
    notes = []
    for node in service.nodes:
        if node.mode != HELD or not node.running or not node.probe["hold_intact"]:
            continue
        pids = " ".join(str(process["pid"]) for process in node.probe["process"].get("pids", []))
        outcome = "the node cannot start again once that process ends. Stop it only if another message says so"
        if node.process.suspended:
            outcome = f"it is suspended. To end it, run kill -CONT {pids}, or kill -KILL {pids}"
        notes.append(build_note(f"{node.name} is held, but its process {pids} still runs: {outcome}"))
    return notes


def note_side_effects_of_restart(nodes: Sequence[Node]) -> list[Finding]:
    """Return notes on what the restart of the ``nodes`` stops along, may lose, or runs unchecked. Each is told once."""
    effects = [(_STOPS_ALONG, unit, node) for node in nodes for unit in node.probe.get("stops_along", [])]
    effects += [(_UNSEEN_INCLUDE, include, node) for node in nodes for include in node.facts.get("unseen_tasks", [])]
    effects += [(_NOT_CARRIED, setting, node) for node in nodes for setting in node.probe.get("not_carried", [])]
    groups = group_by_key(((text, what), node.name) for text, what, node in effects)
    return [build_note(text.format(what=what, nodes=", ".join(names))) for (text, what), names in groups.items()]


_STOPS_ALONG = (
    "stopping the service on {nodes} also stops {what}, which does not restart. Start it in atlasdb_after_start_tasks"
)
_UNSEEN_INCLUDE = "{what}, whose name on {nodes} is known only during the run. Check yourself that Ansible can load it"
_NOT_CARRIED = "on {nodes} the service restarts without {what}. If the service needs that, set it in the start command"
