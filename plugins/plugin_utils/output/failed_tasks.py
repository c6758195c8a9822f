# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes Ansible's default callback show each failure of the collection's tasks once, as text.

The callback would print a message in a trace and again among all keys of the result, and once more for each task that
passes it on. Only its output changes: registered results, other callbacks and -v have everything.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING, Any, NamedTuple

from ansible.utils.display import Display

from ...module_utils.failure_reason import describe_failure
from ...module_utils.printable import printable
from ..ansible_insides.features import SHORT_FAILURES
from ..ansible_insides.names import PrivateApiMissing
from .call_secrets import mask_secrets_in_result
from .last_screen import find_default_callback, get_failure_screen, save_failure_for_exit, wrap_lines
from .skipped_tasks import is_task_in

if TYPE_CHECKING:
    from ansible.executor.task_result import CallbackTaskResult

_SEE_BELOW = "See the lines below the recap."


class _ShownFailure(NamedTuple):
    """The ``host`` for which a refusal was shown, and its ``cause`` if it is a failed start."""

    host: str
    cause: str


_SHOWN: dict[str, _ShownFailure] = {}
"""The refusals on the screen, by what they have found. Later workers inherit it."""


@cache
def shorten_failures() -> None:
    """Patch Ansible's default callback, if the run uses it or one derived from it. Call it in the main process."""
    if not (callback := find_default_callback()):
        return
    with suppress(PrivateApiMissing):
        show, _dump = (method.read_attribute_from(callback) for method in SHORT_FAILURES)

        def on_failed(self: Any, result: CallbackTaskResult, ignore_errors: bool = False) -> None:
            lines = _take_failure(result, ignore_errors) if is_task_in(result.task, "roles") else None
            if lines and self.__class__ is callback and not Display().verbosity:
                result.result.pop("exception", None)
                self._dump_results = lambda *_args, **_kwargs: "\n".join(wrap_lines(lines))
            try:
                show(self, result, ignore_errors)
            finally:
                vars(self).pop("_dump_results", None)

        callback.v2_runner_on_failed = on_failed


def _take_failure(result: CallbackTaskResult, is_ignored: bool) -> list[str] | None:
    """Return the lines to show for a failed task, or None if the failure is unexpected and needs Ansible's trace.

    A failure outside the steps ends the run, so it is saved for the last screen, unless the verdict has made that.
    """
    task, host, screen = result.task, result.host.get_name(), get_failure_screen()
    if task.get_vars().get("timelock_is_explained_below"):
        return [_SEE_BELOW]
    # A secret that has been escaped or broken across lines would no longer be recognized.
    failure = mask_secrets_in_result(dict(result.result))
    first, *more = [printable(line) for line in list_failure_lines(failure)] or [""]
    if is_last := not (is_ignored or screen or "timelock_step" in task.get_vars()):
        where = "" if task.run_once or task.delegate_to else f"{host}: "
        save_failure_for_exit(wrap_lines([where + first, *more]))
    if "code" not in failure and task.action != "ansible.builtin.fail":
        return None
    if is_last or {first, *more} <= set(screen):
        return [_SEE_BELOW]
    return [_omit_repeats(first, failure.get("found") or "", failure.get("cause") or "", host), *more]


def _omit_repeats(message: str, found: str, cause: str, host: str) -> str:
    """Return a refusal's ``message`` without what an earlier one has ``found``, and with its ``cause`` only once."""
    if shown := max((earlier for earlier in _SHOWN if earlier in message), key=len, default=""):
        return message.replace(shown, f"see the failure of {_SHOWN[shown].host} above.")
    if found:
        _SHOWN[found] = _ShownFailure(host, cause)
    if cause and cause in message:
        before, _cause, after = message.partition(cause)
        return before + cause + after.replace(cause, "(the same error)")
    return message


def list_failure_lines(result: Mapping[str, Any]) -> list[str]:
    """Return why a task has failed: its message and a command's output, or a notice that they are hidden."""
    texts = [describe_failure(result)]
    texts += [result[key] for key in ("stderr", "module_stderr", "stdout", "module_stdout") if result.get(key)][:1]
    return [line for text in texts for line in str(text).splitlines()]


def omit_shown_evidence(line: str) -> str:
    """Return ``line`` with only the cause of each failed start whose evidence is on the screen already."""
    for found, (_host, cause) in _SHOWN.items():
        line = line.replace(found, f"{cause} (details above).") if cause else line
    return line
