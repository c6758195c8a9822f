# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The program through which a service manager is asked, run as the user whose manager it is."""

from __future__ import annotations

import os
import pwd

from ...refusal import Refusal
from ..commands import program

_TIMEOUT_SECONDS = 30
_LOG_SECONDS = 10
_WORDS = 400


class Client:
    """The program ``command``, with its first arguments. ``user`` is a name or a number; empty for the login.

    ``account`` is that user's entry, or None. Raises Refusal probe-blind if the login cannot act as that user.
    """

    def __init__(self, command: list[str], user: str):
        self._name = os.path.basename(command[0])
        self.account = _account(user) if user else None
        self._command = [*(_as(self.account) if self.account else []), *command]

    def command(self, *arguments: str) -> list[str]:
        return [*self._command, *arguments]

    def ask(self, *arguments: str) -> program.Answer:
        """Its answer, whatever its status. Raises Refusal probe-blind if there is none."""
        try:
            return program.ask(self.command(*arguments), _TIMEOUT_SECONDS)
        except TimeoutError as error:
            do = f"See on the node why {self._name} does not answer."
            raise Refusal("probe-blind", f"{self._name} did not answer within {_TIMEOUT_SECONDS} s.", do) from error
        except OSError as error:
            found = f"There is no {os.path.basename(self._command[0])} on this node that can be run."
            do = "Correct atlasdb_service_manager, or name the program in atlasdb_manager_command."
            raise Refusal("probe-blind", found, do) from error

    def printed(self, *arguments: str) -> str:
        """All that it prints; empty if it fails. It is for logs, which a refusal can do without."""
        try:
            answer = program.ask(self.command(*arguments), _LOG_SECONDS)
        except OSError:  # there is no such program, or it hangs
            return ""
        return "" if answer.status else answer.output + answer.words

    def failure(self, verb: str, answer: program.Answer, do: str | None = None) -> Refusal:
        """The refusal for an ``answer`` that is of no use."""
        words = (answer.words.strip() or answer.output.strip())[:_WORDS].rstrip(".")
        found = f"{self._name} {verb} failed with status {answer.status}: {words}."
        return Refusal("probe-blind", found, do or f"Fix what {self._name} says there.")


def _account(user: str) -> pwd.struct_passwd:
    try:
        account = pwd.getpwuid(int(user)) if user.isdecimal() else pwd.getpwnam(user)
    except (KeyError, OverflowError):
        found = f"There is no user {user} in the operating system of this node."
        raise Refusal(
            "probe-blind",
            found,
            "Correct atlasdb_manager_user: it names the user whose service manager runs the service.",
        ) from None
    if os.geteuid() not in (0, account.pw_uid):
        found = (
            f"The service runs under the service manager of the user {user}, and Ansible's login is neither that"
            " user nor root."
        )
        raise Refusal("probe-blind", found, "Run the task with become, as root.")
    return account


def _as(account: pwd.struct_passwd) -> list[str]:
    """What runs a program as that user. su would open a session each time, and take the program along when it ends."""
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
