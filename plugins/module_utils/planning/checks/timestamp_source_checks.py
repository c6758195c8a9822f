# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that all nodes of a service take their timestamps from the same source."""

from __future__ import annotations

from typing import Iterable

from ...addresses import Endpoints
from ...bound import ACTIVE
from ...findings import Finding, note
from ...node.files.rewriting import SETTINGS, UNDONE
from ...refusal import Refusal
from ...route import current_route
from ...timelock.servers import parse_server
from ..course import Course
from ..facts import Findings, Service
from ..nodes import EMBEDDED_MODES, TIMELOCK, Node
from ..service_state import ServiceState
from .closed_store import find_unrecorded_invalidation, has_kept_nodes_off_timelock, is_rolling_back
from .configuration_checks import is_on_another_timelock
from .manual_migration import refuse_unseen_nodes
from .record_checks import check_record_knows_runs


def check_nodes_restarted(service: Service, _course: Course) -> list[Refusal]:
    """Refusals for nodes not restarted since their file was switched to TimeLock, while the store is invalidated.

    A process reads the file at its start, and a TimeLock client has a connection to TimeLock. Until the service is
    done, a connection counts only if the file is the one that was switched in: a run proves each node before it starts
    the next, and the node could be connected for another reason.
    """
    if not service.invalidated:
        return []
    found = []
    for node in _older_than_file(service):
        connected = _is_connected(service, node)
        if not connected or not (service.has_arrived or node.probe.get("as_switched")):
            why = "was last changed" if connected else "was written, and has no connection to TimeLock"
            message = f"{node.name} started before its file for TimeLock {why}."
            found.append(Refusal("node-on-old-service", message, RESTART))
    return found


RESTART = "Stop it now: it may issue timestamps from memory. When it is gone, start it: it reads its file then."


def _older_than_file(service: Service) -> list[Node]:
    """The nodes whose process started before their file for TimeLock was last changed."""
    switched = [node for node in service.read if node.mode == TIMELOCK]
    return [node for node in switched if node.running and node.process.older_than_file]


def _is_connected(service: Service, node: Node) -> bool:
    """Whether ``node`` is connected to a TimeLock server. Only the port is compared if a name does not resolve here."""
    for url in service.request.servers:
        try:
            server = parse_server(url)
        except ValueError:
            return True  # unknown; another check refuses the invalid URL
        endpoints = Endpoints(current_route().addresses_of(server.host), [server.port])
        if any(pair["remote"] in endpoints for pair in node.process.sockets):
            return True
    return False


def check_own_migration(service: Service, _course: Course) -> Findings:
    """A node that was started to migrate its service itself may do so at any time.

    No node may run with its old configuration meanwhile.
    """
    if service.store_state != ACTIVE or not service.record.client_may_migrate:
        return []
    found: Findings = [note(_MAY_MIGRATE)]
    running = [node.name for node in service.nodes if node.runs_old]
    if running and not service.run_is_at_it:
        message = f"{', '.join(running)} runs with its old configuration, beside a node that may be on TimeLock."
        found.append(Refusal("config-mixed-active", message, _STOP_IT))
    down = [node.name for node in service.read if node.mode in EMBEDDED_MODES and node.name not in running]
    return found + refuse_unseen_nodes(service, down)


_MAY_MIGRATE = (
    "a node was started to migrate itself, and may do so at any time: no other may have its old configuration, so"
    " release none by hand. resume.yml ends it."
)
_STOP_IT = (
    "Stop it now, and see that its process is gone. Then say so in timelock_accept_unproven: see 'Nodes on"
    " both sides' in the runbook."
)


def check_not_live_beside_timelock(service: Service, _course: Course) -> list[Refusal]:
    """A refusal for a bound that a rollback has made live, beside nodes that are configured for TimeLock."""
    if is_rolling_back(service) and service.on_timelock and not service.run_is_at_it:
        return [refuse_live_bound(service)]
    return []


def refuse_live_bound(service: Service, do: str | None = None) -> Refusal:
    """The refusal for a bound that is live while nodes are configured for TimeLock."""
    found = (
        f"The bound of the service {service.name} is live, but these nodes are configured for TimeLock:"
        f" {', '.join(service.on_timelock)}."
    )
    return Refusal("config-mixed-active", found, do)


def check_not_active_under_timelock(service: Service, _course: Course) -> Findings:
    """Refusals for a store that is active although nodes are configured for TimeLock.

    If the store has lost its invalidation, the operator can declare that no other client is left.
    """
    if not _is_active_under_timelock(service):
        return []
    unaware = _unaware(service)
    may_serve = [node for node in service.read if node.mode == TIMELOCK and node.serves and node.name not in unaware]
    if has_kept_nodes_off_timelock(service) and not (check_record_knows_runs(service) or may_serve):
        return [refuse_live_bound(service, _KEPT_OUT)]
    refusals: Findings = [_not_restarted_on_active(service, unaware)] if unaware else []
    refusal = _active(service)
    if refusal is None:
        return refusals
    return [*refusals, service.request.unless_accepted(refusal) if service.lost_its_invalidation else refusal]


def accepted_as_active(service: Service) -> list[Refusal]:
    """The refusal that the operator has accepted for a store that lost its invalidation. The state is still wrong."""
    forward = service.request.procedure.starts_embedded
    if not forward or not _is_active_under_timelock(service) or not service.lost_its_invalidation:
        return []
    refusal = _active(service)
    return [refusal] if refusal and service.request.accept_unproven else []


def _is_active_under_timelock(service: Service) -> bool:
    has_own_check = service.record.client_may_migrate or is_rolling_back(service)
    return service.store_state == ACTIVE and bool(service.on_timelock) and not has_own_check


def _unaware(service: Service) -> list[str]:
    """The names of the nodes not restarted since their file was switched to TimeLock."""
    return [node.name for node in _older_than_file(service) if not _is_connected(service, node)]


def _is_idle(service: Service) -> bool:
    """Whether only unaware nodes run and no run has switched any node, so TimeLock may never have been used."""
    return [node.name for node in service.read if node.running] == _unaware(service) and service.no_run_switched


def _not_restarted_on_active(service: Service, names: list[str]) -> Refusal:
    """The refusal for nodes not restarted since their file was switched to TimeLock, while the store is active.

    Such a process may keep running if TimeLock has issued no timestamp to the service, and issues none now.
    """
    found = f"{', '.join(names)} started before its file for TimeLock was written, and has no connection to TimeLock"
    if not service.no_run_switched:
        return Refusal("node-on-old-service", f"{found}.", _DOWN_UNTIL_INVALIDATED)
    found += ": it still uses embedded timestamps."
    unused = _is_idle(service) and _is_unknown_to_timelock(service)
    return Refusal("node-on-old-service", found, _GIVE_BACK if unused else f"Stop it. {_WHETHER_IT_SERVED}")


def _active(service: Service) -> Refusal | None:
    """The refusal for an active store whose nodes have files for TimeLock. It may have lost its invalidation.

    Unaware nodes still use the store, and a stopped node may never have started with its current file. If no other node
    runs and no run has switched them, nothing shows that the store was reactivated.
    """
    idle, unaware = _is_idle(service), _unaware(service)
    renamed = service.state is ServiceState.RENAMING and not service.embedded
    everywhere = len(service.on_timelock) == len(service.nodes) or renamed
    do = _WITHOUT_PROOF if service.lost_its_invalidation else None
    if not everywhere or (unaware and service.no_run_switched and not idle):
        found = f"{', '.join(service.on_timelock)} are configured for TimeLock, and the store is still active."
        waiting = service.no_run_switched and not any(node.may_be_on_timelock for node in service.nodes)
        return Refusal("config-mixed-active", found, _LET_THE_OTHERS_RUN if waiting else do)
    if idle and unaware:
        return None
    if idle and not service.record.document.get("namespace") and _is_unknown_to_timelock(service):
        found = (
            f"All nodes of {service.name} are down and configured for TimeLock. TimeLock has no namespace"
            f" {service.namespace}, and"
        )
        return Refusal("migration-by-hand", f"{found} the store is active: a migration by hand was begun.")
    found = f"All nodes of {service.name} are on TimeLock, and its store is active."
    return Refusal("store-reactivated", found, _WHETHER_IT_SERVED if idle else _given_out_twice(service) or do)


def _is_unknown_to_timelock(service: Service) -> bool:
    """Whether the TimeLock that the nodes name has no such namespace, so that it never gave them a timestamp."""
    known = {node.namespace for node in service.read} & set(service.timelock.namespaces)
    return service.whole and not (service.timelock.refusals or known or is_on_another_timelock(service))


def _given_out_twice(service: Service) -> str | None:
    """The advice if TimeLock repeats, or may have repeated, timestamps that the store has issued.

    That is possible if a run has left the bound live, and no later run is known. A reactivated store has an old bound.
    """
    left_live = service.record.left_embedded and service.no_run_switched
    if service.fresh_timestamp is None:
        return _STOP_ALL if left_live else None
    if service.fresh_timestamp <= (service.store["bound"] or 0):
        return _STOP_ALL
    return _WHETHER_IT_WAS_AHEAD if left_live else None


_KEPT_OUT = (
    "The store is closed since the rollback, so no start with that file succeeds. Processes from before it may go on."
    " Give these nodes their embedded file again, also in whatever deploys it, and start what is down."
)
_WITHOUT_PROOF = (
    "Start nothing. The bound is TS, the number that the run recorded after the stop, so nobody has used it since."
    " See on every host that no node runs but those on TimeLock. Then set timelock_accept_unproven to what you have"
    " checked."
)
_DOWN_UNTIL_INVALIDATED = (
    "Stop it now: it may issue timestamps from memory. Start it, with the file that it has, once the store is "
    "invalidated again."
)
_GIVE_BACK = (
    "Restart none of these nodes with this configuration: it would begin on TimeLock, while the store is active."
    " Give each the file that it had before; a process that runs goes on with it. Start what is down."
)
_LET_THE_OTHERS_RUN = (
    "Start none of these nodes with this configuration: they would use TimeLock, while the others use the store."
    " The others may go on. Read the service's log on these nodes. If none has served on TimeLock with this file,"
    " give each the configuration file of the others, and only then start it. Otherwise stop the service, and see"
    " 'Nodes on both sides' in the runbook."
)
_WHETHER_IT_SERVED = (
    "The nodes' logs say whether one has served on TimeLock with this file. If none has, and none runs, give each the "
    "file that it had before, and start them. If one has, see 'Files for TimeLock, and an active store' in"
    " the runbook."
)
_STOP_ALL = (
    "Stop every node now, and start none: TimeLock may issue timestamps that the store has issued since. See 'TS was "
    "too small' in the runbook."
)
_WHETHER_IT_WAS_AHEAD = (
    "TimeLock is above that bound now, and may have been below it when the first node started there. The nodes' logs "
    "say which timestamps they had first. If one was not above the bound, stop every node, and see 'TS was too small' "
    "in the runbook. Otherwise see 'Files for TimeLock, and an active store' there."
)


def find_drift(service: Service) -> list[Refusal]:
    """Refusals for states that must never occur, whatever the run is to do. ``status`` raises an alarm for them.

    If the nodes are switched back and the store is active, the service was taken back by hand: the checks report that,
    as for any live bound. If the store is unreadable or inconclusive, the nodes alone are judged.
    """
    undone = [Refusal("config-rewritten", f"{found}.") for found, alarms in _rewritten(service) if alarms]
    return undone + _drifted(service) + find_unrecorded_invalidation(service)


def note_rewritten_at_start(service: Service) -> list[Finding]:
    """Notes on nodes whose start writes their configuration anew. No refusal: only a start shows that it is mended."""
    do = "unless that is fixed, or gives the new configuration, the next start undoes what a run puts there"
    return [note(f"{found}: {do}") for found, _alarms in _rewritten(service)]


def _rewritten(service: Service) -> list[tuple[str, bool]]:
    """For each file that a node's last start by a run has rewritten: a sentence, and whether that keeps it down."""
    return [
        (
            f"The last start of {node.name} by a run has rewritten {one['path']}, with {SETTINGS[one['how']]} settings",
            one["how"] == UNDONE and not node.up,
        )
        for node in service.nodes
        for one in node.switched.get("rewritten", [])
    ]


def _drifted(service: Service) -> list[Refusal]:
    if service.live:
        return accepted_as_active(service) + _on_a_copy_of_before(service)
    if not service.invalidated or service.state is ServiceState.ROLLING_BACK:
        return [] if service.run_is_at_it else _on_both_sides(service)
    found = [] if service.run_is_at_it else _old_running(service) + _on_two_namespaces(service)
    if not service.whole or service.record.unfinished:
        return found
    return found + _switched_back(node for node in service.nodes if node.name not in service.nodes_with_old_file)


def _switched_back(nodes: Iterable[Node], do: str | None = None) -> list[Refusal]:
    """Refusals for nodes that were switched to TimeLock, and whose configuration leads elsewhere now.

    A handover repairs them, unless ``do`` gives other advice.
    """
    return [
        Refusal(
            "config-drifted",
            f"{node.name} was switched to TimeLock by run {node.switched['run_id']}, and is {node.mode} again.",
            do,
        )
        for node in nodes
        if node.was_switched_back
    ]


def _on_a_copy_of_before(service: Service) -> list[Refusal]:
    """Nodes that a run has brought to TimeLock, and that serve again on a store which has forgotten that run."""
    if service.run_is_at_it or not check_record_knows_runs(service):
        return []
    return _switched_back([node for node in service.read if node.runs_old], _COPY_OF_BEFORE)


_COPY_OF_BEFORE = (
    "Stop it now: the store is a copy of before, and does not know what TimeLock has issued. See 'Somebody restored a "
    "backup' in the runbook."
)


def _old_running(service: Service) -> list[Refusal]:
    """Refusals for nodes that run on an old configuration although the store is invalidated.

    Such a node issues what is left of its block from memory, below what TimeLock issues. A handover stops it.
    """
    return [
        Refusal(
            "node-on-old-service",
            f"{node.name} runs with its old configuration ({node.mode}), and the store is invalidated.",
        )
        for node in service.nodes
        if node.runs_old and node.name not in service.nodes_with_old_file
    ]


def _on_both_sides(service: Service) -> list[Refusal]:
    """A refusal if one node runs on TimeLock and another on its old configuration. Held nodes count by kept file."""
    old = [node.name for node in service.nodes if node.runs_old]
    new = [node.name for node in service.nodes if node.runs_on_timelock]
    if not old or not new:
        return []
    found = f"{', '.join(old)} runs with its old configuration, and {', '.join(new)} with one for TimeLock."
    return [Refusal("config-mixed-active", found)]


def _on_two_namespaces(service: Service) -> list[Refusal]:
    """A refusal if nodes run on TimeLock with different namespaces, which repeat each other's timestamps."""
    running = {node.name: node.namespace for node in service.nodes if node.runs_on_timelock}
    if len(set(running.values())) < 2:
        return []
    found = ", ".join(f"{name} runs with the namespace {namespace}" for name, namespace in running.items())
    do = "Stop these nodes now: the two namespaces issue the same timestamps. Find who put an old file back."
    return [Refusal("config-drifted", f"{found}.", do)]
