# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether standbys replay an exclusive lock on the timestamp table, and what that costs if one has a long reader.

PostgreSQL logs such a lock when it is taken, so a standby replays it even if its transaction is rolled back. Replay
then waits for whoever reads the table there, and so does each commit with remote_apply. The primary does not show who
reads on a standby.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from ...findings import NOTE, Finding
from ..interface import BOUND_CHANGE
from . import publications as postgres_publications
from .connection import ANSWER_SECONDS, as_itself
from .standbys import Standbys, read_standbys
from .table import Place
from .withheld import value_of

if TYPE_CHECKING:
    from psycopg import Cursor

_DELAY = "max_standby_streaming_delay"
_WITHOUT_END = "-1"


def may_be_replayed(cursor: Cursor) -> bool:
    """Return whether a standby may replay a lock of this server. Writes nothing.

    The server does not list a standby that reads its archive, nor Aurora's readers, which share its storage.
    """
    standbys = _read_as_login(cursor)
    if not standbys.listed or any(one.replays for one in standbys.followers):
        return True
    is_aurora = "EXISTS (SELECT FROM pg_proc WHERE proname = 'aurora_version')"
    return value_of(cursor, f"SELECT current_setting('archive_mode') <> 'off' OR {is_aurora}") is not False


def findings(cursor: Cursor, place: Place, name: str) -> list[Finding]:
    """Return a note on what a long reader on a standby would cost a change of the bound. Writes nothing."""
    standbys = _read_as_login(cursor)
    names = ", ".join(one.name for one in standbys.followers if one.replays)
    if not names:
        return []
    cursor.execute("SELECT current_setting('synchronous_commit'), current_setting(%s)", (_DELAY,))
    ((commit, delay),) = cursor.fetchall()
    how_long = "until it ends" if delay == _WITHOUT_END else f"for up to {delay}, and is then cancelled"
    found = (
        f"The standby {names} replays the lock that the invalidation, or a rollback, takes on {name}. A long reader of"
        f" that table there, such as pg_dump, stops the replay {how_long} (if its {_DELAY} is the primary's)."
    )
    if standbys.any_synchronous and commit == "remote_apply":
        found += (
            " Commits on the whole server wait as long for a synchronous standby (remote_apply), and the outage grows"
            f" by that. After {ANSWER_SECONDS} s the run fails, and leaves the nodes held."
        )
    elif standbys.any_synchronous:
        found += " Only sessions with synchronous_commit = remote_apply wait for that, and the run's do not."
    do = "Choose a time without such a reader." + "".join(
        f" A run takes the same lock for {statement}, in step 1 if the bound is live."
        for statement in postgres_publications.before_update(cursor, place.oid)
    )
    return [Finding("", found, do, NOTE, BOUND_CHANGE)]


def _read_as_login(cursor: Cursor) -> Standbys:
    """Read the standbys with the login's own rights, and go on with its default role."""
    as_itself(cursor)
    standbys = read_standbys(cursor)
    cursor.execute("RESET ROLE")
    return standbys
