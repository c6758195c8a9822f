# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says why a task has failed, from its result. Ansible puts that into ``msg`` only for some kinds of failure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

_MADE_UP_MESSAGES = (
    "Unknown error.",
    "Task failed: Unknown error.",
    "Task failed: Action failed: Unknown error.",
    "Task failed: Module failed: Unknown error.",
)
"""The messages that Ansible makes up for a failed task without one."""


def describe_failure(result: Mapping[str, Any] | None) -> str:
    """Return why the task with this ``result`` has not done its work. That is never empty.

    None stands for a failure of which a rescue gets no result.
    """
    if result is None:
        return "a file of tasks could not be included, and Ansible's error above says why"
    items = result.get("results")
    for item in items if isinstance(items, list) else ():
        if isinstance(item, Mapping) and (item.get("failed") or item.get("unreachable")):
            # A loop's own message only says that one of its items has failed.
            return describe_failure(item)

    message = str(result.get("msg") or "")
    if message.strip() and message not in _MADE_UP_MESSAGES:
        return message
    # An include that cannot be loaded has a reason, and a task with no_log has a notice.
    if other := result.get("reason") or result.get("censored"):
        return str(other)
    return _describe_silent_failure(result)


def _describe_silent_failure(result: Mapping[str, Any]) -> str:
    """Return what the keys of a ``result`` without a message show."""
    if not result:
        return "the task has left no result"
    if result.get("skipped"):
        return "the task was skipped"
    if result.get("unreachable"):
        return "Ansible could not connect to the host"
    status = f", after a command's exit status {result['rc']}" if "rc" in result else ""
    if result.get("failed_when_result"):
        return f"the task's condition failed_when was true{status}"
    if "attempts" in result:
        return f"the task's condition until was still false at attempt {result['attempts']}{status}"
    return f"the task has failed with an empty message{status}"
