# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines the snapshot that a plan reads of a service's store: its bound, record, sessions, punches and fence."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Optional, TypedDict

from ..findings import Finding, FindingData
from ..identity import Identity
from ..proofs import Stamp
from ..refusal import Refusal
from ..run.journal_line import IssuedTimestampEvidence
from ..snapshot import SocketEndpoints
from ..stores.clients.sessions import SeenSessions
from ..stores.punch import PunchScan
from ..stores.record import FlatHandoverRecord
from .procedure import Procedure


class PunchedTimestamp(TypedDict):
    """An AtlasDB punch: a ``timestamp`` that a client has recorded, and the wall-clock time ``at`` which it did.

    The time is in milliseconds, by the clock of the client's lock service.
    """

    at: int
    timestamp: int


class PunchHistory(TypedDict, total=False):
    """A sample of the timestamps that AtlasDB clients have recorded (punched), each with its wall-clock time.

    It is the result of punches.read_punches. All times are milliseconds since 1970.
    """

    now: int
    hours: int
    """How far back the history was asked for."""
    unread: str | None
    """Why the punches could not be read."""
    nodes: dict[str, PunchedTimestamp | None]
    """The latest punch by the clock of each running node."""
    punches: list[PunchedTimestamp]
    """The latest punch at each sample time up to now, in order."""
    before: list[PunchedTimestamp]
    """Some punches that are older than ``hours``."""
    servers: dict[str, int]
    """The time of each TimeLock server that reports it."""
    of_servers: list[PunchedTimestamp]
    """Every punch of the last minutes, by the clocks of TimeLock's servers."""
    of_embedded: list[PunchedTimestamp]
    """Every punch of the last minutes by the controller's clock, if an embedded node runs."""
    of_waiting: list[PunchedTimestamp]
    """The punches that were taken out of the others, since a waiting node has written them: see waiting_punches.py."""
    bound_written: int | None
    """When the live bound was written, if the store reports that."""


class RunStateOfOtherTimestampTable(TypedDict):
    """A handover record that names this service's nodes, but belongs to another timestamp table in the database.

    See Store.records_elsewhere.
    """

    run_id: str
    moved: bool
    table: str


class LoginFenceSnapshot(TypedDict, total=False):
    """What was read about a fence, which locks a service's ``old`` database login out in favour of a ``new`` one.

    ``old`` is set if a configuration shows it, and ``new`` if the inventory names one.
    """

    old: str | None
    new: str | None
    user: str | None
    """The login with which the run itself connects."""
    state: dict[str, Any] | None
    """The fields of the old login's LoginState; None if it does not exist."""
    untried: str | None
    """Why the lockout of the old login could not be verified."""
    trial: dict[str, Any] | None
    """What the new login sees: the ``identity``, its ``missing`` rights and its ``role_loss``, or a ``refusal``."""
    refusal: Refusal
    """The refusal if the store supports no fence, or does not show the old login."""


class StoreSnapshot(SeenSessions, total=False):
    """All that a plan has read of one service's store: the bound, the record, sessions, punches and the fence.

    It is empty if no configuration says where the store is. With a ``refusal`` it has what was read until then.
    """

    refusal: Refusal
    trust: str
    known_clients: list[str]
    """The other clients of the store that the inventory names for this service."""

    # As the module timestamp_info returns them.
    state: str | None
    bound: int | None
    backup: int | None
    guarded: bool
    fenced: bool
    punched: float | None
    punch_scan: PunchScan | None
    taken: Stamp
    code: str | None
    reason: str
    empty_table: bool
    filled: str | None
    corroboration: list[IssuedTimestampEvidence]
    identity: Identity
    missing_rights: list[str]
    record_at_risk: FindingData | None
    replication: list[dict[str, Any]]
    record: FlatHandoverRecord | None

    # What lies between the nodes and PostgreSQL: see sessions/.
    shown: list[str]
    """The nodes that the view shows, though the database has no session of their own sockets."""
    through: dict[str, list[str]]
    """The endpoints to which each node that is not ``shown`` connects instead of the database."""
    astray: bool
    """Whether a pooler shows the nodes, and is not seen to lead to this database."""
    closed: Refusal | None
    """The refusal of a PgBouncer that could list the nodes' connections."""
    unanswered: Refusal | None
    """The refusal of a spare pooler that gives no list of its clients."""
    unread_poolers: list[str]
    """The hosts of poolers that the inventory lists, and that could not be read."""
    pod_sockets: dict[str, list[SocketEndpoints]]
    """The connections of each workload."""

    first_lock_refusal: Refusal
    """Why a run could not make the record, if there is none yet."""
    start_obstacles: list[Finding]
    """What in the store would keep the nodes from starting. It is read only if a node has start_trials."""
    login_faults: dict[tuple[str, str], Finding]
    """Why the controller did not get in with the login of a node, by its name and the key in its start_trials."""

    punches: PunchHistory
    elsewhere: list[RunStateOfOtherTimestampTable]
    fence: LoginFenceSnapshot
    """What was read about the fence, only if the inventory or the record has one."""


StoreSnapshots = Mapping[str, Optional[StoreSnapshot]]
"""The snapshot of each service's store, by the name of the service."""


def is_timestamp_table_empty(store: StoreSnapshot) -> bool:
    """Return whether the store's timestamp table is empty, as it is if its client began on TimeLock.

    ``store`` is a result of timestamp_info.
    """
    return store.get("code") == "bound-unreadable" and bool(store.get("empty_table"))


def list_replication_findings(store: StoreSnapshot) -> list[Finding]:
    """Return the findings about the replication of the ``store``: its standbys, subscribers and settings."""
    return [Finding.from_data(data) for data in store.get("replication") or []]


def is_login_fence_requested(store: StoreSnapshot) -> bool:
    """Return whether the inventory names a new database login, so that a migration locks the old one out."""
    return bool((store.get("fence") or {}).get("new"))


def is_locked_out(store: StoreSnapshot, login: str | None) -> bool:
    """Return whether the recorded fence has disabled the ``login``, which a rollback enables only after the stop."""
    fence, reading = (store.get("record") or {}).get("fence"), store.get("fence")
    state = reading["state"] if reading and reading["old"] == login else None
    return bool(fence and fence["old"] == login and state and not state["enabled"])


def will_fence_old_login(store: StoreSnapshot, procedure: Procedure) -> bool:
    """Return whether a run of this ``procedure`` locks the service's old database login out."""
    return is_login_fence_requested(store) and procedure.may_fence_old_login
