# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks and the course of a rehearsal."""

from __future__ import annotations

from dataclasses import replace

from ...bound import ACTIVE
from ...client_config.reading import LEADER
from ...findings import Finding, note
from ...refusal import Refusal
from ..checks import reach_checks, timelock_checks
from ..checks.configuration_checks import GIVE_IT_THEIRS
from ..course import LEFT_ALONE, MIGRATE, ROLLING, Course, in_turns
from ..facts import Findings, Service
from . import migrate


def course(service: Service) -> Course:
    """The course of a migration, so that its checks refuse what they would refuse on the night."""
    migration = migrate.course(service)
    if migration.todo == MIGRATE and _is_beyond(service):
        return replace(migration, todo=LEFT_ALONE)
    if migration.todo == MIGRATE and (down := _left_down(service)):
        return replace(migration, stop=tuple(down), turns=(down,))
    if migration.todo != MIGRATE or service.request.rehearsal != ROLLING:
        return migration
    # Requests stall for an election whenever the leader stops. If it stops last, that happens once.
    names = [node.name for node in sorted(service.nodes, key=lambda node: bool(node.probe.get("leads")))]
    return replace(migration, turns=in_turns([node.name for node in service.nodes if not node.serves], names))


def _left_down(service: Service) -> list[str]:
    """The nodes that a rehearsal could not put back, if it could the others. These are not restarted for them."""
    record, down = service.record, [node.name for node in service.nodes if not node.serves]
    has_ended = record.unfinished and record.rehearsal and record.was_put_back
    return down if has_ended and len(down) < len(service.nodes) else []


def _is_beyond(service: Service) -> bool:
    """Whether an unfinished run has gone further than this rehearsal would put back."""
    record = service.record
    all_stopped = record.unfinished and record.rehearsal != ROLLING
    if service.request.rehearsal == ROLLING and all_stopped:
        return True
    return service.store_state != ACTIVE or bool(service.on_timelock) or record.client_may_migrate


def note_left_alone(_service: Service, planned: Course) -> list[Finding]:
    """A note on a service that is in the middle of another run."""
    return [note("another run has begun with it: run what status.yml names")] if planned.todo == LEFT_ALONE else []


def check_node_to_spare(service: Service, planned: Course) -> list[Refusal]:
    """A refusal where one node at a time was asked for, and the others would not elect a leader."""
    if not planned.turns or not service.whole or _left_down(service):
        return []
    if any(node.own_mode != LEADER for node in service.nodes):
        return [
            Refusal(
                "rehearsal-needs-outage",
                f"The service {service.name} has no leader block in its configuration: no other node steps in, so it"
                " cannot serve while a node restarts.",
            )
        ]
    count = len(service.nodes)
    needed = max(node.config.get("quorum") or count for node in service.nodes)
    if needed < count:
        return []
    return [
        Refusal(
            "rehearsal-needs-outage",
            f"The service {service.name} needs {needed} of its {count} nodes to elect a leader, so it cannot serve"
            " while a node restarts.",
        )
    ]


def check_kept_files_are_embedded(service: Service, planned: Course) -> list[Refusal]:
    """Refuse to resume a rehearsal that has held a node with a file for TimeLock. It could not put that node back."""
    if planned.todo != MIGRATE or not (service.record.unfinished and service.record.rehearsal):
        return []
    found = "{} was given a file for TimeLock before its hold, and the store is active."
    switched = [node.name for node in service.read if node.name not in service.embedded]
    return [Refusal("config-nodes-disagree", found.format(name), GIVE_IT_THEIRS) for name in switched]


OF_TIMELOCK = (
    timelock_checks.check_timelock_answers,
    timelock_checks.check_timelock_ready,
    reach_checks.check_nodes_reach_timelock,
)


def check_as_migration(service: Service, planned: Course) -> Findings:
    """What a migration would find. Nodes that an unfinished run has stopped start again whatever TimeLock does."""
    checks = [check for check in migrate.CHECKS if not (service.record.unfinished and check in OF_TIMELOCK)]
    return [finding for check in checks for finding in check(service, planned)]


CHECKS = (check_as_migration, note_left_alone, check_node_to_spare, check_kept_files_are_embedded)
