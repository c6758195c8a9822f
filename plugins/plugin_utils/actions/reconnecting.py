# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Retries a remote command whose SSH connection fails, and detects a host that has stopped responding.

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
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from ansible import constants
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure, AnsibleError
from ansible.plugins.action import ActionBase
from ansible.plugins.connection import ConnectionBase

from ...module_utils.announced_waits import listen_to_waits
from ...module_utils.planning.ansible_errors import BECOME_ADVICE_KEY
from ..ansible_insides.features import BECOME_WATCH
from ..output.call_secrets import register_secrets
from ..output.waits import save_announced_wait
from .become import BecomeFailure, BecomeObserver, has_become_password, is_become_command

DEFAULT_RETRIES = 3
"""How often a failed connection is retried by default. As in Ansible, the pauses before are 0, 1 and 3 s."""
_MAX_BACKOFF_SECONDS = 30
SSH_KEEPALIVE_OPTIONS = "-o ServerAliveInterval=10 -o ServerAliveCountMax=3"
"""The ssh options that detect a host that is cut off. Without them, ssh waits for hours."""
_LOGIN_DENIED = re.compile(r"Permission denied( \(|, please)|Too many authentication|incorrect (\w+/)?password")
_BECOME_ERROR = re.compile(r"(Incorrect|Missing) \S+ password|waiting for (privilege escalation|become)")
"""Matches Ansible's error messages about become, over ssh and on the controller."""
_NO_LOG_MARKER = "censored due to no log"


class ReconnectingAction(ActionBase):  # type: ignore[misc]
    """The base of the actions that connect to a host. It retries a lost connection, but no refused password."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        connection, variables = self._connection, task_vars or {}
        register_secrets(connection, variables)
        listen_to_waits(partial(save_announced_wait, variables.get("inventory_hostname", "")))
        # Reading the variables of localhost takes time, and matters only with a password.
        uses_password = _has_login_password(connection) or has_become_password(connection.become)
        retries, has_plan = 0, uses_password and "timelock_plan" in variables["hostvars"]["localhost"]
        if connection.transport == "ssh" and connection.has_option("reconnection_retries"):
            # ssh takes the first value of an option, and these arguments come last.
            given = connection.get_option("ssh_extra_args") or ""
            connection.set_option("ssh_extra_args", f"{given} {SSH_KEEPALIVE_OPTIONS}")
            if _user_has_set_retries(connection):
                retries = int(connection.get_option("reconnection_retries"))
            elif has_plan or not _has_login_password(connection):
                retries = DEFAULT_RETRIES
            connection.set_option("reconnection_retries", 0)
        host = self._task.delegate_to or variables.get("inventory_hostname", "")
        for name in ("exec_command", "put_file"):
            call = partial(getattr(type(connection), name), connection)
            setattr(connection, name, partial(_call_with_retries, call, connection, host, retries, has_plan))
        result: dict[str, Any] = super().run(tmp, task_vars)
        return result


class _NonRetryableFailure(NamedTuple):
    """A failure of a remote command that is not retried.

    A failure of become has ``advice``. After any other the host counts as unreachable.
    """

    message: str
    advice: str = ""

    @classmethod
    def from_become_failure(cls, connection: ConnectionBase, failure: BecomeFailure) -> _NonRetryableFailure:
        method = connection.become.name.rpartition(".")[2]
        return cls(f"become has failed: {method} {failure.what}", failure.do)

    def build_ansible_error(self) -> AnsibleError:
        if self.advice:
            return AnsibleActionFail(self.message, result={BECOME_ADVICE_KEY: self.advice})
        return AnsibleConnectionFailure(self.message)


class _HostPasswordOutcomes:
    """Remembers, in files, whether a host has refused a password or accepted the become password during this run.

    The folder belongs to one run, and its workers share it.
    """

    def __init__(self, host: str):
        name = hashlib.sha256(host.encode()).hexdigest()
        self._refused_file, self._accepted_file = (
            Path(constants.DEFAULT_LOCAL_TMP, f"{how}-{name}") for how in ("no", "yes")
        )

    @property
    def was_become_accepted(self) -> bool:
        return self._accepted_file.exists()

    def record_become_accepted(self) -> None:
        with contextlib.suppress(OSError):  # the controller's disk is full
            self._accepted_file.touch()

    def record_refused_password(self, failure: _NonRetryableFailure) -> None:
        with contextlib.suppress(OSError):  # the same
            self._refused_file.write_text(json.dumps(failure), encoding="utf-8")

    def raise_if_password_was_refused(self) -> None:
        with contextlib.suppress(FileNotFoundError, ValueError):  # there was none, or it could not be written
            raise _NonRetryableFailure(
                *json.loads(self._refused_file.read_text(encoding="utf-8"))
            ).build_ansible_error()


def _call_with_retries(
    call: Callable[..., Any], connection: ConnectionBase, host: str, retries: int, has_plan: bool,
    *arguments: Any, **keywords: Any,
) -> Any:  # fmt: skip
    """Call a method of the connection, and retry after an error unless a password was refused or become has failed.

    ssh may report a wrong password like a lost connection. Once the run ``has_plan``, the passwords have worked.
    """
    passwords, attempt = _HostPasswordOutcomes(host), 0
    passwords.raise_if_password_was_refused()
    command = arguments[0] if arguments else keywords.get("cmd")
    is_become = is_become_command(connection.become, command)
    is_watched = is_become and BECOME_WATCH.is_available()
    if is_become and not is_watched and has_become_password(connection.become):
        retries = 0  # Nothing shows whether the password was refused.
    while True:
        watch = BecomeObserver(connection.become) if is_watched else None
        try:
            result = call(*arguments, **keywords)
        except AnsibleError as error:
            failure, is_refused = _classify_connection_error(error, connection, watch, passwords, has_plan)
            is_censored = _NO_LOG_MARKER in str(error) and _has_login_password(connection)
            if not failure and (attempt >= retries or is_censored):
                raise
        else:
            failure = _find_become_failure(result, connection, watch) if watch else None
            is_refused = bool(failure and watch and watch.has_sent_password)
            if not failure:
                return result
        finally:
            if watch and watch.has_sent_password and watch.has_succeeded:
                passwords.record_become_accepted()
        if failure:
            if is_refused:
                passwords.record_refused_password(failure)
            raise failure.build_ansible_error()
        time.sleep(min(2**attempt - 1, _MAX_BACKOFF_SECONDS))
        attempt += 1


def _find_become_failure(
    result: tuple[int, bytes, bytes], connection: ConnectionBase, watch: BecomeObserver
) -> _NonRetryableFailure | None:
    """Return how become has failed, by a finished command's exit status and output; None if it has not.

    machinectl and run0 may exit with 0 all the same.
    """
    status, *printed = result
    for stream in printed:
        watch.record_output(stream)
    has_failed = not watch.has_succeeded and (status or watch.has_sent_password)
    return _NonRetryableFailure.from_become_failure(connection, watch.diagnose_failure()) if has_failed else None


def _classify_connection_error(
    error: AnsibleError,
    connection: ConnectionBase,
    watch: BecomeObserver | None,
    passwords: _HostPasswordOutcomes,
    has_plan: bool,
) -> tuple[_NonRetryableFailure | None, bool]:
    """Return the failure to raise for a connection ``error`` (None to retry), and whether a password was refused.

    The second value is also true where the password only may be wrong. After a final failure it is then not sent again.
    """
    message = str(error)
    is_become_error = bool(_BECOME_ERROR.search(message))
    if not watch or watch.has_succeeded or not (is_become_error or watch.has_sent_password):
        is_denied = bool(_has_login_password(connection) and _LOGIN_DENIED.search(message))
        return _NonRetryableFailure(message) if is_denied else None, is_denied
    if is_become_error:
        watch.record_output(message.partition("\n")[2])  # on the controller, the error has what was printed
    is_cut_off = isinstance(error, AnsibleConnectionFailure)
    known = watch.find_known_failure(is_waiting=is_cut_off)
    if known or not is_cut_off:
        return _NonRetryableFailure.from_become_failure(
            connection, known or watch.diagnose_failure()
        ), watch.has_sent_password
    if is_become_error:  # it is silent, and may be slow to refuse the password
        may_be_wrong = not passwords.was_become_accepted and (watch.has_sent_password or not has_plan)
        return _NonRetryableFailure(message) if has_become_password(connection.become) else None, may_be_wrong
    # ssh has ended with 255 after the password was sent: the connection was lost, or that is the method's status.
    return None if passwords.was_become_accepted else _NonRetryableFailure.from_become_failure(
        connection, watch.diagnose_failure()
    ), True


def _has_login_password(connection: ConnectionBase) -> bool:
    return connection.has_option("password") and bool(connection.get_option("password"))


def _user_has_set_retries(connection: ConnectionBase) -> bool:
    """Return whether the user has set the number of SSH reconnection retries."""
    return bool(connection.get_option_and_origin("reconnection_retries")[1] != "default")
