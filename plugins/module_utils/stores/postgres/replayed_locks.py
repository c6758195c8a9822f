# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks whether standbys replay an exclusive lock on the timestamp table, and what a long reader there would cost.

PostgreSQL logs such a lock when it is taken, so a standby replays it even if its transaction is rolled back. Replay
then waits for whoever reads the table there, and so does each commit with remote_apply. The primary does not show who
reads on a standby.
"""

from __future__ import annotations

from ...findings import NOTE, Finding
from ..interface import BOUND_CHANGE
from . import publications as postgres_publications
from .connection import ANSWER_SECONDS, as_itself
from .driver import Cursor
from .standbys import ReplicationStatus, read_replication_status
from .table import Place
from .withheld import execute_if_accepted, query_value_if_allowed

_DELAY_SETTING = "max_standby_streaming_delay"
_UNLIMITED_DELAY = "-1"
_CALL_AURORA_SQL = (
    "DO $$ BEGIN PERFORM pg_catalog.aurora_version(); SET LOCAL atlasdb_timelock.aurora = 'yes';"
    " EXCEPTION WHEN undefined_function THEN NULL; END $$"
)
"""Aurora's catalog may lack the function, so only a call tells. The block keeps an error out of other servers' logs."""


def may_standby_replay_locks(cursor: Cursor) -> bool:
    """Return whether this PostgreSQL server may have a standby that replays its exclusive locks. Writes nothing.

    The server does not list a standby that reads its archive, nor Aurora's readers, which share its storage.
    """
    standbys = _read_standbys_with_role_none(cursor)
    if not standbys.listed or any(receiver.replays for receiver in standbys.receivers):
        return True
    if not execute_if_accepted(cursor, _CALL_AURORA_SQL):
        return True
    is_aurora = (
        "current_setting('atlasdb_timelock.aurora', true) IS NOT DISTINCT FROM 'yes'"
        " OR EXISTS (SELECT FROM pg_proc WHERE proname = 'aurora_version')"
    )
    return (
        query_value_if_allowed(cursor, f"SELECT current_setting('archive_mode') <> 'off' OR {is_aurora}") is not False
    )


def check_standby_lock_replay(cursor: Cursor, place: Place, name: str) -> list[Finding]:
    """Return a note on how a long query on a standby could delay a change of the timestamp bound. Writes nothing."""
    standbys = _read_standbys_with_role_none(cursor)
    names = ", ".join(receiver.name for receiver in standbys.receivers if receiver.replays)
    if not names:
        return []
    cursor.execute("SELECT current_setting('synchronous_commit'), current_setting(%s)", (_DELAY_SETTING,))
    ((commit, delay),) = cursor.fetchall()
    how_long = "until it ends" if delay == _UNLIMITED_DELAY else f"for up to {delay}, and is then cancelled"
    found = (
        f"The invalidation or a rollback locks the table {name}, also on the standby {names}. A long query on that"
        f" table on the standby, such as pg_dump, then delays replication {how_long} (if {_DELAY_SETTING} is the same"
        " as on the primary)."
    )
    if standbys.has_synchronous_commits and commit == "remote_apply":
        found += (
            " All commits on the primary then wait too (synchronous_commit = remote_apply), which lengthens the"
            f" outage. After {ANSWER_SECONDS} s the run fails, and leaves the nodes held."
        )
    elif standbys.has_synchronous_commits:
        found += " The run does not wait for that. Only sessions with synchronous_commit = remote_apply do."
    do = "Choose a time when no such query runs on the standby." + "".join(
        f" A run takes the same lock for {statement}, at its start if the store is active."
        for statement in postgres_publications.plan_replica_identity(cursor, place.oid)
    )
    return [Finding("", found, do, NOTE, BOUND_CHANGE)]


def _read_standbys_with_role_none(cursor: Cursor) -> ReplicationStatus:
    """Read PostgreSQL's replication status with the login's own rights, not those of its default role."""
    as_itself(cursor)
    standbys = read_replication_status(cursor)
    cursor.execute("RESET ROLE")
    return standbys
