# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines each procedure, such as migration or rollback: where it starts and ends, what undoes it, and its names.

Code asks a Procedure for the property that it depends on. The checks of a procedure are in planning/procedures/, and
its steps in its task file.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum, auto

from . import action_plan


class TimestampSource(Enum):
    """Where a service takes its timestamps from, before or after a procedure."""

    EMBEDDED = auto()
    NAMESPACE = auto()
    """The service's namespace of TimeLock."""
    NEW_NAMESPACE = auto()


@dataclass(frozen=True)
class Procedure:
    """The definition of one procedure that a run can perform on a service, such as a migration or a rollback."""

    name: str
    """The procedure's name in the roles, and in a plan's ``todo``."""
    direction: str
    """The procedure's name in the record and in a request. A variant has that of the one whose checks it takes."""
    playbook: str
    task_file: str
    """The file of the role timelock that lists the procedure's steps, without .yml."""

    starts_on: TimestampSource | None
    ends_on: TimestampSource | None
    """The timestamp sources before and after. Both are None if the procedure moves a service nowhere by itself."""

    outcome: str
    """The verdict on a service for which the procedure has succeeded."""
    check_mode_outcome: str
    participle: str
    """The word that completes "The service is not ..."."""
    partial_result: str | None = None
    """The sentence on what has been achieved if only some nodes serve on the procedure's target."""

    undone_by: Procedure | None = None
    """The procedure that undoes this one after its point of no return. Before that point, RESTORATION does."""

    @property
    def starts_embedded(self) -> bool:
        """Whether the procedure begins with nodes that use embedded timestamps, from the store's bound."""
        return self.starts_on is TimestampSource.EMBEDDED

    @property
    def ends_embedded(self) -> bool:
        return self.ends_on is TimestampSource.EMBEDDED

    @property
    def changes_timestamp_source(self) -> bool:
        """Whether the service gets another timestamp source, for which all its nodes must be down together."""
        return self.starts_on is not self.ends_on

    @property
    def leaves_namespace(self) -> bool:
        """Whether the service stops using its TimeLock namespace, as in a rollback; that must be proved idle first."""
        return self.starts_on is TimestampSource.NAMESPACE and self.changes_timestamp_source

    @property
    def enters_new_namespace(self) -> bool:
        return self.ends_on is TimestampSource.NEW_NAMESPACE

    @property
    def keeps_namespace(self) -> bool:
        """Whether the procedure leaves the service on the same TimeLock namespace, as a new server list does.

        Such a run is never on record as unfinished.
        """
        return self.starts_on is self.ends_on is TimestampSource.NAMESPACE

    @property
    def reactivates_bound(self) -> bool:
        """Whether the procedure makes the store's invalidated timestamp bound live again, as a rollback does."""
        return self.leaves_namespace and self.ends_embedded

    @property
    def changes_bound(self) -> bool:
        """Whether the procedure invalidates or reactivates the store's timestamp bound, or rehearses that."""
        return self.starts_embedded or self.ends_embedded

    @property
    def may_fence_old_login(self) -> bool:
        """Whether the procedure locks out the service's old database login, if the inventory names a new one.

        Only embedded nodes have the old login.
        """
        return self.starts_embedded


ROLLBACK = Procedure(
    name=action_plan.ROLL_BACK,
    direction=action_plan.ROLL_BACK,
    playbook="reverse.yml",
    task_file="procedures/reverse",
    starts_on=TimestampSource.NAMESPACE,
    ends_on=TimestampSource.EMBEDDED,
    outcome=action_plan.ROLLED_BACK,
    check_mode_outcome="would go back",
    participle="rolled back",
    partial_result="Its store is rolled back",
)
AUTOMATIC_ROLLBACK = replace(ROLLBACK, name="turn back", task_file="rollback/automatic")
"""The rollback that a migration takes by itself, if its first node does not come to serve."""

MIGRATION = Procedure(
    name=action_plan.MIGRATE,
    direction=action_plan.MIGRATE,
    playbook="migrate.yml",
    task_file="procedures/migrate",
    starts_on=TimestampSource.EMBEDDED,
    ends_on=TimestampSource.NAMESPACE,
    outcome=action_plan.MIGRATED,
    check_mode_outcome="would migrate",
    participle="migrated",
    partial_result="Its store is migrated",
    undone_by=AUTOMATIC_ROLLBACK,
)
CLIENT_MIGRATION = replace(MIGRATION, name="automated", task_file="procedures/automated")
"""The migration in which the first client to start invalidates the store."""
REPAIR = replace(MIGRATION, playbook="repair.yml")
"""The procedure that finishes a migration which somebody has begun by hand."""

REHEARSAL = Procedure(
    name=action_plan.REHEARSE,
    direction=action_plan.MIGRATE,
    playbook="rehearse.yml",
    task_file="procedures/rehearse",
    starts_on=TimestampSource.EMBEDDED,
    ends_on=TimestampSource.EMBEDDED,
    outcome=action_plan.REHEARSED,
    check_mode_outcome="would be rehearsed",
    participle="rehearsed",
)
ROLLING_REHEARSAL = replace(REHEARSAL, name=action_plan.ROLLING, task_file="procedures/rolling")

RENAME_BACK = Procedure(
    name="rename back",
    direction=action_plan.RENAME,
    playbook="rename_namespace.yml",
    task_file="rollback/rename_back",
    starts_on=TimestampSource.NAMESPACE,
    ends_on=TimestampSource.NEW_NAMESPACE,
    outcome=action_plan.RENAMED,
    check_mode_outcome="would be renamed",
    participle="renamed",
    partial_result="Its namespace is renamed",
)
"""The rename to the old namespace that a rename takes by itself, if its first node does not come to serve."""
NAMESPACE_RENAME = replace(RENAME_BACK, name=action_plan.RENAME, task_file="procedures/rename", undone_by=RENAME_BACK)

SERVER_LIST_CHANGE = Procedure(
    name=action_plan.NEW_SERVER_LIST,
    direction=action_plan.NEW_SERVER_LIST,
    playbook="server_list.yml",
    task_file="procedures/new_list",
    starts_on=TimestampSource.NAMESPACE,
    ends_on=TimestampSource.NAMESPACE,
    outcome="given the list",
    check_mode_outcome="would get the list",
    participle="given the new server list",
)
NODE_START = replace(
    SERVER_LIST_CHANGE,
    name=action_plan.START,
    outcome="started",
    check_mode_outcome="would be started",
    participle="started",
    partial_result=MIGRATION.partial_result,
)
"""The start of a migrated service's nodes that are down."""

RESTORATION = Procedure(
    name=action_plan.RESTORE_NODES,
    direction="",
    playbook="abort.yml",
    task_file="procedures/abort",
    starts_on=None,
    ends_on=None,
    outcome=action_plan.WAS_RESTORED,
    check_mode_outcome="would be put back",
    participle="restored",
)
"""The procedure that undoes an unfinished run by starting the held nodes as they were.

Its request has the direction of the run that it undoes.
"""

ONLINE_REPAIR = Procedure(
    name=action_plan.REPAIR_ONLINE,
    direction=action_plan.MIGRATE,
    playbook="repair.yml",
    task_file="procedures/repair",
    starts_on=None,
    ends_on=None,
    outcome=action_plan.REPAIRED,
    check_mode_outcome="would be repaired",
    participle="repaired",
)
"""The repair of the store, its record or the namespace, for which no node stops."""
BOUND_RAISE = replace(
    ONLINE_REPAIR,
    name=action_plan.RAISE_BOUND,
    task_file="procedures/raise_bound",
    starts_on=TimestampSource.EMBEDDED,
    ends_on=TimestampSource.EMBEDDED,
)

NO_PROCEDURE = replace(
    MIGRATION, name="", direction="", starts_on=None, ends_on=None, partial_result=None, undone_by=None
)
"""The placeholder procedure of a service that a plan does not move. Messages speak of it as of a migration."""

PROCEDURES = (
    MIGRATION, CLIENT_MIGRATION, ROLLBACK, AUTOMATIC_ROLLBACK, NAMESPACE_RENAME, RENAME_BACK, SERVER_LIST_CHANGE,
    REHEARSAL, ROLLING_REHEARSAL, RESTORATION, ONLINE_REPAIR, BOUND_RAISE,
)  # fmt: skip
"""The procedures that have a task file of their own."""

_PROCEDURES_BY_NAME = {procedure.name: procedure for procedure in (*PROCEDURES, NODE_START)}

OUTCOMES = frozenset(procedure.outcome for procedure in _PROCEDURES_BY_NAME.values())
CHECK_MODE_OUTCOMES = frozenset(procedure.check_mode_outcome for procedure in _PROCEDURES_BY_NAME.values())


def get_procedure(name: str | None) -> Procedure:
    """Look up a procedure by its ``name``, as a record, a request or a plan has it; NO_PROCEDURE if there is none."""
    return _PROCEDURES_BY_NAME.get(name or "", NO_PROCEDURE)


def select_procedure(direction: str, rehearsal: str | bool | None = None, repair: bool = False) -> Procedure:
    """Return the procedure that a request asks for. Only a migration can be rehearsed, or be a repair."""
    procedure = get_procedure(direction)
    if procedure is not MIGRATION:
        return procedure
    return REHEARSAL if rehearsal else REPAIR if repair else MIGRATION
