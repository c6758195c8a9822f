# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan of one service, for those who read it. Ansible and the journal carry it as a dictionary."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

NOTHING: dict[str, Any] = {}


class ServicePlan(NamedTuple):
    """What the steps, the status and the verdict read of a plan. fleet_plan's documentation explains the keys."""

    service: str = ""
    namespace: str | None = None
    version: str = ""
    refusals: Sequence[dict[str, Any]] = ()
    drifted: Sequence[dict[str, Any]] = ()

    # The nodes, as they were read.
    nodes: Sequence[str] = ()
    coordinator: str = ""
    modes: Mapping[str, str] = NOTHING
    up: Mapping[str, bool | None] = NOTHING
    down: bool = False
    node_states: Mapping[str, dict[str, Any]] = NOTHING
    held_since: Mapping[str, str] = NOTHING
    start_commands: Mapping[str, str] = NOTHING
    embedded: Sequence[str] | None = None
    renamed: Sequence[str] = ()
    used_servers: Mapping[str, Sequence[str]] = NOTHING
    has_served: bool = True
    sides: Mapping[str, str] = NOTHING
    accounted_for: Sequence[str] = ()
    absent: Sequence[str] = ()

    # The store, its record and its clients.
    store: str | None = None
    bound: int | None = None
    backup: int | None = None
    live: bool = False
    identity: dict[str, Any] = NOTHING
    corroboration: Sequence[dict[str, Any]] = ()
    rollback_needs: Sequence[str] = ()
    record: dict[str, Any] | None = None
    resuming: bool = False
    own_begun: bool = False
    view: dict[str, Any] = NOTHING
    in_the_way: Mapping[str, Sequence[dict[str, Any]]] = NOTHING
    sessions_seen: Sequence[str] = ()
    sessions_recalled: bool = False

    # TimeLock.
    timelock: str = ""
    fresh_timestamp: int | None = None
    migrated: bool = False
    uses_timelock: bool = False
    on_another_timelock: bool = False

    # What a run would do.
    todo: str = ""
    next: Mapping[str, Any] = NOTHING
    migration: str = ""
    nodes_to_stop: Sequence[str] = ()
    nodes_left_out: Mapping[str, dict[str, Any]] = NOTHING
    only_back: bool = False
    is_open: bool = False
    quorum: int = 1
    start_first: Sequence[str] = ()
    turns: Sequence[Sequence[str]] = ()
    corrected: Sequence[str] = ()
    fence: dict[str, Any] | None = None
    rehearsal: str | None = None
    repair: str | None = None
    repairing: str | None = None
    renamed_from: str | None = None
    renames_back: bool = False
    highest_issued: str | None = None
    highest_proved: bool = False

    @classmethod
    def of(cls, plan: Mapping[str, Any] | None) -> ServicePlan:
        """Keys are missing if a service has failed before it was planned again, or if an earlier release planned it."""
        return cls(**{key: value for key, value in (plan or {}).items() if key in cls._fields and value is not None})

    @property
    def findings(self) -> list[dict[str, Any]]:
        """The refusals, and what is wrong with the service although it refuses no run."""
        return [*self.refusals, *self.drifted]


def service_plans(services: Mapping[str, Mapping[str, Any]]) -> dict[str, ServicePlan]:
    """The ``services`` of a fleet's plan, by name."""
    return {name: ServicePlan.of(plan) for name, plan in services.items()}
