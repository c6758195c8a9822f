# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A client's session at a store, and how it is named: by the client, in the inventory, and in a message."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TypedDict

from ..proofs import Stamp

_ADDED_HOST = re.compile(r" - (?:[0-9a-f.:\[\]]+|unix\S*):[0-9]+\Z")


class SessionName(TypedDict):
    """An entry of timelock_ignore_sessions. Both are empty for a session that is known only by its socket."""

    user: str
    application: str


class Session(SessionName, total=False):
    """A session of another client. PostgreSQL and its poolers tell ``since`` when, and for how many ``seconds``."""

    address: str
    port: int | None
    since: str | None
    seconds: float | None
    pid: int
    """The process of PostgreSQL that serves it."""
    at: str
    """The server's endpoint, if the session is known only by its socket."""


class LockHolder(SessionName):
    """A transaction that has a lock on the timestamp table. A prepared one has no ``pid``."""

    transaction: str
    pid: int | None
    address: str


class DatabaseServer(TypedDict, total=False):
    """A server of PostgreSQL, at the moment ``taken`` at which it has listed its sessions."""

    address: str | None
    entries: list[str]
    """The endpoints by which we reach it."""
    straight: list[str]
    """The endpoints that lead to it with one session for each connection."""
    locks: list[LockHolder]
    taken: Stamp


class SessionView(TypedDict, total=False):
    """Unless a store's list of sessions is ``complete``, the sockets at its ``addresses`` and ``ports`` tell more."""

    complete: bool
    own: list[dict[str, str | int]]
    """The ``address`` and ``port`` of each of our own connections."""
    addresses: list[str]
    ports: list[int]
    server: DatabaseServer


def own_name(application: str) -> str:
    """The name that a client gave itself: with application_name_add_host, PgBouncer adds its address and port."""
    return _ADDED_HOST.sub("", application)


def is_named(session: SessionName, entries: Sequence[SessionName]) -> bool:
    """Whether one of ``entries`` has the ``user`` and the ``application`` of ``session``."""
    names = (session["application"], own_name(session["application"]))
    return any({"user": session["user"], "application": name} in entries for name in names)


def describe_sessions(sessions: Sequence[Session]) -> str:
    """The sessions as text, grouped and counted, with a client port that identifies the process on its machine."""
    names = [
        f"of {one['user']} ({one['application'] or 'no name'}) from {one['address'] or 'an unknown address'}"
        if "at" not in one
        else f"from {one['address']} to {one['at']}"
        for one in sessions
    ]
    ports = {name: one.get("port") for name, one in reversed(list(zip(names, sessions)))}
    return "; ".join(f"{names.count(name)} {name}{_by_port(ports[name])}" for name in dict.fromkeys(names))


def _by_port(port: int | None) -> str:
    return "" if port in (None, -1) else f" (port {port} there)"
