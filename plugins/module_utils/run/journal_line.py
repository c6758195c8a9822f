# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A line of a run's journal. Later runs and later releases read it, so a field is never renamed.

Each field names the release that brought it. What an effect or a look does not tell is left out of its line.
"""

from __future__ import annotations

from typing import Any, TypedDict

from ..look import HealthAnswer
from ..stores.record import Holder


class Who(TypedDict):
    """Whose line it is."""

    run: str
    """The run's name. Since 0.1.0."""
    service: str
    """The service's name in the inventory. Since 0.1.0."""
    node: str
    """The host of the task: the node that it works on, or else the coordinator. Since 0.1.0."""
    step: str
    """The step, by its name in procedures/table.py. Since 0.1.0."""


class State(TypedDict, total=False):
    """What an effect has found or left: of a bound, of a login, or of a node. Since 0.1.0."""

    state: str
    """That of the bound, such as ``active`` or ``invalidated``."""
    bound: int | None
    """The live bound."""
    backup: int | None
    """The bound as it was invalidated."""
    guarded: bool
    """Whether AtlasDB's own migration would refuse the live bound."""
    login: str
    """The login of a fence."""
    enabled: bool
    """Whether that is enabled."""
    pids: list[int | str]
    """The node's processes, or its pods."""
    listening: list[int] | None
    """The ports on which they listened."""
    connected: list[str] | None
    """The endpoints to which they were connected."""


class LoggedProof(TypedDict, total=False):
    """What the journal keeps of a proof (proofs.py). Since 0.1.0."""

    kind: str
    """What is proved, such as ``hold``, ``process`` or ``serving``."""
    node: str
    """Of which node."""
    taken: str
    """From when its age counts, in UTC."""
    seen_before: bool
    """Whether the same check had seen what it now finds absent."""
    detail: str
    """What was seen, in words."""
    pids: list[int | str]
    """The processes or pods that serve."""
    listening: list[int]
    """The ports on which they do."""
    health: HealthAnswer
    """The answer of the node's health check."""
    timelock: list[str]
    """The servers of TimeLock to which the node is connected."""
    fresh_timestamp: int
    """A timestamp that TimeLock has issued."""


class Witness(TypedDict):
    """An issued timestamp that the store holds beside the bound. Since 0.1.0."""

    source: str
    """Where it stands."""
    number: int
    """The timestamp."""


class LoggedStandby(TypedDict):
    """The fields of stores.interface.Standby. Since 0.3.0."""

    name: str
    synchronous: bool
    has_it: bool | None


class Line(Who, total=False):
    """A line has either ``effect`` or ``look``. An effect has one line when it begins, and one when it has ended."""

    time: str
    """When the line was written, in UTC. Since 0.1.0."""
    by: str
    """The user and the controller. Since 0.1.0."""
    effect: str
    """What is changed: a value of journal.EFFECTS. Since 0.1.0."""
    look: str
    """What was looked at: a value of journal.LOOKS. Since 0.1.0."""
    came: str
    """What came of it: ``begun``, ``changed``, ``unchanged``, ``seen``, ``refused`` or ``unknown``. Since 0.1.0."""
    code: str
    """The code of the refusal, or of what is wrong with the store. Since 0.1.0."""
    found: str
    """What the refusal has found. Since 0.1.0."""
    proofs: list[LoggedProof]
    """The proofs that were taken. Since 0.1.0."""
    fresh_timestamp: int
    """A timestamp that TimeLock has just issued. Since 0.1.0."""
    standbys: list[LoggedStandby]
    """Whether each of PostgreSQL's standbys has the state of the bound. Since 0.3.0."""

    # Of an effect that has ended.
    before: State | int
    """What it found; for a fast-forward, TimeLock's timestamp. Since 0.1.0."""
    after: State
    """What it left. Since 0.1.0."""
    epoch: int
    """The epoch of the record that was written. Since 0.1.0."""
    holder: Holder
    """Who has the lock after that write, or keeps this run from taking it. Since 0.2.0."""
    started: bool
    """Whether the node had to be started. Since 0.1.0."""
    ended: str
    """The sessions that a fence has ended, in words. Since 0.1.0."""
    accepted_unproven: str
    """The operator's reason, if a proof was done without. Since 0.1.0."""
    seconds: float
    """For how long a node has worked on its stop or start. Since 0.5.0."""
    served_for: float
    """For how long a workload served on after its stop began, or had served when its start ended. Since 0.5.0."""
    still_serves: bool
    """Whether a stop has failed and left the workload serving. Since 0.5.0."""
    serves_in_part: bool
    """Whether a pod of the workload was ready when its start ended, also if that has failed. Since 0.5.0."""
    warnings: list[str]
    """What the effect has noticed. Since 0.5.0."""

    # Of a look.
    took: float
    """For how many seconds it lasted, up to ``time``. Since 0.1.0."""
    state: str
    """The state of the bound, by timestamp_info. Since 0.1.0."""
    store: str
    """The same, by a plan. Since 0.1.0."""
    bound: int
    """The live bound. Since 0.1.0."""
    backup: int
    """The bound as it was invalidated. Since 0.1.0."""
    corroboration: list[Witness]
    """The store's other numbers. Since 0.1.0."""
    leader: str
    """The server of TimeLock that has issued ``fresh_timestamp``. Since 0.1.0."""
    sessions: str
    """The sessions of others at the store, in words. Since 0.1.0."""
    unseen: list[str]
    """Where nobody could look for sessions, as sentences. Since 0.1.0."""

    # Of a look that has made a plan. The report of a killed run is made from these.
    plan: dict[str, Any]
    """The result of fleet_plan, without what is only shown. Since 0.2.0."""
    playbook: str
    """The run's playbook, such as ``migrate.yml``. Since 0.2.0."""
    server_version: str | None
    """TimeLock's version, if the inventory names it. Since 0.2.0."""
    validate_certs: bool | None
    """Whether TimeLock's certificates are checked. Since 0.2.0."""
