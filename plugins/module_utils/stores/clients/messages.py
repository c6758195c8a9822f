# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What to tell an operator about sessions and locks at PostgreSQL that are in the way of a run."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import TypeVar

from ..session_names import LockHolder, Session, SessionName, own_name
from .poolers import GROUP

_FIND_IT = "As root on the machine with that address, ss -tnp shows which process has that port. Stop it."
_LIKE_A_NODE = (
    "Sessions with the nodes' own login and application name are a node that the inventory lacks: stop it, or add it to"
    f" the service's group. If a pooler holds them, put its host into the group {GROUP}."
)
_AT_THE_POOLER = (
    "A pooler's sockets do not tell which database a client uses. A node of this service, or of another, belongs into"
    " the inventory. Any other client can be named by its address in timelock_kvs_known_clients; then no node is looked"
    " for at that address. If it shares its address with a node, add the collection's login to PgBouncer's stats_users,"
    " or put up a fence (atlasdb_kvs_new_login)."
)
_IGNORE_IT = (
    "If it is no client of AtlasDB, set this for the service; then no node is looked for under that name:"
    " timelock_ignore_sessions: {0}"
)
AWAIT_THE_LOCK = (
    "Let it finish, or end it. No entry of timelock_ignore_sessions helps: the change of the table"
    " would wait for that lock."
)

_Named = TypeVar("_Named", bound=SessionName)


def named_like_nodes(sessions: Sequence[_Named], names: Sequence[SessionName]) -> list[_Named]:
    """The ``sessions`` that have one of the nodes' ``names``: a ``user``, and how the ``application`` begins."""
    return [
        one
        for one in sessions
        if any(one["user"] == name["user"] and one["application"].startswith(name["application"]) for name in names)
    ]


def advice(sessions: Sequence[Session], names: Sequence[SessionName], ignored: Sequence[SessionName]) -> str:
    """What to do about ``sessions``. The line to paste keeps what is ``ignored`` already, and never hides a node."""
    named = [one for one in sessions if one["user"]]
    nodes = named_like_nodes(named, names)
    others: list[Session] = [{**one, "application": own_name(one["application"])} for one in named if one not in nodes]
    said = [
        _FIND_IT,
        _LIKE_A_NODE if nodes else "",
        _AT_THE_POOLER if len(named) < len(sessions) else "",
        _IGNORE_IT.format(ignore_entries([*ignored, *others])) if others else "",
    ]
    return " ".join(filter(None, said))


def ignore_entries(sessions: Sequence[SessionName]) -> str:
    """The value of timelock_ignore_sessions that names ``sessions``, as YAML on one line."""
    each = (f"{{user: {_quoted(one['user'])}, application: {_quoted(one['application'])}}}" for one in sessions)
    return f"[{', '.join(dict.fromkeys(each))}]"


def _quoted(text: str) -> str:
    """A client chooses its own name, and Ansible would evaluate a template in it."""
    tag = "!unsafe " if any(mark in text for mark in ("{{", "{%", "{#", "#jinja2:")) else ""
    return tag + ("'" + text.replace("'", "''") + "'" if text.isprintable() else json.dumps(text))


def describe_lock_holders(locks: Sequence[LockHolder]) -> str:
    """Who holds ``locks``, as text."""
    return "; ".join(
        f"process {one['pid']} of {one['user']} ({one['application'] or 'no name'})"
        f" from {one['address'] or 'an unknown address'}"
        if one["pid"]
        else "a prepared transaction (see pg_prepared_xacts)"
        for one in locks
    )
