# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes what a task waits for, for how long it has, and how long it may go on, and says when a line is due.

The callback ``progress`` and the lines among the default callback's output (wait_lines.py) both use it.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible.errors import AnsibleError
from ansible.template import Templar

from ...module_utils.announced_waits import AnnouncedWait
from ...module_utils.procedures.handover_step import find_step_task
from ...module_utils.procedures.table import STEADY_WAIT, ProgressWaitDescription
from ...module_utils.typed_values import to_number
from ..memory_files import append_json_line, open_memory_file, read_json_lines

if TYPE_CHECKING:
    from ansible.inventory.host import Host
    from ansible.playbook.task import Task as AnsibleTask

LONG_SECONDS = 5.0
"""A wait gets its first line after this long."""
REPEAT_SECONDS = 15.0
"""How long after a wait's line it gets the next."""

WAITS: dict[str, tuple[str, tuple[str, ...]]] = {
    "client_config": ("{nodes} to stage the new configuration", ()),
    "client_config_info": ("a check of {nodes}", ()),
    "fleet_plan": ("the stores and TimeLock to answer", ()),
    "handover_record": ("the store to update the handover record", ()),
    "kvs_login": ("the old login to be disabled, and its sessions to end", ()),
    "kvs_sessions_info": ("the other sessions of the store to end", ("timelock_session_wait",)),
    "kvs_sockets_info": ("the store's hosts to list their connections", ("timelock_store_wait",)),
    "node_info": ("a check of {nodes}", ()),
    "node_offline": ("{nodes} to stop", ("atlasdb_stop_timeout",)),
    "node_online": ("{nodes} to serve", ("atlasdb_start_timeout",)),
    "service_play": ("the services of {nodes}", ()),
    "timelock_fast_forward": ("TimeLock to pass the final bound", ("timelock_timeout",)),
    "timelock_info": ("TimeLock to answer", ("timelock_timeout",)),
    "timestamp_info": ("the store to answer", ()),
    "timestamp_invalidate": ("the store to invalidate the bound", ()),
    "timestamp_open": ("the store to show that no client waits to migrate it", ()),
    "timestamp_restore": ("the store to raise the bound", ()),
    "wait_steady": (STEADY_WAIT.description, ("timelock_to_read.seconds",)),
}
"""For each module: what its task waits for, and the time limit in seconds.

The limit is a sum of numbers and variables, or empty if unknown, as for a store, which gets several requests, each with
retries.
"""

_FOR_NO_MODULE = ProgressWaitDescription("a check of the nodes' results")

_TEST_OF_HOLD = ProgressWaitDescription("the test start of {nodes} to fail", ("atlasdb_start_timeout",))
_SWITCH_WITHOUT_START = ProgressWaitDescription("{nodes} to switch the configuration")

_OWN_LIMIT = "timelock_server_wait_limit"
"""The variable in which a task of the role timelock_server gives its limit, since its module does not tell."""

_NAMED_NODES = 3

_ANNOUNCEMENTS = open_memory_file()
"""The waits that workers have announced. Ansible loads this file in its main process, with an action or a callback."""

ReadVariable = Callable[[str], Any]
"""Returns the value of a variable of one host, or None if it is not set."""


@dataclass(frozen=True)
class Task:
    """A task of a run. ``repeated``: whether it is retried until a condition holds."""

    module: str
    name: str = ""
    arguments: Mapping[str, Any] = field(default_factory=dict)
    repeated: bool = False
    has_own_limit: bool = False

    @classmethod
    def from_ansible(cls, task: AnsibleTask) -> Task:
        module = (task.resolved_action or task.action).removeprefix("atlasdb.timelock.")
        variables = task.get_vars()
        # The arguments are not rendered yet, and a report's task file is told its step by this variable.
        arguments = {"step": variables["timelock_task"]} if "timelock_task" in variables else task.args
        return cls(module, task.name or "", arguments, bool(task.until), _OWN_LIMIT in variables)

    def waits(self) -> tuple[str | None, tuple[str | float, ...]]:
        """Return the description and time limit of the task's wait, as in WAITS."""
        if self.module == "handover_step":
            task = find_step_task(self.arguments["step"])
            wait = task.waits_for or task.effect or _FOR_NO_MODULE
            return WAITS[wait] if isinstance(wait, str) else wait
        if self.module == "node_offline" and self.arguments.get("state") == "tried":
            return _TEST_OF_HOLD
        if self.module == "node_online" and self.arguments.get("start") is False:
            return _SWITCH_WITHOUT_START
        words, limits = WAITS.get(self.module, (None, ()))
        if self.has_own_limit:
            return words, (_OWN_LIMIT,)
        return words, () if self.repeated else limits

    def read_limit(self, read_variable: ReadVariable) -> float | None:
        """Return the seconds that the task may wait on a host, or None if that is not known."""
        _words, limits = self.waits()
        values = [to_number(read_variable(limit)) if isinstance(limit, str) else limit for limit in limits]
        seconds = [value for value in values if isinstance(value, (int, float))]
        if len(seconds) < len(values):
            return None
        return sum(seconds) or None


def build_variable_reader(task: AnsibleTask, host: Host) -> ReadVariable:
    """Return a function that reads variables as ``task`` sees them on ``host``."""

    def read_variable(name: str) -> Any:
        play = task.get_play()
        variables = play.get_variable_manager().get_vars(play=play, host=host, task=task)
        try:
            return Templar(loader=play.get_loader(), variables=variables).resolve_variable_expression(name)
        except AnsibleError:
            return None  # the role timelock_server has none of the other roles' variables

    return read_variable


class _Announcement(NamedTuple):
    """What the worker of ``node`` has said ``at`` a time of the monotonic clock. No ``subject`` ends a wait."""

    node: str
    at: float
    subject: str | None = None
    seconds: float = 0.0


def save_announced_wait(node: str, wait: AnnouncedWait | None) -> None:
    """Let the process that prints the waits know what the worker of ``node`` has announced."""
    with contextlib.suppress(OSError):
        append_json_line(_ANNOUNCEMENTS, _Announcement(node, time.monotonic(), *(wait or ())))


@dataclass
class Wait:
    """A ``task`` that ``began`` at some time, with the time at which it began on each node that is ``pending``.

    ``limit`` counts for each node from its own beginning, which is later if the node had to wait for a fork.
    """

    task: Task
    began: float
    limit: float | None = None
    pending: dict[str, float] = field(default_factory=dict)

    def describe(self, now: float) -> str:
        """Return words such as "waits 61 s, at most 239 s more, for orders-1 to serve".

        The times come first, since a narrow terminal cuts off the end.
        """
        # Another thread may change the original.
        pending = dict(self.pending)
        if announced := self._find_announcement(pending, now):
            subject = announced.subject
            deadline: float | None = announced.at + announced.seconds
        else:
            subject = self._describe_subject(list(pending))
            deadline = None if self.limit is None else max(pending.values(), default=now) + self.limit
        return f"waits {now - self.began:.0f} s{_describe_time_left(deadline, now)} for {subject}"

    def _find_announcement(self, nodes: Iterable[str], now: float) -> _Announcement | None:
        """Return the wait that one of the ``nodes`` has announced in this task, and has not ended."""
        announcements = (_Announcement(*line) for line in read_json_lines(_ANNOUNCEMENTS))
        last_by_node = {one.node: one for one in announcements if self.began <= one.at <= now}
        last = (last_by_node[node] for node in nodes if node in last_by_node)
        return next((one for one in last if one.subject), None)

    def _describe_subject(self, nodes: list[str]) -> str:
        names = ", ".join(nodes[:_NAMED_NODES])
        if len(nodes) > _NAMED_NODES:
            names += f" and {len(nodes) - _NAMED_NODES} more"
        words, _limits = self.task.waits()
        if words is None:
            return f"the task '{self.task.name or self.task.module}' of {names}"
        return words.format(nodes=names)


def _describe_time_left(deadline: float | None, now: float) -> str:
    if deadline is None:
        return ""
    # A lost connection, or the lock of a node, can make a task last longer than its timeout.
    if now > deadline + 1:
        return f", {now - deadline:.0f} s past its timeout,"
    return f", at most {max(0.0, deadline - now):.0f} s more,"


def is_line_due(seconds: float, last_line_after: float | None) -> bool:
    """Return whether a wait that has lasted ``seconds`` needs a line. It had its last after ``last_line_after``."""
    if last_line_after is None:
        return seconds >= LONG_SECONDS
    return seconds >= last_line_after + REPEAT_SECONDS
