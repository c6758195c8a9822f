# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a client's session at a store is named: by the client, in the inventory, and in a message."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

_ADDED_HOST = re.compile(r" - (?:[0-9a-f.:\[\]]+|unix\S*):[0-9]+\Z")


def own_name(application: str) -> str:
    """The name that a client gave itself: with application_name_add_host, PgBouncer adds its address and port."""
    return _ADDED_HOST.sub("", application)


def is_named(session: Mapping, entries: Sequence[Mapping]) -> bool:
    """Whether one of ``entries`` has the ``user`` and the ``application`` of ``session``."""
    names = (session["application"], own_name(session["application"]))
    return any({"user": session["user"], "application": name} in entries for name in names)


def describe_sessions(sessions: list) -> str:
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
