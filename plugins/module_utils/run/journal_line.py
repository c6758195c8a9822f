# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The types of a line in a run's journal. Later runs and later releases read it, so a field is never renamed.

Each field names the release that brought it. What an effect or an inspection does not report is left out of its line.
"""

from __future__ import annotations

from typing import Any, TypedDict

from ..snapshot import HealthCheckResult
from ..stores.record import RunLockHolder


class JournalLineOrigin(TypedDict):
    """The run, service, node and step to which a journal line belongs."""

    run: str
    """The run's name. Since 0.1.0."""
    service: str
    """The service's name in the inventory. Since 0.1.0."""
    node: str
    """The host of the task: the node that it works on, or else the coordinator. Since 0.1.0."""
    step: str
    """The step, by its name in procedures/table.py. Since 0.1.0."""


class LoggedState(TypedDict, total=False):
    """The state of a timestamp bound, database login or node that the journal logs around a change. Since 0.1.0."""

    state: str
    """The state of the timestamp bound, such as ``active`` or ``invalidated``."""
    bound: int | None
    """The store's live timestamp bound."""
    backup: int | None
    """The value that the timestamp bound had when it was invalidated."""
    guarded: bool
    """Whether AtlasDB's own migration would refuse the live bound."""
    login: str
    """The database login that a fence disables or enables."""
    enabled: bool
    """Whether the fence's database login is enabled."""
    pids: list[int | str]
    """The node's processes, or its pods."""
    listening: list[int] | None
    """The ports on which the node's processes listened."""
    connected: list[str] | None
    """The endpoints to which the node's processes were connected."""


class LoggedProof(TypedDict, total=False):
    """The fields of a proof (proofs.py) that are written to the journal. Since 0.1.0."""

    kind: str
    """The kind of the proof, such as ``hold``, ``process`` or ``serving``."""
    node: str
    """The node that the proof is about."""
    taken: str
    """The time from which the proof's age counts, in UTC."""
    seen_before: bool
    """Whether the same check had earlier seen the thing that it now finds absent."""
    detail: str
    """A description of what the check observed."""
    pids: list[int | str]
    """The processes or pods that serve."""
    listening: list[int]
    """The ports on which the serving processes or pods listen."""
    health: HealthCheckResult
    """The answer of the node's health check."""
    timelock: list[str]
    """The servers of TimeLock to which the node is connected."""
    fresh_timestamp: int
    """A timestamp that TimeLock has issued."""


class IssuedTimestampEvidence(TypedDict):
    """A timestamp found in the database's other tables or columns, to cross-check the bound with. Since 0.1.0."""

    source: str
    """The table or column in which the timestamp was found."""
    number: int
    """The timestamp."""


class LoggedStandby(TypedDict):
    """A PostgreSQL standby in the journal, with the fields of stores.interface.Standby. Since 0.3.0."""

    name: str
    synchronous: bool
    has_it: bool | None


class JournalLine(JournalLineOrigin, total=False):
    """One line of a run's journal, which logs either a change (``effect``) or an inspection (``look``).

    An effect has one line when it begins, and one when it has ended.
    """

    time: str
    """The time at which the line was written, in UTC. Since 0.1.0."""
    by: str
    """The user who started the run, and the controller's name. Since 0.1.0."""
    effect: str
    """The kind of change that the line logs: a value of journal.EFFECTS. Since 0.1.0."""
    look: str
    """The kind of inspection that the line logs: a value of journal.LOOKS. Since 0.1.0."""
    came: str
    """The outcome: ``begun``, ``changed``, ``unchanged``, ``seen``, ``refused`` or ``unknown``. Since 0.1.0."""
    code: str
    """The code of the refusal, or of what is wrong with the store. Since 0.1.0."""
    found: str
    """The refusal's description of the problem. Since 0.1.0."""
    proofs: list[LoggedProof]
    """The proofs that were taken. Since 0.1.0."""
    fresh_timestamp: int
    """A timestamp that TimeLock has just issued. Since 0.1.0."""
    standbys: list[LoggedStandby]
    """PostgreSQL's standbys, and whether each has replicated the state of the bound. Since 0.3.0."""

    # Of an effect that has ended.
    before: LoggedState | int
    """The state before the effect; for a fast-forward, TimeLock's timestamp. Since 0.1.0."""
    after: LoggedState
    """The state after the effect. Since 0.1.0."""
    epoch: int
    """The epoch of the record that was written. Since 0.1.0."""
    holder: RunLockHolder
    """The run that holds the lock after a write of the record, or keeps this run from taking it. Since 0.2.0."""
    started: bool
    """Whether the node had to be started. Since 0.1.0."""
    ended: str
    """A description of the database sessions that a fence has terminated. Since 0.1.0."""
    accepted_unproven: str
    """The operator's reason for going on without a proof, if that was done. Since 0.1.0."""
    seconds: float
    """The seconds that a node has spent on its stop or start. Since 0.5.0."""
    served_for: float
    """How long a workload still served after its stop began, or had served when its start ended. Since 0.5.0."""
    still_serves: bool
    """Whether a stop has failed and left the workload serving. Since 0.5.0."""
    serves_in_part: bool
    """Whether a pod of the workload was ready when its start ended, also if that has failed. Since 0.5.0."""
    warnings: list[str]
    """The warnings that the effect has reported. Since 0.5.0."""

    # These keys belong to the line of an inspection.
    took: float
    """The duration of the inspection in seconds, up to ``time``. Since 0.1.0."""
    state: str
    """The state of the timestamp bound, as timestamp_info has read it. Since 0.1.0."""
    store: str
    """The state of the timestamp bound, as a plan has read it. Since 0.1.0."""
    bound: int
    """The store's live timestamp bound. Since 0.1.0."""
    backup: int
    """The value that the timestamp bound had when it was invalidated. Since 0.1.0."""
    corroboration: list[IssuedTimestampEvidence]
    """The issued timestamps that were found in the store, elsewhere than in the bound. Since 0.1.0."""
    leader: str
    """The server of TimeLock that has issued ``fresh_timestamp``. Since 0.1.0."""
    sessions: str
    """A description of other clients' sessions at the store. Since 0.1.0."""
    unseen: list[str]
    """Messages about the hosts on which sessions could not be checked. Since 0.1.0."""

    # These keys belong to an inspection that has made a plan, and give a killed run its report.
    plan: dict[str, Any]
    """The result of fleet_plan, without the parts that are only for display. Since 0.2.0."""
    playbook: str
    """The run's playbook, such as ``migrate.yml``. Since 0.2.0."""
    server_version: str | None
    """TimeLock's version, if the inventory names it. Since 0.2.0."""
    validate_certs: bool | None
    """Whether TimeLock's certificates are checked. Since 0.2.0."""
