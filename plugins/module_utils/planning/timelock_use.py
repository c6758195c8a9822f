# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The one judgement of whether a node is on TimeLock. The status, the plan, the steps and the gate all take it.

A process reads its file once, at its start. So a file for TimeLock decides only for a process that is younger. An older
one may have read an embedded file, or the same file before somebody touched it. Only its connections tell which.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum

from ..addresses import joined, split
from ..client_config.reading import TIMELOCK
from ..route import get_current_route
from ..snapshot import NodeSnapshot, ProcessInfo
from ..timelock.servers import places


class TimelockUse(Enum):
    """Whether a node takes its timestamps from TimeLock. A held node is judged by its saved file."""

    UNREAD = "unread"
    """Its configuration was not read."""
    OTHER_FILE = "other file"
    """Its file is not for TimeLock."""
    NO_PROCESS = "no process"
    """Its file is for TimeLock, and its service manager shows no process."""
    STARTED_WITH_FILE = "started with file"
    """Its process has read its file for TimeLock."""
    OLDER_AND_CONNECTED = "older and connected"
    """Its process is older than its file for TimeLock, and has a connection to one of TimeLock's servers."""
    OLDER_AND_UNCONNECTED = "older and unconnected"
    """Its process is older than its file for TimeLock, and has no such connection. It may be embedded still."""

    @property
    def is_proved(self) -> bool:
        """Whether a process runs that is known to be a client of TimeLock. Only then may a run rely on that."""
        return self in (TimelockUse.STARTED_WITH_FILE, TimelockUse.OLDER_AND_CONNECTED)

    @property
    def is_possible(self) -> bool:
        """Whether a process runs that may be a client of TimeLock, since it has a file for that."""
        return self.is_proved or self.may_use_former_file

    @property
    def may_use_former_file(self) -> bool:
        """Whether a process runs that may still issue embedded timestamps, although its file is for TimeLock."""
        return self is TimelockUse.OLDER_AND_UNCONNECTED


def judge_timelock_use(look: NodeSnapshot) -> TimelockUse:
    """Return whether the node of which this is the ``look`` is on TimeLock."""
    config = look.get("config")
    if not config:
        return TimelockUse.UNREAD
    if config["shared"]["mode"] != TIMELOCK:
        return TimelockUse.OTHER_FILE
    if not _get_process(look).get("running"):
        return TimelockUse.NO_PROCESS
    if not _get_process(look).get("older_than_file"):
        return TimelockUse.STARTED_WITH_FILE
    # A port alone would not do: an embedded process may talk to any other host on 443.
    if set(_list_remote_ends(look)) & _find_timelock_addresses(look):
        return TimelockUse.OLDER_AND_CONNECTED
    return TimelockUse.OLDER_AND_UNCONNECTED


def has_reached_timelock(look: NodeSnapshot) -> bool:
    """Return whether a node is on TimeLock, and has got as far as a connection to it."""
    use = judge_timelock_use(look)
    if use is not TimelockUse.STARTED_WITH_FILE:
        return use.is_proved
    # Its source is not in question, so the port is enough, and it is not asked for the hosts' addresses.
    ports = {port for _host, port, _path in places(look.get("servers") or [])}
    return any(split(remote)[1] in ports for remote in _list_remote_ends(look))


def list_endpoints_to_resolve(look: NodeSnapshot, servers: Sequence[str]) -> list[str]:
    """Return TimeLock's servers as ``host:port``, if the judgement needs the addresses that the node has for them.

    Those are the inventory's ``servers``, and those of the node's own file, which may have other names or a proxy.
    """
    config = look.get("config")
    if not config or config["shared"]["mode"] != TIMELOCK:
        return []
    if not (_get_process(look).get("older_than_file") and _list_remote_ends(look)):
        return []
    own_list = config["timelock"]["servers"] if config["timelock"] else []
    return sorted({joined(host, port) for host, port, _path in places([*servers, *own_list])})


def _find_timelock_addresses(look: NodeSnapshot) -> set[str]:
    """Return TimeLock's servers as ``ip:port``. The node's own addresses count, since it connects to those."""
    if resolved_by_node := look["probe"].get("timelock_addresses"):
        return set(resolved_by_node)
    # The node's name service may be away, while a connection from before lives on.
    route = get_current_route()
    servers = places(look.get("servers") or [])
    return {joined(address, port) for host, port, _path in servers for address in route.resolve_host(host)}


def _get_process(look: NodeSnapshot) -> ProcessInfo:
    return (look.get("probe") or {}).get("process") or {}


def _list_remote_ends(look: NodeSnapshot) -> Sequence[str]:
    return [socket["remote"] for socket in _get_process(look).get("sockets") or ()]
