# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One record for each procedure: where it starts and ends, how it is undone, and what it is called.

Code asks a record for the property that it depends on. The checks of a procedure are in planning/procedures/, and its
steps in its task file.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import Enum, auto

from . import course


class TimestampSource(Enum):
    """Where a service takes its timestamps from, before or after a procedure."""

    EMBEDDED = auto()
    NAMESPACE = auto()
    """The service's namespace of TimeLock."""
    NEW_NAMESPACE = auto()


@dataclass(frozen=True)
class Procedure:
    """Something that a run does with a service."""

    name: str
    """Its name in the roles, and in a plan's ``todo``."""
    direction: str
    """Its name in the record and in a request. A variant has that of the procedure whose checks it takes."""
    playbook: str
    task_file: str
    """The file of the role timelock that lists its steps, without .yml."""

    starts_on: TimestampSource | None
    ends_on: TimestampSource | None
    """Both are None for a procedure that takes a service nowhere by itself."""

    outcome: str
    """The verdict on a service for which it has succeeded."""
    check_mode_outcome: str
    participle: str
    """The word that completes "The service is not ..."."""
    partial_result: str | None = None
    """What has been achieved if only some nodes serve where it ends."""

    undone_by: Procedure | None = None
    """What undoes it after its point of no return. Before that point, RESTORATION undoes every procedure."""

    @property
    def starts_embedded(self) -> bool:
        """Whether the nodes use the store's bound until it stops them."""
        return self.starts_on is TimestampSource.EMBEDDED

    @property
    def ends_embedded(self) -> bool:
        return self.ends_on is TimestampSource.EMBEDDED

    @property
    def changes_source(self) -> bool:
        """Whether the service gets another timestamp source, for which all its nodes must be down together."""
        return self.starts_on is not self.ends_on

    @property
    def leaves_namespace(self) -> bool:
        """Whether the service leaves a namespace of TimeLock, which must be proved idle for that."""
        return self.starts_on is TimestampSource.NAMESPACE and self.changes_source

    @property
    def enters_new_namespace(self) -> bool:
        return self.ends_on is TimestampSource.NEW_NAMESPACE

    @property
    def keeps_namespace(self) -> bool:
        """Whether all nodes keep their counter on TimeLock. Such a run is never on record as unfinished."""
        return self.starts_on is self.ends_on is TimestampSource.NAMESPACE

    @property
    def reactivates_bound(self) -> bool:
        """Whether it makes the store's invalidated bound live again."""
        return self.leaves_namespace and self.ends_embedded

    @property
    def changes_bound(self) -> bool:
        """Whether it invalidates or reactivates the store's bound, or rehearses that."""
        return self.starts_embedded or self.ends_embedded

    @property
    def may_fence(self) -> bool:
        """Whether it shuts out the old login if the inventory names a new one. Only embedded nodes have the old one."""
        return self.starts_embedded


ROLLBACK = Procedure(
    name=course.REVERSE,
    direction=course.REVERSE,
    playbook="reverse.yml",
    task_file="reverse",
    starts_on=TimestampSource.NAMESPACE,
    ends_on=TimestampSource.EMBEDDED,
    outcome=course.REVERSED,
    check_mode_outcome="would go back",
    participle="rolled back",
    partial_result="Its store is rolled back",
)
AUTOMATIC_ROLLBACK = replace(ROLLBACK, name="turn back", task_file="rollback/automatic")
"""The rollback that a migration takes by itself, if its first node does not come to serve."""

MIGRATION = Procedure(
    name=course.MIGRATE,
    direction=course.MIGRATE,
    playbook="migrate.yml",
    task_file="migrate",
    starts_on=TimestampSource.EMBEDDED,
    ends_on=TimestampSource.NAMESPACE,
    outcome=course.MIGRATED,
    check_mode_outcome="would migrate",
    participle="migrated",
    partial_result="Its store is migrated",
    undone_by=AUTOMATIC_ROLLBACK,
)
CLIENT_MIGRATION = replace(MIGRATION, name="automated", task_file="automated")
"""The migration in which the first client to start invalidates the store."""
REPAIR = replace(MIGRATION, playbook="repair.yml")
"""The rest of a migration that somebody has begun by hand."""

REHEARSAL = Procedure(
    name=course.REHEARSE,
    direction=course.MIGRATE,
    playbook="rehearse.yml",
    task_file="rehearse",
    starts_on=TimestampSource.EMBEDDED,
    ends_on=TimestampSource.EMBEDDED,
    outcome=course.REHEARSED,
    check_mode_outcome="would be rehearsed",
    participle="rehearsed",
)
ROLLING_REHEARSAL = replace(REHEARSAL, name=course.ROLLING, task_file="rolling")

RENAME_BACK = Procedure(
    name="rename back",
    direction=course.RENAME,
    playbook="rename_namespace.yml",
    task_file="rollback/rename_back",
    starts_on=TimestampSource.NAMESPACE,
    ends_on=TimestampSource.NEW_NAMESPACE,
    outcome=course.RENAMED,
    check_mode_outcome="would be renamed",
    participle="renamed",
    partial_result="Its namespace is renamed",
)
"""The rename to the old namespace that a rename takes by itself, if its first node does not come to serve."""
NAMESPACE_RENAME = replace(RENAME_BACK, name=course.RENAME, task_file="rename", undone_by=RENAME_BACK)

SERVER_LIST_CHANGE = Procedure(
    name=course.NEW_LIST,
    direction=course.NEW_LIST,
    playbook="server_list.yml",
    task_file="new_list",
    starts_on=TimestampSource.NAMESPACE,
    ends_on=TimestampSource.NAMESPACE,
    outcome="given the list",
    check_mode_outcome="would get the list",
    participle="given the list",
)
NODE_START = replace(
    SERVER_LIST_CHANGE,
    name=course.START,
    outcome="started",
    check_mode_outcome="would be started",
    participle="started",
    partial_result=MIGRATION.partial_result,
)
"""The start of a migrated service's nodes that are down."""

RESTORATION = Procedure(
    name=course.GO_BACK,
    direction="",
    playbook="abort.yml",
    task_file="abort",
    starts_on=None,
    ends_on=None,
    outcome=course.WAS_PUT_BACK,
    check_mode_outcome="would be put back",
    participle="put back",
)
"""Starts the held nodes as they were. Its request has the direction of the unfinished run that it undoes."""

NO_PROCEDURE = replace(
    MIGRATION, name="", direction="", starts_on=None, ends_on=None, partial_result=None, undone_by=None
)
"""Stands in for a service that a plan does not move. Messages speak of that as of a migration."""

PROCEDURES = (
    MIGRATION, CLIENT_MIGRATION, ROLLBACK, AUTOMATIC_ROLLBACK, NAMESPACE_RENAME, RENAME_BACK, SERVER_LIST_CHANGE,
    REHEARSAL, ROLLING_REHEARSAL, RESTORATION,
)  # fmt: skip
"""The procedures that have a task file of their own."""

_BY_NAME = {procedure.name: procedure for procedure in (*PROCEDURES, NODE_START)}

OUTCOMES = frozenset(procedure.outcome for procedure in _BY_NAME.values())
CHECK_MODE_OUTCOMES = frozenset(procedure.check_mode_outcome for procedure in _BY_NAME.values())


def get_procedure(name: str | None) -> Procedure:
    """Return the procedure with this ``name``, which may be a direction or a plan's ``todo``; else NO_PROCEDURE."""
    return _BY_NAME.get(name or "", NO_PROCEDURE)


def select_procedure(direction: str, rehearsal: str | bool | None = None, repair: bool = False) -> Procedure:
    """Return the procedure that a request asks for. Only a migration can be rehearsed, or be a repair."""
    procedure = get_procedure(direction)
    if procedure is not MIGRATION:
        return procedure
    return REHEARSAL if rehearsal else REPAIR if repair else MIGRATION
