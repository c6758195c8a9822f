# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The types of a client's session at a store, and functions that match sessions by name and describe them."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TypedDict

from ..proofs import Stamp

_PGBOUNCER_HOST_SUFFIX = re.compile(r" - (?:[0-9a-f.:\[\]]+|unix\S*):[0-9]+\Z")


class SessionUserAndApp(TypedDict):
    """The user and the application name of a database session, by which timelock_ignore_sessions matches it.

    Both are empty for a session that is known only by its socket.
    """

    user: str
    application: str


class StoreSession(SessionUserAndApp, total=False):
    """Another client's session at a store. PostgreSQL and its poolers also report its start and age in ``seconds``."""

    address: str
    port: int | None
    since: str | None
    seconds: float | None
    pid: int
    """The ID of the PostgreSQL backend process that serves the session."""
    at: str
    """The server's endpoint, if the session is known only by its socket."""


class TableLockHolder(SessionUserAndApp):
    """A transaction that has a lock on the timestamp table. A prepared one has no ``pid``."""

    transaction: str
    pid: int | None
    address: str


class ServerEndpointsAndLocks(TypedDict, total=False):
    """A PostgreSQL server's network endpoints and its locks on the timestamp table, when it listed its sessions.

    That moment is ``taken``.
    """

    address: str | None
    entries: list[str]
    """The endpoints by which we reach the server."""
    straight: list[str]
    """The endpoints that lead to the server without pooling: one session for each connection."""
    locks: list[TableLockHolder]
    writable_for: float | None
    """For how many seconds every commit there was made on this very server; None if it does not tell."""
    taken: Stamp


class SessionVisibility(TypedDict, total=False):
    """Whether a database can list all of its client sessions, and if not, where to look for their sockets instead."""

    complete: bool
    own: list[dict[str, str | int]]
    """The ``address`` and ``port`` of each of our own connections."""
    addresses: list[str]
    members: list[list[str]]
    """The same ``addresses``, by the server that has them."""
    ports: list[int]
    server: ServerEndpointsAndLocks


def strip_pgbouncer_suffix(application: str) -> str:
    """Return an application name without the address and port that PgBouncer's application_name_add_host appends."""
    return _PGBOUNCER_HOST_SUFFIX.sub("", application)


def matches_any_user_and_app(session: SessionUserAndApp, entries: Sequence[SessionUserAndApp]) -> bool:
    """Return whether one of ``entries`` has the ``user`` and the ``application`` of ``session``."""
    names = (session["application"], strip_pgbouncer_suffix(session["application"]))
    return any({"user": session["user"], "application": name} in entries for name in names)


def describe_sessions(sessions: Sequence[StoreSession]) -> str:
    """Describe ``sessions`` for a message: grouped and counted, with a client port that identifies the process."""
    names = [
        f"of {session['user']} ({session['application'] or 'no name'})"
        f" from {session['address'] or 'an unknown address'}"
        if "at" not in session
        else f"from {session['address']} to {session['at']}"
        for session in sessions
    ]
    ports = {name: session.get("port") for name, session in reversed(list(zip(names, sessions)))}
    return "; ".join(f"{names.count(name)} {name}{_format_port_suffix(ports[name])}" for name in dict.fromkeys(names))


def _format_port_suffix(port: int | None) -> str:
    return "" if port in (None, -1) else f" (client port {port})"
