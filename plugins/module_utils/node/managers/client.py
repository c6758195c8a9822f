# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a service manager's command-line client, such as systemctl or podman, as the user who owns that manager."""

from __future__ import annotations

import os
import pwd

from ...refusal import Refusal
from ..commands import program

_TIMEOUT_SECONDS = 30
_LOG_TIMEOUT_SECONDS = 10
_MAX_MESSAGE_LENGTH = 400


class ManagerCli:
    """A service manager's command-line client, such as systemctl, supervisorctl or docker, run as a given user.

    ``command`` is the program with its first arguments. ``user`` is a name or a number; empty for the login.
    ``account`` is that user's passwd entry, or None. Raises Refusal probe-blind if the login cannot act as that user.
    """

    def __init__(self, command: list[str], user: str):
        self._name = os.path.basename(command[0])
        self.account = _look_up_account(user) if user else None
        self._command = [*(_build_run_as_prefix(self.account) if self.account else []), *command]

    def build_command(self, *arguments: str) -> list[str]:
        return [*self._command, *arguments]

    def run(self, *arguments: str) -> program.ProgramResult:
        """Run the manager's client, and return its exit status and output, even if it fails.

        Raises Refusal probe-blind if it cannot be run or does not answer in time.
        """
        try:
            return program.ask(self.build_command(*arguments), _TIMEOUT_SECONDS)
        except TimeoutError as error:
            do = f"Check on the node why {self._name} does not answer."
            raise Refusal("probe-blind", f"{self._name} did not answer within {_TIMEOUT_SECONDS} s.", do) from error
        except PermissionError as error:
            found = f"The program {os.path.basename(self._command[0])} is not executable."
            raise Refusal("probe-blind", found, "Make it executable for Ansible's user.") from error
        except OSError as error:
            found = f"The program {os.path.basename(self._command[0])} is missing on this node, or cannot be run."
            do = "Correct atlasdb_service_manager, or name the program in atlasdb_manager_command."
            raise Refusal("probe-blind", found, do) from error

    def read_output(self, *arguments: str) -> str:
        """Run the manager's client, and return all that it prints; empty if it fails.

        This is for logs, which a refusal can do without.
        """
        try:
            answer = program.ask(self.build_command(*arguments), _LOG_TIMEOUT_SECONDS)
        except OSError:  # there is no such program, or it hangs
            return ""
        return "" if answer.status else answer.output + answer.words

    def build_refusal(self, verb: str, answer: program.ProgramResult, do: str | None = None) -> Refusal:
        """Return the refusal for a failed call of the manager's client, with its exit status and its message."""
        message = (answer.words.strip() or answer.output.strip())[:_MAX_MESSAGE_LENGTH].rstrip(".")
        found = f"{self._name} {verb} failed with status {answer.status}: {message}."
        return Refusal("probe-blind", found, do or f"Fix the error that {self._name} reports.")


def _look_up_account(user: str) -> pwd.struct_passwd:
    try:
        account = pwd.getpwuid(int(user)) if user.isdecimal() else pwd.getpwnam(user)
    except (KeyError, OverflowError):
        found = f"The user {user} does not exist on this node."
        do = "Set atlasdb_manager_user to the user whose service manager runs the service."
        raise Refusal("probe-blind", found, do) from None
    if os.geteuid() not in (0, account.pw_uid):
        found = f"The service manager belongs to the user {user}, but Ansible runs as neither that user nor root."
        raise Refusal("probe-blind", found, "Run the task with become, as root.")
    return account


def _build_run_as_prefix(account: pwd.struct_passwd) -> list[str]:
    """Return the command prefix (env or setpriv) that runs a program as the user ``account``.

    su would open a session each time, and take the program along when it ends.
    """
    runtime = f"/run/user/{account.pw_uid}"
    variables = {"HOME": account.pw_dir, "USER": account.pw_name, "LOGNAME": account.pw_name}
    if os.path.isdir(runtime):
        variables.update(XDG_RUNTIME_DIR=runtime, DBUS_SESSION_BUS_ADDRESS=f"unix:path={runtime}/bus")
    setting = [f"{name}={value}" for name, value in variables.items()]
    if os.geteuid() == account.pw_uid:
        return ["env", *setting]
    # setpriv has --init-groups only in later versions than that of RHEL 7.
    groups = ",".join(map(str, os.getgrouplist(account.pw_name, account.pw_gid)))
    ids = [f"--reuid={account.pw_uid}", f"--regid={account.pw_gid}", f"--groups={groups}"]
    return ["setpriv", *ids, "env", "-i", f"PATH={os.environ.get('PATH', os.defpath)}", *setting]
