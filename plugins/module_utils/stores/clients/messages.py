# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the messages and the advice about PostgreSQL sessions and locks that block a run."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import TypeVar

from ..session_names import SessionUserAndApp, StoreSession, TableLockHolder, strip_pgbouncer_suffix
from .poolers import POOLER_GROUP

_FIND_PROCESS_ADVICE = "Find the process that has that port (ss -tnp, as root on the client's machine), and stop it."
_UNLISTED_NODE_ADVICE = (
    "A session with the nodes' login and application name is a node that is missing from the inventory: stop it, or add"
    f" it to the service's group. If the session is a connection pooler's, add its host to the group {POOLER_GROUP}."
)
_POOLER_CLIENT_ADVICE = (
    "The pooler's sockets do not show which database a client uses. If the client is a node of any service, add it to"
    " the inventory. Otherwise add its address to timelock_kvs_known_clients; the run then misses any node there. If it"
    " shares its address with a node, add the run's login to PgBouncer's stats_users, or use a fence"
    " (atlasdb_kvs_new_login)."
)
_IGNORE_SESSION_ADVICE = (
    "If it is not an AtlasDB client, set this variable for the service; the run then misses any node with that login"
    " and name: timelock_ignore_sessions: {0}"
)
TABLE_LOCK_ADVICE = (
    "Wait for that transaction, or end it. timelock_ignore_sessions does not help, because the run needs that lock."
)

_SessionT = TypeVar("_SessionT", bound=SessionUserAndApp)


def select_sessions_matching_nodes(
    sessions: Sequence[_SessionT], names: Sequence[SessionUserAndApp]
) -> list[_SessionT]:
    """Return the database ``sessions`` whose user and application name match those of the service's nodes."""
    return [
        session
        for session in sessions
        if any(
            session["user"] == name["user"] and session["application"].startswith(name["application"]) for name in names
        )
    ]


def build_session_advice(
    sessions: Sequence[StoreSession], names: Sequence[SessionUserAndApp], ignored: Sequence[SessionUserAndApp]
) -> str:
    """Return the operator's advice on how to stop or ignore unexpected database ``sessions``.

    The line to paste keeps what is ``ignored`` already, and never hides a node.
    """
    named = [session for session in sessions if session["user"]]
    nodes = select_sessions_matching_nodes(named, names)
    others: list[StoreSession] = [
        {**session, "application": strip_pgbouncer_suffix(session["application"])}
        for session in named
        if not select_sessions_matching_nodes([session], names)
    ]
    sentences = [
        _FIND_PROCESS_ADVICE,
        _UNLISTED_NODE_ADVICE if nodes else "",
        _POOLER_CLIENT_ADVICE if len(named) < len(sessions) else "",
        _IGNORE_SESSION_ADVICE.format(format_ignore_sessions_yaml([*ignored, *others])) if others else "",
    ]
    return " ".join(filter(None, sentences))


def format_ignore_sessions_yaml(sessions: Sequence[SessionUserAndApp]) -> str:
    """Return the value of timelock_ignore_sessions that would ignore ``sessions``, as YAML on one line."""
    entries = (
        f"{{user: {_quote_for_yaml(name['user'])}, application: {_quote_for_yaml(name['application'])}}}"
        for name in sessions
    )
    return f"[{', '.join(dict.fromkeys(entries))}]"


def _quote_for_yaml(text: str) -> str:
    """Quote ``text`` for YAML, with the tag !unsafe if Ansible would take it for a template.

    A client chooses its own name, so that must not be evaluated.
    """
    tag = "!unsafe " if any(mark in text for mark in ("{{", "{%", "{#", "#jinja2:")) else ""
    return tag + ("'" + text.replace("'", "''") + "'" if text.isprintable() else json.dumps(text))


def describe_lock_holders(locks: Sequence[TableLockHolder]) -> str:
    """Return a description of the processes and prepared transactions that hold ``locks``."""
    return "; ".join(
        f"process {lock['pid']} of {lock['user']} ({lock['application'] or 'no name'})"
        f" from {lock['address'] or 'an unknown address'}"
        if lock["pid"]
        else "a prepared transaction (see pg_prepared_xacts)"
        for lock in locks
    )
