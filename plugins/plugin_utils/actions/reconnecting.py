# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Repeat a call whose ssh connection fails, and notice a host that has gone silent.

Every module of the collection reads before it acts, so it may be repeated. A user's tasks may not be. The settings
therefore go on the connection of one task, and not into the variables of a play.

Ansible's own retries repeat a call after any error, also after a wrong password, until the account is locked. So the
retries are made here, and a password that a host has refused is not sent to it again in that run. become.py tells
whether one was sent to become, and why that has failed.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from ansible import constants
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure, AnsibleError
from ansible.plugins.action import ActionBase
from ansible.plugins.connection import ConnectionBase

from ...module_utils.planning.ansible_errors import BECOME_ADVICE
from ..ansible_insides.features import BECOME_WATCH
from ..output.call_secrets import note_secrets
from .become import BecomeFailure, BecomeWatch, has_password, is_used_by

RETRIES = 3
"""As in Ansible, the pauses before them are 0, 1 and 3 s."""
_LONGEST_PAUSE = 30
KEEPALIVE = "-o ServerAliveInterval=10 -o ServerAliveCountMax=3"
"""Without it, ssh waits for hours for the answer of a host that is cut off."""
_DENIED = re.compile(r"Permission denied( \(|, please)|Too many authentication|incorrect (\w+/)?password")
_OF_BECOME = re.compile(r"(Incorrect|Missing) \S+ password|waiting for (privilege escalation|become)")
"""Ansible's errors about become, over ssh and on the controller."""
_UNTOLD = "censored due to no log"


class Reconnecting(ActionBase):  # type: ignore[misc]
    """Base of the actions that call a host."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        connection, variables = self._connection, task_vars or {}
        note_secrets(connection, variables)
        # Reading the variables of localhost takes time, and matters only with a password.
        has_any = _has_password(connection) or has_password(connection.become)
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


class _Failure(NamedTuple):
    """Why a call has failed for good. One of become has ``advice``; after any other the host counts as unreachable."""

    message: str
    advice: str = ""

    @classmethod
    def of_become(cls, connection: ConnectionBase, failure: BecomeFailure) -> _Failure:
        method = connection.become.name.rpartition(".")[2]
        return cls(f"become has failed: {method} {failure.what}", failure.do)

    def to_error(self) -> AnsibleError:
        if self.advice:
            return AnsibleActionFail(self.message, result={BECOME_ADVICE: self.advice})
        return AnsibleConnectionFailure(self.message)


class _Passwords:
    """What a host has made of the passwords in this run. The folder belongs to one run, and its workers share it."""

    def __init__(self, host: str):
        name = hashlib.sha256(host.encode()).hexdigest()
        self._refused, self._accepted = (Path(constants.DEFAULT_LOCAL_TMP, f"{how}-{name}") for how in ("no", "yes"))

    @property
    def was_become_accepted(self) -> bool:
        return self._accepted.exists()

    def note_become_accepted(self) -> None:
        with contextlib.suppress(OSError):  # the controller's disk is full
            self._accepted.touch()

    def note_refusal(self, failure: _Failure) -> None:
        with contextlib.suppress(OSError):  # the same
            self._refused.write_text(json.dumps(failure), encoding="utf-8")

    def require_no_refusal(self) -> None:
        with contextlib.suppress(FileNotFoundError, ValueError):  # there was none, or it could not be written
            raise _Failure(*json.loads(self._refused.read_text(encoding="utf-8"))).to_error()


def _repeat(
    call: Callable[..., Any], connection: ConnectionBase, host: str, retries: int, has_plan: bool,
    *arguments: Any, **named: Any,
) -> Any:  # fmt: skip
    """ssh may report a wrong password like a lost connection. Once the run ``has_plan``, the passwords have worked."""
    passwords, attempt = _Passwords(host), 0
    passwords.require_no_refusal()
    command = arguments[0] if arguments else named.get("cmd")
    is_become = is_used_by(connection.become, command)
    is_watched = is_become and BECOME_WATCH.is_available()
    if is_become and not is_watched and has_password(connection.become):
        retries = 0  # Nothing tells whether the password was refused.
    while True:
        watch = BecomeWatch(connection.become) if is_watched else None
        try:
            answer = call(*arguments, **named)
        except AnsibleError as error:
            failure, is_refused = _judge(error, connection, watch, passwords, has_plan)
            is_untold = _UNTOLD in str(error) and _has_password(connection)
            if not failure and (attempt >= retries or is_untold):
                raise
        else:
            failure = _judge_answer(answer, connection, watch) if watch else None
            is_refused = bool(failure and watch and watch.has_sent_password)
            if not failure:
                return answer
        finally:
            if watch and watch.has_sent_password and watch.has_succeeded:
                passwords.note_become_accepted()
        if failure:
            if is_refused:
                passwords.note_refusal(failure)
            raise failure.to_error()
        time.sleep(min(2**attempt - 1, _LONGEST_PAUSE))
        attempt += 1


def _judge_answer(answer: tuple[int, bytes, bytes], connection: ConnectionBase, watch: BecomeWatch) -> _Failure | None:
    """Return the failure of become in a call that has ended. machinectl and run0 may end with 0 all the same."""
    status, *printed = answer
    for stream in printed:
        watch.see(stream)
    has_failed = not watch.has_succeeded and (status or watch.has_sent_password)
    return _Failure.of_become(connection, watch.name_failure()) if has_failed else None


def _judge(
    error: AnsibleError, connection: ConnectionBase, watch: BecomeWatch | None, passwords: _Passwords, has_plan: bool
) -> tuple[_Failure | None, bool]:
    """Return the failure, or None if the call may be repeated; and whether a password must not be sent again."""
    said = str(error)
    is_of_become = bool(_OF_BECOME.search(said))
    if not watch or watch.has_succeeded or not (is_of_become or watch.has_sent_password):
        is_denied = bool(_has_password(connection) and _DENIED.search(said))
        return _Failure(said) if is_denied else None, is_denied
    if is_of_become:
        watch.see(said.partition("\n")[2])  # on the controller, the error has what was printed
    is_cut_off = isinstance(error, AnsibleConnectionFailure)
    known = watch.find_known_failure(is_waiting=is_cut_off)
    if known or not is_cut_off:
        return _Failure.of_become(connection, known or watch.name_failure()), watch.has_sent_password
    if is_of_become:  # it is silent, and may be slow to refuse the password
        may_be_wrong = not passwords.was_become_accepted and (watch.has_sent_password or not has_plan)
        return _Failure(said) if has_password(connection.become) else None, may_be_wrong
    # ssh has ended with 255 after the password was sent: the connection was lost, or that is the method's status.
    return None if passwords.was_become_accepted else _Failure.of_become(connection, watch.name_failure()), True


def _has_password(connection: ConnectionBase) -> bool:
    return connection.has_option("password") and bool(connection.get_option("password"))


def _user_has_set_retries(connection: ConnectionBase, variables: Mapping[str, Any]) -> bool:
    """The origin of an option leaves out variables in the first releases of ansible-core 2.19."""
    return (
        "ansible_ssh_retries" in variables or connection.get_option_and_origin("reconnection_retries")[1] != "default"
    )
