# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the standbys of a PostgreSQL server: which of them a commit waits for, and how much WAL each has.

Every login sees the names of those that are connected, and how far a replication slot is. State and position of a
standby without a slot are shown only to members of pg_read_all_stats.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

from ...findings import NOT_CHECKED_PREFIX, UNCHECKED, Finding
from ..interface import ANY_RUN, Standby
from .driver import Cursor
from .sql_text import quote_name
from .withheld import WAL_POSITION_SQL, query_rows_if_allowed, query_value_if_allowed

STANDBY_UNAVAILABLE_CODE = "kvs-standby-away"

_COUNTED_STANDBY_LIST = re.compile(r"\s*(?:any\s+|first\s+)?(\d+)\s*\((.*)\)\s*\Z", re.IGNORECASE | re.DOTALL)
_STANDBY_NAME = re.compile(r'"((?:[^"]|"")*)"|([^\s,"]+)')


@dataclass(frozen=True)
class WalReceiver:
    """A standby, subscriber or backup that receives the server's WAL.

    ``flushed`` is the position that it has on disk, if that is shown. ``replays`` is false of what cannot take over,
    such as a subscriber or an archive of the log.
    """

    name: str
    streams: bool
    replays: bool
    flushed: int | None

    def has_flushed(self, position: int | None) -> bool | None:
        """Return whether this receiver has the WAL up to ``position`` on disk; None if either position is unknown."""
        return None if self.flushed is None or position is None else self.flushed >= position


@dataclass(frozen=True)
class ReplicationStatus:
    """A snapshot of a PostgreSQL server's replication: WAL position, receivers and synchronous_standby_names.

    The server may withhold the position, or the receivers: then they are not ``listed``.
    """

    setting: str
    position: int | None
    receivers: tuple[WalReceiver, ...]
    login: str
    listed: bool = True

    def _parse_synchronous_setting(self) -> tuple[int, list[str]]:
        """Return how many standbys must confirm a commit, and the names of those that may."""
        several = _COUNTED_STANDBY_LIST.match(self.setting)
        listed = _STANDBY_NAME.findall(several[2] if several else self.setting)
        names = [bare or quoted.replace('""', '"') for quoted, bare in listed]
        return (int(several[1]) if several else min(1, len(names))), names

    def _list_sync_standbys(self) -> list[WalReceiver]:
        """Return the streaming synchronous standbys, which can confirm a commit now."""
        names = {name.lower() for name in self._parse_synchronous_setting()[1]}
        return [receiver for receiver in self.receivers if receiver.streams and names & {"*", receiver.name.lower()}]

    @property
    def has_synchronous_commits(self) -> bool:
        return self._parse_synchronous_setting()[0] > 0

    def describe_missing_standbys(self) -> str | None:
        """Return a message if too few synchronous standbys are connected for a commit to finish; else None."""
        (count, names), present = (
            self._parse_synchronous_setting(),
            [receiver.name for receiver in self._list_sync_standbys()],
        )
        if len(present) >= count or not self.listed:
            return None
        missing = [name for name in names if name != "*" and name.lower() not in map(str.lower, present)]
        return (
            f"Every commit waits for {count} of the standbys in synchronous_standby_names ({self.setting}), but"
            f" {'only ' + ', '.join(present) if present else 'none'} can confirm it."
            + (f" Unavailable: {', '.join(missing)}." if missing else "")
        )

    def describe_unconfirmed_commit(self) -> str:
        """Return a message that names the synchronous standbys that may have failed to confirm a commit."""
        behind = [receiver.name for receiver in self._list_sync_standbys() if not receiver.has_flushed(self.position)]
        names = ", ".join(behind or self._parse_synchronous_setting()[1])
        return self.describe_missing_standbys() or f"The synchronous standby has not confirmed a commit: {names}."

    def list_standby_states(self, position: int | None) -> list[Standby]:
        """Return each standby and whether it has the WAL up to ``position``, which is just after a confirmed commit."""
        synchronous = self._list_sync_standbys()
        all_confirmed = len(synchronous) == self._parse_synchronous_setting()[0]
        states = []
        for receiver in (receiver for receiver in self.receivers if receiver.replays):
            is_synchronous = receiver in synchronous
            has_flushed = receiver.has_flushed(position)
            states.append(
                Standby(receiver.name, is_synchronous, True if is_synchronous and all_confirmed else has_flushed)
            )
        return states

    def has_lagging_standby(self, position: int | None) -> bool:
        """Return whether a connected standby is known to lack the WAL up to ``position``."""
        return any(
            receiver.has_flushed(position) is False
            for receiver in self.receivers
            if receiver.streams and receiver.replays
        )

    def check_standbys(self, service_login: str) -> list[Finding]:
        """Return a finding if synchronous standbys are missing, or if a standby's WAL position cannot be read."""
        missing = self.describe_missing_standbys()
        if missing:
            return [Finding(STANDBY_UNAVAILABLE_CODE, missing, concerns=ANY_RUN)]
        hidden = ", ".join(
            receiver.name for receiver in self.list_standby_states(self.position) if receiver.has_it is None
        )
        found = f"{NOT_CHECKED_PREFIX}whether a change of the bound reaches the standby {hidden}."
        remedy = f"run: GRANT pg_read_all_stats TO {quote_name(self.login)}"
        if self.login == service_login:  # It would see the statements of all other logins.
            remedy = "give the standby a replication slot, or the run a login of its own that has pg_read_all_stats"
        do = f"The run continues. To let the run wait for that standby, {remedy}."
        return [Finding("", found, do, UNCHECKED, ANY_RUN)] if hidden and self.position is not None else []


def read_replication_status(cursor: Cursor) -> ReplicationStatus:
    """Read the server's WAL position, its connected receivers, and the slots of disconnected ones. Writes nothing."""
    rows = query_rows_if_allowed(
        cursor,
        "SELECT coalesce(nullif(r.application_name, ''), 'slot ' || s.slot_name, 'no name'),"
        " r.pid IS NOT NULL AND coalesce(r.state, 'streaming') IN ('streaming', 'stopping'),"
        " s.slot_type IS DISTINCT FROM 'logical' AND NOT coalesce(s.temporary, false)"
        "  AND r.state IS DISTINCT FROM 'backup' AND (r.write_lsn IS NULL OR r.replay_lsn IS NOT NULL),"
        " (coalesce(r.flush_lsn, CASE s.slot_type WHEN 'physical' THEN s.restart_lsn END) - '0/0')::bigint"
        " FROM pg_stat_replication r FULL JOIN pg_replication_slots s ON s.active_pid = r.pid"
        " WHERE r.pid IS NOT NULL OR s.restart_lsn IS NOT NULL ORDER BY 1, r.pid",
    )
    receivers = tuple(WalReceiver(*row) for row in rows or [])
    cursor.execute("SELECT current_setting('synchronous_standby_names'), session_user")
    ((setting, login),) = cursor.fetchall()
    return ReplicationStatus(
        setting, query_value_if_allowed(cursor, WAL_POSITION_SQL), receivers, login, listed=rows is not None
    )
