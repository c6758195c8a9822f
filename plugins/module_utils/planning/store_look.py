# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a plan has read of a service's store."""

from __future__ import annotations

from typing import Any, Mapping, Optional, TypedDict

from ..findings import Finding, FindingData
from ..identity import Identity
from ..look import Ends
from ..refusal import Refusal
from ..run.journal_line import Witness
from ..stores.clients.sessions import SeenSessions
from ..stores.record import FlatRecord
from .procedure import Procedure


class Punch(TypedDict):
    """A ``timestamp`` that a client has written down, and ``at`` which millisecond by its lock service's clock."""

    at: int
    timestamp: int


class Punches(TypedDict, total=False):
    """The result of punches.read_punches. All times are milliseconds since 1970."""

    now: int
    hours: int
    """How far back the history was asked for."""
    unread: str | None
    """Why they could not be read."""
    nodes: dict[str, Punch | None]
    """The latest by the clock of each running node."""
    punches: list[Punch]
    """The latest at sample times up to now, in order."""
    before: list[Punch]
    """Some from before those hours."""
    servers: dict[str, int]
    """The time of each TimeLock server that tells it."""
    of_servers: list[Punch]
    """Every one of the last minutes by those clocks."""
    bound_written: int | None
    """When the live bound was written, if the store reports that."""


class RecordElsewhere(TypedDict):
    """See Store.records_elsewhere."""

    run_id: str
    moved: bool
    table: str


class FenceLook(TypedDict, total=False):
    """The ``old`` login if a configuration shows it, and the ``new`` one if the inventory names one."""

    old: str | None
    new: str | None
    state: dict[str, Any] | None
    """The fields of the old login's LoginState; None if it does not exist."""
    untried: str | None
    """Why its lockout could not be verified."""
    trial: dict[str, Any] | None
    """What the new login sees: the ``identity`` and its ``missing`` rights, or a ``refusal``."""
    refusal: Refusal
    """The store supports no fence, or does not show the old login."""


class StoreLook(SeenSessions, total=False):
    """Empty where no configuration has said where the store is. With a ``refusal`` it has what was read until then."""

    refusal: Refusal
    trust: str
    known_clients: list[str]
    """Those that the inventory names for this service."""

    # As the module timestamp_info returns them.
    state: str | None
    bound: int | None
    backup: int | None
    guarded: bool
    code: str | None
    reason: str
    empty_table: bool
    filled: str | None
    corroboration: list[Witness]
    identity: Identity
    missing_rights: list[str]
    record_at_risk: FindingData | None
    replication: list[dict[str, Any]]
    record: FlatRecord | None

    # What lies between the nodes and PostgreSQL: see sessions/.
    shown: list[str]
    """The nodes that the view shows, though the database has no session of their own sockets."""
    through: dict[str, list[str]]
    """The endpoints to which each other one connects instead of the database."""
    astray: bool
    """Whether a pooler shows them, and is not seen to lead to this database."""
    closed: Refusal | None
    """That of a PgBouncer that could list them."""
    unanswered: Refusal | None
    """That of a spare pooler that gives no list."""
    pod_sockets: dict[str, list[Ends]]
    """The connections of each workload."""

    punches: Punches
    elsewhere: list[RecordElsewhere]
    fence: FenceLook
    """Only if the inventory or the record has a fence."""


Stores = Mapping[str, Optional[StoreLook]]
"""By the name of the service."""


def never_held_a_bound(store: StoreLook) -> bool:
    """Whether ``store`` (a result of timestamp_info) looks as if its client began on TimeLock."""
    return store.get("code") == "bound-unreadable" and bool(store.get("empty_table"))


def replication_of(store: StoreLook) -> list[Finding]:
    """Return what the ``store`` has found of its standbys, subscribers and settings."""
    return [Finding.of(data) for data in store.get("replication") or []]


def asks_for_fence(store: StoreLook) -> bool:
    """Whether the inventory names a new login for the ``store``, so that a migration shuts the old one out."""
    return bool((store.get("fence") or {}).get("new"))


def will_be_fenced(store: StoreLook, procedure: Procedure) -> bool:
    """Whether a run of this ``procedure`` shuts the old login out."""
    return asks_for_fence(store) and procedure.may_fence
