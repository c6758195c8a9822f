# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives advice for errors that come from Ansible itself, and so have no refusal code."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..failure_reason import describe_failure
from ..findings import NAMED_NODE
from ..refusal import Refusal

_ADVICE_BY_FAILURE = (
    (
        r"does not provide a TTY",
        "That become method needs a terminal: add -tt to ssh_args in ansible.cfg, or choose another method.",
    ),
    (r"is undefined|has no attribute", "Define that variable in the inventory, or correct its name."),
    (
        r"interpreter|python version|no start of json",
        "Set ansible_python_interpreter to a Python of that host, 3.9 or later.",
    ),
    (r"\bvault|decrypt", "Give the password of the vault, with --ask-vault-pass or --vault-password-file."),
    (r"resolving value|template", "Correct that variable in the inventory."),
    (
        r"become|\bsudo|privilege escalation",
        "Correct ansible_become and the related variables. If sudo needs a password, add --ask-become-pass.",
    ),
)
"""Patterns in the message of a failed task, each with its advice. The first match counts."""

BECOME_ADVICE_KEY = "become_advice"
"""The key of the advice in the result of a task whose become has failed.

plugin_utils/actions/become.py has then named the cause in the result's message.
"""

_BECOME_TIMED_OUT = re.compile(r"(?:Timeout \((\d+)s\)|Timed out) waiting for (?:privilege escalation|become)")
"""Matches Ansible's message for a timeout of become. Ansible calls the host unreachable then."""
_SLOW_BECOME_ADVICE = (
    "Check on that host why sudo is slow or shows another prompt: time sudo -k true. If it is only slow, raise"
    " ansible_ssh_timeout (ansible_local_become_success_timeout for a local host)."
)

_ADVICE_BY_LOGIN_ERROR = (
    (r"temporary directory", "Free disk space on that host, or set ansible_remote_tmp to a writable folder."),
    (r"host key|host identification", "Check the host's key, and correct its line in known_hosts."),
    (r"permission denied|incorrect password|authentication fail", "Correct ansible_user, or its key or password."),
)
"""Patterns and advice for a host that Ansible calls unreachable, although it has answered."""

_DEFAULT_UNREACHABLE_ADVICE = (
    "Fix the connection, and test it with ansible HOST -m ansible.builtin.ping. Only if the host is dead,"
    " name it in timelock_confirmed_down: see 'A node is gone for good' in the manual."
)
_DEFAULT_FAILURE_ADVICE = (
    "Fix that error, on the host or in the inventory. Leave the node in its group: it may be running."
)


def refuse_failed_or_unreachable_host(name: str, result: Mapping[str, Any]) -> Refusal:
    """Return the refusal for a host that could not be inspected, from the ``result`` of its failed first task."""
    if result.get("code"):
        return Refusal.from_data({**result, "concerns": NAMED_NODE}, before=f"{name}: ")
    message = describe_failure(result).rstrip(".")
    if become_error := message if result.get(BECOME_ADVICE_KEY) else describe_become_timeout(result):
        return Refusal("node-unreachable", f"{name}: {become_error}.", find_advice_for_error(result), NAMED_NODE)
    problem = "cannot be reached" if result.get("unreachable") else "could not be inspected"
    return Refusal("node-unreachable", f"{name} {problem}: {message}.", find_advice_for_error(result), NAMED_NODE)


def describe_become_timeout(result: Mapping[str, Any]) -> str | None:
    """Return a message if a task's ``result`` shows that become (sudo) has timed out; else None."""
    match = _BECOME_TIMED_OUT.search(str(result.get("msg", "")))
    within = f"within {match[1]} s" if match and match[1] else "in time"
    return f"become has failed: it gave no prompt and no answer {within}" if match else None


def find_advice_for_error(result: Mapping[str, Any]) -> str:
    """Return advice for the operator, from the ``result`` of a task that has failed without a refusal code."""
    message = str(result.get("msg", ""))
    if result.get(BECOME_ADVICE_KEY):
        return str(result[BECOME_ADVICE_KEY])
    if describe_become_timeout(result):
        return _SLOW_BECOME_ADVICE
    advice_table, default_advice = (
        (_ADVICE_BY_LOGIN_ERROR, _DEFAULT_UNREACHABLE_ADVICE)
        if result.get("unreachable")
        else (_ADVICE_BY_FAILURE, _DEFAULT_FAILURE_ADVICE)
    )
    matching = (advice for pattern, advice in advice_table if re.search(pattern, message, re.IGNORECASE))
    return next(matching, default_advice)
