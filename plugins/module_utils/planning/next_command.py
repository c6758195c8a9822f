# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the command that a service needs next, by asking the planner whether it would accept that command."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from ..bound import ACTIVE, LARGEST_BOUND
from ..printable import limit_to
from ..refusal import Refusal
from .checks.manual_migration import needed_repair
from .checks.node_checks import DOWN
from .facts import (
    EMBEDDED_MODES,
    HELD,
    MIGRATE,
    MOVES,
    NEW_LIST,
    RENAME,
    REVERSE,
    ROLLING,
    WAS_PUT_BACK,
    WHOLE,
    Service,
)
from .service import plan_service

NUMBER = "NUMBER"
"""Stands in a command for the number that only the operator can name for a lost TimeLock."""


class Next(NamedTuple):
    """The way out of a service's state. Each command is a playbook with its options."""

    do: str | None = None
    """What finishes the unfinished run, starts the nodes that are down, or migrates the service."""
    refusals: Sequence[Mapping[str, Any]] = ()
    """What must be fixed before the plan accepts ``do``."""
    otherwise: str | None = None
    """What the plan accepts now, and brings the service up on its embedded timestamps if the cause cannot be fixed."""
    again: str | None = None
    """What the last run has tried in vain, if the service needs nothing."""
    start: Sequence[str] = ()
    """The nodes to start by hand: no run is unfinished, and the service has its embedded timestamps."""


class Call(NamedTuple):
    """A playbook with its options, and the request that it makes of the planner."""

    do: str
    direction: str = MIGRATE
    repair: bool = False
    rehearsal: str | None = None
    rename_to: str | None = None
    highest_issued: str | None = None


def next_command(service: Service, plan: Mapping[str, Any], found: Sequence[Refusal | str], is_only: bool) -> Next:
    """``plan`` is the one for the service's own request, and ``found`` is what the inventory's checks have found."""

    def planned(call: Call) -> Mapping[str, Any]:
        asked = {name: value for name, value in call._asdict().items() if name != "do"}
        request = replace(service.request, **asked)
        return plan if request == service.request else plan_service(replace(service, request=request), found)

    def accepted(calls: Iterator[Call]) -> str | None:
        return next((call.do for call in calls if planned(call)["todo"] in MOVES), None)

    if service.state is None:
        return Next(_of_held_nodes(service), plan["refusals"])
    wanted = _wanted(service, is_only)
    if wanted is None:
        return Next(again=accepted(_given_up(service)))
    refusals = planned(wanted)["refusals"]
    if stopped := _only_stopped(service, refusals):
        return Next(start=stopped)
    otherwise = accepted(_fallbacks(service, wanted)) if refusals or service.is_down else None
    return Next(wanted.do, refusals, otherwise)


def _wanted(service: Service, is_only: bool) -> Call | None:
    record, limit = service.record, limit_to(service.names)
    if record.began == REVERSE:
        # A TimeLock that has the namespace again must be asked.
        is_back = not service.timelock.refusals and service.namespace in service.timelock.namespaces
        return _rollback(service, None if is_back else record.get("highest_issued"))
    if record.began == RENAME:
        return _rename(service, record.get("rename_to"))
    was_put_back = str(record.get("outcome")).startswith(WAS_PUT_BACK)
    if record.get("rehearsal") and service.state == ACTIVE and (record.unfinished or was_put_back):
        return _rehearsal(service, record.get("rehearsal"))
    # --limit lets an unfinished run finish even if other services are refused.
    alone = f" {limit}" if record.unfinished and not is_only else ""
    if needed_repair(service) or (record.unfinished and record.get("repair")):
        return Call(f"repair.yml{alone}", repair=True)
    if service.done:
        return _new_list(service) if any(node.is_down for node in service.nodes) else None
    return None if service.request.is_new else Call(f"migrate.yml{alone}")


def _given_up(service: Service) -> Iterator[Call]:
    """The procedure that the last run began with a migrated service, if that is where it was before."""
    record = service.record
    if record.get("new_list"):
        yield _new_list(service)
    elif record.get("renames_back"):
        yield _rename(service, record.get("renamed_from"))
    elif str(record.get("outcome")).startswith(WAS_PUT_BACK) and record.get("direction") in (REVERSE, RENAME):
        yield _rollback(service) if record.get("direction") == REVERSE else _rename(service, record.get("rename_to"))


def _fallbacks(service: Service, wanted: Call) -> Iterator[Call]:
    """The other ways to bring the service up, with the strongest proof first."""
    if service.record.began == MIGRATE and service.state == ACTIVE and not wanted.rehearsal:
        yield _rehearsal(service, WHOLE)
    if service.record.began == RENAME:
        yield _rename(service, service.record.get("renamed_from"))
    if wanted.direction != REVERSE:
        yield _rollback(service)
    # A TimeLock that only the controller does not reach is not lost.
    is_used = any(node.runs_on_timelock and node.healthy for node in service.nodes)
    is_missing = service.timelock.refusals or service.namespace not in service.timelock.namespaces
    if wanted.highest_issued is None and is_missing and not is_used:
        yield _rollback(service, "")
        yield _rollback(service, NUMBER)._replace(highest_issued=str(LARGEST_BOUND))


def _only_stopped(service: Service, refusals: Sequence[Mapping[str, Any]]) -> list[str]:
    """The stopped nodes of an embedded service, if the plan objects to nothing else."""
    is_embedded = service.state == ACTIVE and all(node.mode in EMBEDDED_MODES for node in service.nodes)
    if not is_embedded or {refusal["code"] for refusal in refusals} != {DOWN}:
        return []
    return [node.name for node in service.nodes if not node.running]


def _of_held_nodes(service: Service) -> str | None:
    """The playbook that has held the nodes. Without the store's record, only the nodes know it."""
    if not any(node.mode == HELD for node in service.nodes):
        return None
    playbook = (max(service.nodes, key=lambda node: node.obeyed_epoch).probe.get("epoch") or {}).get("playbook")
    if playbook == "rehearse.yml":
        return _rehearsal(service, WHOLE if service.is_down else ROLLING).do
    # The nodes do not know a rename's new namespace.
    return f"{playbook} {limit_to(service.names)}" if playbook not in (None, "rename_namespace.yml") else None


def _rollback(service: Service, highest_issued: str | None = None) -> Call:
    lost = "" if highest_issued is None else " -e timelock_lost=true"
    number = f" -e timelock_highest_issued={shlex.quote(str(highest_issued))}" if highest_issued else ""
    return Call(f"reverse.yml {limit_to(service.names)}{lost}{number}", REVERSE, highest_issued=highest_issued)


def _rename(service: Service, namespace: str) -> Call:
    playbook = shlex.join(["rename_namespace.yml", "-e", f"timelock_rename_to={namespace}"])
    return Call(f"{playbook} {limit_to(service.names)}", RENAME, rename_to=namespace)


def _rehearsal(service: Service, kind: str) -> Call:
    rolling = f"-e timelock_rehearse_rolling={str(kind == ROLLING).lower()}"
    return Call(f"rehearse.yml {limit_to(service.names)} {rolling}", rehearsal=kind)


def _new_list(service: Service) -> Call:
    """This playbook begins with the nodes that do not serve, and restarts no other that has the inventory's list."""
    return Call(f"server_list.yml {limit_to(service.names)}", NEW_LIST)
