# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes what an operation within a step waits for, if that is not just the store's answer.

One task of a step may wait for sessions, for TimeLock and for the store in turn, each with a limit of its own.
"""

from __future__ import annotations

from ..announced_waits import AnnouncedWait
from ..arguments import DEFAULT_TIMELOCK_TIMEOUT
from ..operations.kvs_sessions_info import kvs_sessions_info
from ..operations.timelock_fast_forward import timelock_fast_forward
from ..operations.timelock_info import timelock_info
from ..run.operation import Call, Result

_MOST_WATCHES = 2
"""How often a closed store is watched for idle_seconds before it is opened: see stores/waiting_clients.py."""


def describe_wait_of_call(call: Call) -> AnnouncedWait | None:
    """Return what the ``call`` waits for and for how long at most; None if it only waits for the store's answer."""
    arguments = call.arguments
    if call.module == kvs_sessions_info.__name__ and arguments.get("wait"):
        return _describe_session_wait(arguments)
    if call.module == timelock_info.__name__:
        return _describe_timelock_wait(arguments)
    if call.module == timelock_fast_forward.__name__:
        return AnnouncedWait("TimeLock to pass the final bound", _get_timelock_timeout(arguments))
    # A step passes idle_seconds only to open a closed store.
    if "idle_seconds" in arguments:
        seconds = _MOST_WATCHES * float(arguments["idle_seconds"])
        return AnnouncedWait("the store to show that no client waits to migrate it", seconds)
    return None


def _describe_session_wait(arguments: Result) -> AnnouncedWait:
    seconds = float(arguments["wait"])
    if "in_the_way" in arguments:
        return AnnouncedWait("other clients' sessions and locks to end, before any node stops", seconds)
    return AnnouncedWait("the other sessions of the store to end", seconds)


def _describe_timelock_wait(arguments: Result) -> AnnouncedWait:
    timeout = _get_timelock_timeout(arguments)
    if "moved_since" in arguments:
        return AnnouncedWait("a node to take timestamps from TimeLock", float(arguments["moved_seconds"]) + timeout)
    if "quiet_since" in arguments and arguments["quiet_seconds"]:
        return AnnouncedWait("the namespace to stay unused", float(arguments["quiet_seconds"]) + timeout)
    return AnnouncedWait("TimeLock to answer", timeout)


def _get_timelock_timeout(arguments: Result) -> float:
    return float(arguments.get("timeout", DEFAULT_TIMELOCK_TIMEOUT))
