# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action say, which shows lines of text to the operator, whichever stdout callback the run uses."""

from __future__ import annotations

from collections import deque
from typing import Any

from ansible import context
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.printable import printable
from ..plugin_utils.output.command_line import find_invoked_playbook
from ..plugin_utils.output.failed_tasks import omit_shown_evidence, shorten_failures
from ..plugin_utils.output.last_screen import (
    save_success_summary_for_exit,
    save_summary_for_exit,
    uses_default_stdout_callback,
    wrap_lines,
)

shorten_failures()

ARGUMENT_SPEC = {
    "lines": {"type": "list", "elements": "str", "required": True},
    "is_good_verdict": {"type": "bool", "default": False},
    "verdict": {"type": "list", "elements": "str", "default": []},
}


class ActionModule(ActionBase):  # type: ignore[misc]
    """The action that prints lines of text to the operator, or returns them for a non-default callback to show."""

    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        result.update(changed=False, msg=params["lines"])
        if not uses_default_stdout_callback():
            # Such a callback may print one JSON document, so it shows the result itself, as that of a debug task.
            return {**result, "_ansible_verbose_always": True}
        if params["lines"] and not self._task.no_log:
            _show(_format(params["lines"]), _format(params["verdict"]), params["is_good_verdict"])
        # With -v the callback would print the lines again.
        return {**result, "_ansible_verbose_override": True}


def _show(lines: list[str], verdict: list[str], is_good_verdict: bool) -> None:
    """Save the verdict for the end of the run, and print the ``lines`` unless that would show them twice."""
    save_summary_for_exit(verdict)
    unsaved = save_success_summary_for_exit(lines) if is_good_verdict else _omit_verdict(lines, verdict)
    # The lines cannot wait for the end if a later play may ask whether to go on, or replace the verdict.
    may_wait = find_invoked_playbook() and len(context.CLIARGS["args"]) == 1
    shown = unsaved if may_wait else lines
    if shown:
        Display().display("\n".join(shown))


def _omit_verdict(lines: list[str], verdict: list[str]) -> list[str]:
    """Return what the ``lines`` have besides those of the ``verdict``, such as the diff of a plan."""
    awaited, others = deque(verdict), []
    for line in lines:
        if awaited and line == awaited[0]:
            awaited.popleft()
        else:
            others.append(line)
    return others


def _format(lines: list[str]) -> list[str]:
    return wrap_lines(omit_shown_evidence(printable(part)) for line in lines for part in line.split("\n"))
