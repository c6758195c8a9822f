# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The standbys of a PostgreSQL server: which of them a commit waits for, and how far each has the log.

Every login sees the names of those that are connected, and how far a replication slot is. State and position of a
standby without a slot are shown only to members of pg_read_all_stats.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ...findings import NOT_CHECKED, UNCHECKED, Finding
from ..interface import ANY_RUN, Standby
from .withheld import POSITION, rows_of, value_of

if TYPE_CHECKING:
    from psycopg import Cursor

AWAY = "kvs-standby-away"

_SEVERAL = re.compile(r"\s*(?:any\s+|first\s+)?(\d+)\s*\((.*)\)\s*\Z", re.IGNORECASE | re.DOTALL)
_NAME = re.compile(r'"((?:[^"]|"")*)"|([^\s,"]+)')


@dataclass(frozen=True)
class Follower:
    """Somebody who takes the server's log. ``flushed`` is the position that it has on disk, if that is shown.

    ``replays`` is false of what cannot take over, such as a subscriber or an archive of the log.
    """

    name: str
    streams: bool
    replays: bool
    flushed: int | None

    def has(self, position: int | None) -> bool | None:
        """Whether it has the log up to ``position``; None if one of the two is not shown."""
        return None if self.flushed is None or position is None else self.flushed >= position


@dataclass(frozen=True)
class Standbys:
    """What the server showed at the ``position`` of its log. ``setting`` is synchronous_standby_names.

    The server may withhold the position, or the followers: then they are not ``listed``.
    """

    setting: str
    position: int | None
    followers: tuple[Follower, ...]
    login: str
    listed: bool = True

    def _required(self) -> tuple[int, list[str]]:
        """How many standbys must confirm a commit, and the names of those that may."""
        several = _SEVERAL.match(self.setting)
        listed = _NAME.findall(several[2] if several else self.setting)
        names = [bare or quoted.replace('""', '"') for quoted, bare in listed]
        return (int(several[1]) if several else min(1, len(names))), names

    def _synchronous(self) -> list[Follower]:
        """The followers that can confirm a commit now."""
        names = {name.lower() for name in self._required()[1]}
        return [one for one in self.followers if one.streams and names & {"*", one.name.lower()}]

    @property
    def any_synchronous(self) -> bool:
        return self._required()[0] > 0

    def away(self) -> str | None:
        """A sentence that names the missing standbys, if too few are there for a commit to end."""
        (count, names), there = self._required(), [one.name for one in self._synchronous()]
        if len(there) >= count or not self.listed:
            return None
        missing = [name for name in names if name != "*" and name.lower() not in map(str.lower, there)]
        return (
            f"Every commit waits for {count} of synchronous_standby_names ({self.setting}), and"
            f" {'only ' + ', '.join(there) if there else 'none'} can confirm it."
            + (f" Away: {', '.join(missing)}." if missing else "")
        )

    def unconfirmed(self) -> str:
        """A sentence that names the standbys for which a commit may have waited in vain."""
        behind = [one.name for one in self._synchronous() if not one.has(self.position)]
        names = ", ".join(behind or self._required()[1])
        return self.away() or f"The synchronous standby has not confirmed a commit: {names}."

    def having(self, position: int | None) -> list[Standby]:
        """Who has the log up to ``position``, given that a commit just before it was confirmed."""
        synchronous = self._synchronous()
        all_confirmed = len(synchronous) == self._required()[0]
        found = []
        for one in (one for one in self.followers if one.replays):
            is_synchronous = one in synchronous
            has = one.has(position)
            found.append(Standby(one.name, is_synchronous, True if is_synchronous and all_confirmed else has))
        return found

    def are_behind(self, position: int | None) -> bool:
        """Whether a standby that is connected is seen not to have the log up to ``position``."""
        return any(one.has(position) is False for one in self.followers if one.streams and one.replays)

    def findings(self) -> list[Finding]:
        """What a plan must say of the standbys."""
        away = self.away()
        if away:
            return [Finding(AWAY, away, concerns=ANY_RUN)]
        hidden = ", ".join(one.name for one in self.having(self.position) if one.has_it is None)
        found = f"{NOT_CHECKED}whether a change of the bound reaches the standby {hidden}."
        do = f"The run can wait for it after: GRANT pg_read_all_stats TO {self.login}."
        return [Finding("", found, do, UNCHECKED, ANY_RUN)] if hidden and self.position is not None else []


def read_standbys(cursor: Cursor) -> Standbys:
    """Those that are connected, and the slots of standbys that are not. Writes nothing."""
    rows = rows_of(
        cursor,
        "SELECT coalesce(nullif(r.application_name, ''), 'slot ' || s.slot_name, 'no name'),"
        " r.pid IS NOT NULL AND coalesce(r.state, 'streaming') IN ('streaming', 'stopping'),"
        " s.slot_type IS DISTINCT FROM 'logical' AND NOT coalesce(s.temporary, false)"
        "  AND r.state IS DISTINCT FROM 'backup' AND (r.write_lsn IS NULL OR r.replay_lsn IS NOT NULL),"
        " (coalesce(r.flush_lsn, CASE s.slot_type WHEN 'physical' THEN s.restart_lsn END) - '0/0')::bigint"
        " FROM pg_stat_replication r FULL JOIN pg_replication_slots s ON s.active_pid = r.pid"
        " WHERE r.pid IS NOT NULL OR s.restart_lsn IS NOT NULL ORDER BY 1, r.pid",
    )
    followers = tuple(Follower(*row) for row in rows or [])
    cursor.execute("SELECT current_setting('synchronous_standby_names'), quote_ident(session_user)")
    ((setting, login),) = cursor.fetchall()
    return Standbys(setting, value_of(cursor, POSITION), followers, login, listed=rows is not None)
