# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Advice for errors that come from Ansible itself, and have no code."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..findings import NAMED_NODE
from ..refusal import Refusal

_CAUSES = (
    (
        r"does not provide a TTY",
        "That become method needs a terminal: add -tt to ssh_args in ansible.cfg, or choose another method.",
    ),
    (r"is undefined|has no attribute", "Define that variable in the inventory, or correct its name."),
    (
        r"interpreter|python version|no start of json",
        "Set ansible_python_interpreter to a Python of that host, 3.8 or later.",
    ),
    (r"\bvault|decrypt", "Give the password of the vault, with --ask-vault-pass or --vault-password-file."),
    (r"resolving value|template", "Correct that variable in the inventory."),
    (
        r"become|\bsudo|privilege escalation",
        "Correct ansible_become and what belongs to it; --ask-become-pass asks for the password.",
    ),
)
"""Patterns in Ansible's message, with their advice. The first match counts."""

BECOME_ADVICE = "become_advice"
"""The key of a result whose become has failed. plugin_utils/actions/become.py has named the cause in its message."""

_BECOME_TIMED_OUT = re.compile(r"(?:Timeout \((\d+)s\)|Timed out) waiting for (?:privilege escalation|become)")
"""Ansible calls such a host unreachable."""
_SLOW_BECOME = (
    "See on that host why sudo is slow or asks something else: time sudo -k true. If it is only slow, raise"
    " ansible_ssh_timeout (ansible_local_become_success_timeout for a local host)."
)

_ALIVE = (
    (r"temporary directory", "Make room on that host, or set ansible_remote_tmp to a folder that the login may write."),
    (r"host key|host identification", "Check the host's key, and correct its line in known_hosts."),
    (r"permission denied|incorrect password|authentication fail", "Correct ansible_user, or its key or password."),
)
"""Patterns and advice for a host that Ansible calls unreachable, although it has answered."""

_REACH = (
    "Fix the connection: ansible HOST -m ansible.builtin.ping tries it. Only if the host is dead,"
    " name it in timelock_confirmed_down: see 'A node is gone for good' in the runbook."
)
_MEND = "Fix what it says, on the host or in the inventory. Leave the node in its group: it may be running."


def unread_host(name: str, result: Mapping[str, Any]) -> Refusal:
    """The refusal for a host whose first task has gone wrong with this ``result``."""
    if result.get("code"):
        return Refusal.of({**result, "concerns": NAMED_NODE}, before=f"{name}: ")
    said = result.get("msg", "no reason given").rstrip(".")
    if of_become := said if result.get(BECOME_ADVICE) else become_silence(result):
        return Refusal("node-unreachable", f"{name}: {of_become}.", advice_for(result), NAMED_NODE)
    what = "cannot be reached" if result.get("unreachable") else "could not be looked at"
    return Refusal("node-unreachable", f"{name} {what}: {said}.", advice_for(result), NAMED_NODE)


def become_silence(result: Mapping[str, Any]) -> str | None:
    """The words for a task's ``result`` if become has run into its time-out."""
    found = _BECOME_TIMED_OUT.search(str(result.get("msg", "")))
    within = f"within {found[1]} s" if found and found[1] else "in time"
    return f"become has failed: it gave no prompt and no answer {within}" if found else None


def advice_for(result: Mapping[str, Any]) -> str:
    """The advice for the ``result`` of a task that failed without a code."""
    said = str(result.get("msg", ""))
    if result.get(BECOME_ADVICE):
        return str(result[BECOME_ADVICE])
    if become_silence(result):
        return _SLOW_BECOME
    causes, otherwise = (_ALIVE, _REACH) if result.get("unreachable") else (_CAUSES, _MEND)
    known = (do for cause, do in causes if re.search(cause, said, re.IGNORECASE))
    return next(known, otherwise)
