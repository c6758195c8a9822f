# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run's progress: each service's step, the time taken, the current wait and its remaining limit."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from ...module_utils.planning.service_plan import parse_service_plans
from ...module_utils.procedures.handover_step import find_step_task
from ...module_utils.procedures.table import ProgressWaitDescription, get_step_title

WAITS = {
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
    "wait_steady": ("the nodes to stay up", ("timelock_to_read.seconds",)),
}
"""For each module: what its task waits for, and the time limit in seconds.

The limit is a sum of numbers and variables, or empty if unknown, as for a store, which gets several requests, each with
retries.
"""

_FOR_NO_MODULE = ProgressWaitDescription("a check of the nodes' results")

LONG_SECONDS = 10.0
"""A task without a description of its wait, such as a service's hook, is shown only after this long."""


@dataclass(frozen=True)
class Task:
    """A task of a run. ``repeated``: whether it is retried until a condition holds."""

    module: str
    name: str = ""
    arguments: Mapping = field(default_factory=dict)
    repeated: bool = False

    def waits(self) -> tuple:
        """The description and time limit of the task's wait, as in WAITS."""
        if self.module == "handover_step":
            task = find_step_task(self.arguments["step"])
            wait = task.waits_for or task.effect or _FOR_NO_MODULE
            return WAITS[wait] if isinstance(wait, str) else wait
        if self.module not in WAITS:
            return None, ()
        words, limits = WAITS[self.module]
        return words, () if self.repeated else limits


@dataclass
class _Wait:
    task: Task
    began: float
    limit: float | None = None
    pending: list = field(default_factory=list)


@dataclass
class _Step:
    name: str
    title: str
    began: float
    ended: dict = field(default_factory=dict)
    """The time of each service's last result in this step."""


class Progress:
    """Turns events into a line for each service and step. ``clock`` gives seconds from any origin."""

    def __init__(self, clock: Callable[[], float]):
        self._clock = clock
        self._services: dict = {}
        self._step: _Step | None = None
        self._wait: _Wait | None = None

    def planned(self, services: dict) -> None:
        """Record each node's service, from the ``services`` that fleet_plan returns."""
        self._services.update(
            {node: name for name, plan in parse_service_plans(services).items() for node in plan.nodes}
        )

    def task(self, step: str | None, title: str, task: Task | None) -> list:
        """Record the start of a task or play, in ``step`` if any. Return the lines of the step that this ends."""
        lines = []
        if self._step and self._step.name != step:
            lines = self._ended(self._step)
            self._step = None
        if step and not self._step:
            self._step = _Step(step, title, self._clock())
        self._wait = _Wait(task, self._clock()) if task else None
        return lines

    def _ended(self, step: _Step) -> list:
        width = max((len(name) for name in (*self._services.values(), *step.ended)), default=0)
        return [
            f"{name.ljust(width)}  {step.title.ljust(_WIDEST)}  {ended - step.began:6.1f} s"
            for name, ended in step.ended.items()
        ]

    def begins(self, node: str, value: Callable[[str], float | None]) -> None:
        """Record that the task starts on a node.

        ``value`` returns a variable of that node, or None if it is unset. It is consulted once per task.
        """
        wait = self._wait
        if wait is None:
            return
        _words, limits = wait.task.waits()
        if not wait.pending and limits:
            values = [value(limit) if isinstance(limit, str) else limit for limit in limits]
            wait.limit = None if None in values else sum(values)
        wait.pending.append(node)

    def ends(self, node: str, skipped: bool) -> None:
        """The task has ended for a node."""
        if self._wait and node in self._wait.pending:
            self._wait.pending.remove(node)
        if self._step and not skipped:
            self._step.ended[self._services.get(node, node)] = self._clock()

    def waiting(self, columns: int | None = None) -> tuple | None:
        """The description of the current wait and its seconds so far; None if there is no wait.

        The text is truncated to ``columns``, if given, which is why the times come first.
        """
        wait = self._wait
        if wait is None or not wait.pending:
            return None
        seconds = self._clock() - wait.began
        words, _limits = wait.task.waits()
        if words is None and seconds < LONG_SECONDS:
            return None
        pending = list(wait.pending)
        nodes = ", ".join(pending[:3]) + (f" and {len(pending) - 3} more" if len(pending) > 3 else "")
        most = f", at most {max(0, wait.limit - seconds):.0f} s more," if wait.limit else ""
        own = f"the task {wait.task.name or wait.task.module} of {nodes}"
        said = f"waits {seconds:.0f} s{most} for {own if words is None else words.format(nodes=nodes)}"
        step = self._step.title if self._step else ""
        if columns and len(f"{step} {said}") > columns:
            step = _NUMBER.sub(r"\1", step)
        said = f"{step} {said}".lstrip()
        return (f"{said[: columns - 3]}..." if columns and len(said) > columns else said), seconds


_NUMBER = re.compile(r"^(\d+/\d+) .*")
_WIDEST = len(get_step_title("restart_others"))
