# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Repeat a call whose ssh connection fails, and notice a host that has gone silent.

Every module of the collection reads before it acts, so it may be repeated. A user's tasks may not be. The settings
therefore go on the connection of one task, and not into the variables of a play.

Ansible's own retries repeat a call after any error, also after a wrong password, until the account is locked. So the
retries are made here, and a password that a host has refused is not sent to it again in that run.
"""

from __future__ import annotations

import contextlib
import hashlib
import re
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.plugins.action import ActionBase
from ansible.plugins.connection import ConnectionBase

from ..output.call_secrets import note_secrets

RETRIES = 3
"""As in Ansible, the pauses before them are 0, 1 and 3 s."""
_LONGEST_PAUSE = 30
KEEPALIVE = "-o ServerAliveInterval=10 -o ServerAliveCountMax=3"
"""Without it, ssh waits for hours for the answer of a host that is cut off."""
_WRONG_FOR_BECOME = re.compile(r"Incorrect \w+ password|Duplicate become password")
_NONE_FOR_BECOME = re.compile(r"Missing \w+ password")
_DENIED = re.compile(r"Permission denied( \(|, please)|Too many authentication|incorrect (\w+/)?password")
_NO_PROMPT = "waiting for privilege escalation"
_UNTOLD = "censored due to no log"


class Reconnecting(ActionBase):  # type: ignore[misc]
    """Base of the actions that call a host."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        connection, variables = self._connection, task_vars or {}
        note_secrets(connection, variables)
        # Reading the variables of localhost takes time, and matters only with a password.
        has_any = _has_password(connection) or _has_become_password(connection)
        retries, has_plan = 0, has_any and "timelock_plan" in variables["hostvars"]["localhost"]
        if connection.transport == "ssh" and connection.has_option("reconnection_retries"):
            # ssh takes the first value of an option, and these arguments come last.
            given = connection.get_option("ssh_extra_args") or ""
            connection.set_option("ssh_extra_args", f"{given} {KEEPALIVE}")
            of_host = variables.get("ansible_delegated_vars", {}).get(self._task.delegate_to, variables)
            if _user_has_set_retries(connection, of_host):
                retries = int(connection.get_option("reconnection_retries"))
            elif has_plan or not _has_password(connection):
                retries = RETRIES
            connection.set_option("reconnection_retries", 0)
        host = self._task.delegate_to or variables.get("inventory_hostname", "")
        for name in ("exec_command", "put_file"):
            call = partial(getattr(type(connection), name), connection)
            setattr(connection, name, partial(_repeat, call, connection, host, retries, has_plan))
        result: dict[str, Any] = super().run(tmp, task_vars)
        return result


def _repeat(
    call: Callable[..., Any], connection: ConnectionBase, host: str, retries: int, has_plan: bool,
    *arguments: Any, **named: Any,
) -> Any:  # fmt: skip
    """ssh may report a wrong password like a lost connection. Once the run ``has_plan``, the passwords have worked."""
    # The folder belongs to one run, and all its workers share it.
    note = Path(constants.DEFAULT_LOCAL_TMP, f"refused-{hashlib.sha256(host.encode()).hexdigest()}")
    if note.exists():
        said = note.read_text(encoding="utf-8")
        raise (AnsibleError if _WRONG_FOR_BECOME.search(said) else AnsibleConnectionFailure)(said)
    attempt = 0
    while True:
        try:
            return call(*arguments, **named)
        except AnsibleError as error:
            said = str(error)
            is_refused = _WRONG_FOR_BECOME.search(said) or (_has_password(connection) and _DENIED.search(said))
            # sudo may be slow to refuse a password.
            may_be_refused = _NO_PROMPT in said and _has_become_password(connection)
            if is_refused or (may_be_refused and not has_plan):
                with contextlib.suppress(OSError):  # the controller's disk is full
                    note.write_text(said, encoding="utf-8")
            is_untold = _UNTOLD in said and _has_password(connection)
            if attempt >= retries or is_refused or may_be_refused or is_untold or _NONE_FOR_BECOME.search(said):
                raise
        time.sleep(min(2**attempt - 1, _LONGEST_PAUSE))
        attempt += 1


def _has_password(connection: ConnectionBase) -> bool:
    return connection.has_option("password") and bool(connection.get_option("password"))


def _has_become_password(connection: ConnectionBase) -> bool:
    become = connection.become
    return bool(become and become.has_option("become_pass") and become.get_option("become_pass"))


def _user_has_set_retries(connection: ConnectionBase, variables: Mapping[str, Any]) -> bool:
    """The origin of an option leaves out variables in the first releases of ansible-core 2.19."""
    return (
        "ansible_ssh_retries" in variables or connection.get_option_and_origin("reconnection_retries")[1] != "default"
    )
