# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run's progress: each service's step, the time taken, the current wait and its remaining limit."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass, field

from ...module_utils.planning.service_plan import parse_service_plans
from ...module_utils.procedures.table import get_step_title
from .waits import LONG_SECONDS, ReadVariable, Task, Wait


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
        self._wait: Wait | None = None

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
        self._wait = Wait(task, self._clock()) if task else None
        return lines

    def _ended(self, step: _Step) -> list:
        width = max((len(name) for name in (*self._services.values(), *step.ended)), default=0)
        return [
            f"{name.ljust(width)}  {step.title.ljust(_WIDEST)}  {ended - step.began:6.1f} s"
            for name, ended in step.ended.items()
        ]

    def begins(self, node: str, read_variable: ReadVariable) -> None:
        """Record that the task starts on a node.

        ``read_variable`` reads the variables of that node. It is consulted once per task.
        """
        wait = self._wait
        if wait is None:
            return
        if not wait.pending:
            wait.limit = wait.task.read_limit(read_variable)
        wait.pending[node] = self._clock()

    def ends(self, node: str, skipped: bool) -> None:
        """The task has ended for a node."""
        if self._wait:
            self._wait.pending.pop(node, None)
        if self._step and not skipped:
            self._step.ended[self._services.get(node, node)] = self._clock()

    def waiting(self, columns: int | None = None) -> tuple | None:
        """The description of the current wait and its seconds so far; None if there is no wait.

        The text is truncated to ``columns``, if given. A task without a description of its wait, such as one of a hook,
        is shown only after LONG_SECONDS.
        """
        wait = self._wait
        if wait is None or not wait.pending:
            return None
        seconds = self._clock() - wait.began
        words, _limits = wait.task.waits()
        if words is None and seconds < LONG_SECONDS:
            return None
        said = wait.describe(self._clock())
        step = self._step.title if self._step else ""
        if columns and len(f"{step} {said}") > columns:
            step = _NUMBER.sub(r"\1", step)
        said = f"{step} {said}".lstrip()
        return (f"{said[: columns - 3]}..." if columns and len(said) > columns else said), seconds


_NUMBER = re.compile(r"^(\d+/\d+) .*")
_WIDEST = len(get_step_title("invalidate"))
