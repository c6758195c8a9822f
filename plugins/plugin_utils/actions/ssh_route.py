# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connect through an SSH host, whose sshd reaches addresses that the controller has no route to.

Ansible's own plugin logs in, with all of the inventory's settings for that host. ssh keeps that login for a minute
after its last use, for the next task. Each connection has an ``ssh -W`` of its own through it. So no list of addresses
is needed beforehand, and no forwarding outlives its connection.
"""

from __future__ import annotations

import hashlib
import os
import re
import shlex
import socket
import subprocess
import threading
import time
from contextlib import suppress
from functools import partial
from typing import Any

from ansible.errors import AnsibleError
from ansible.utils.path import makedirs_safe, unfrackpath

from ...module_utils.addresses import joined, spelled
from ...module_utils.findings import Finding
from ...module_utils.route import Route
from ..output.command_line import command_on
from .forwarding import END_SECONDS, SILENCES, SILENT_SECONDS, Listeners

KEPT_SECONDS = 60
TRIAL_SECONDS = 5
_NOT_THERE = 255
"""The exit status when ssh itself fails, rather than the remote command."""
_OF_WHOM = ("host", "port", "remote_user", "private_key_file", "ssh_args", "ssh_common_args", "ssh_extra_args")
_NAME = re.compile(r"[\w.:-]+", re.ASCII)
"""A host name without shell metacharacters."""


class SshRoute(Route):
    """Connects through the host ``name``, using Ansible's ``connection`` to it.

    Use it in a with-block. Entering raises AnsibleError if the login fails, and leaving closes all connections.
    """

    is_straight = False

    def __init__(self, connection: Any, name: str) -> None:
        self._connection = connection
        self._name = name
        folder = unfrackpath(connection.get_option("control_path_dir"))
        makedirs_safe(folder, 0o700)
        settings = repr([connection.get_option(option) for option in _OF_WHOM])
        self._login = os.path.join(folder, hashlib.sha256(settings.encode()).hexdigest()[:10])
        self._logging_in = threading.Lock()
        self._refused: tuple[float, AnsibleError | None] = (0.0, None)
        self._listeners = Listeners()
        self._carriers: list[subprocess.Popen[bytes]] = []
        self._forwards = True

    def __enter__(self) -> SshRoute:
        self._log_in()
        return self

    def __exit__(self, *_error: object) -> None:
        self._listeners.close()
        deadline = time.monotonic() + END_SECONDS
        for carrier in self._carriers:
            try:
                carrier.wait(max(0.0, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                carrier.kill()
                carrier.wait()
        if not self._forwards:
            # An sshd keeps the settings that it had at the login, so the next run must log in anew.
            self._ssh("-O", "stop", "there")

    def end_of(self, host: str, port: int) -> tuple[str, int]:
        return self._listeners.end_of((host, port), partial(self._carry, joined(host, port)))

    def addresses_of(self, host: str) -> list[str]:
        """Resolve ``host`` on the SSH host or, if that fails, on this machine."""
        with suppress(ValueError):
            return [spelled(host)]
        with self._logging_in:  # one after the other: sshd lets ten in at a time
            answer = self._run("getent", "ahosts", host)
        found = {line.split()[0].split("%")[0] for line in answer.stdout.splitlines() if line.strip()}
        return sorted(map(spelled, found)) if answer.returncode == 0 else super().addresses_of(host)

    def hindrance(self, host: str, port: int) -> Finding | None:
        # ssh also exits with 0 if the login is lost meanwhile.
        passes = self._ssh("-W", joined(host, port), "there").returncode == 0 and self._is_logged_in()
        if passes or not _NAME.fullmatch(host):
            return None
        trial = ("timeout", str(TRIAL_SECONDS), "bash", "-c", f": </dev/tcp/{host}/{port}")
        tried = self._run(*trial)
        if tried.returncode == _NOT_THERE:
            return Finding("", f"The route goes through {self._name}, which does not answer.", _COME_BACK)
        if tried.returncode == 0:
            self._forwards = False
            found = f"{self._name} reaches {host} port {port}, but its sshd forwards no connection there."
            return Finding("", found, _FORWARD.format(self._name))
        why = (tried.stderr.strip().splitlines() or [f"no answer within {TRIAL_SECONDS} s"])[0].rpartition(": ")[2]
        found = f"The route goes through {self._name}, which cannot reach {host} port {port}: {why}."
        return Finding("", found, _ROUTE.format(self._name, command_on(self._name, shlex.join(trial))))

    def _carry(self, target: str, end: socket.socket) -> None:
        with suppress(AnsibleError):
            self._log_in()
            command, both = self._command("-W", target, "there"), end.fileno()
            self._carriers.append(subprocess.Popen(command, stdin=both, stdout=both, stderr=subprocess.DEVNULL))

    def _log_in(self) -> None:
        """Log in if needed. Raises AnsibleError if that fails, or if another thread's login failed during this call."""
        came = time.monotonic()
        with self._logging_in:
            if self._is_logged_in():
                return
            when, why = self._refused
            if why and when > came:
                raise why
            given = self._connection.get_option("ssh_args") or ""
            self._connection.set_option("ssh_args", f"{self._keeping()} {given}")
            try:
                # The command's result does not matter: some hosts only forward connections.
                self._connection.exec_command("true", sudoable=False)
            except AnsibleError as error:
                self._refused = time.monotonic(), error
                raise
            finally:
                self._connection.set_option("ssh_args", given)

    def _keeping(self) -> str:
        """The options that keep the login open. They must come first, since ssh takes an option's first value."""
        options = {
            "ControlMaster": "auto", "ControlPersist": KEPT_SECONDS, "ControlPath": self._login.replace("%", "%%"),
            "ServerAliveInterval": SILENT_SECONDS, "ServerAliveCountMax": SILENCES,
        }  # fmt: skip
        return " ".join(f"-o {shlex.quote(f'{name}={value}')}" for name, value in options.items())

    def _is_logged_in(self) -> bool:
        with socket.socket(socket.AF_UNIX) as login:
            try:
                login.connect(self._login)
            except OSError:
                return False
        return True

    def _command(self, *arguments: str) -> list[str]:
        """An ssh command that uses the existing login, and never logs in by itself."""
        ssh = self._connection.get_option("ssh_executable")
        return [ssh, "-F", "none", "-S", self._login, "-o", "ControlMaster=no", "-o", "ProxyCommand=false", *arguments]

    def _ssh(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run ssh. A timeout gives the exit status _NOT_THERE."""
        command = self._command(*arguments)
        try:
            return subprocess.run(
                command, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace", check=False,
                timeout=TRIAL_SECONDS + SILENT_SECONDS,
            )  # fmt: skip
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(command, _NOT_THERE, "", "")

    def _run(self, *command: str) -> subprocess.CompletedProcess[str]:
        """Run a command on the host, through ``_ssh``."""
        return self._ssh("there", shlex.join(command))


_COME_BACK = "Make it reachable."
_FORWARD = (
    "Let it, for the login that Ansible has on {0}, with AllowTcpForwarding and PermitOpen in sshd_config. Then type"
    " there: systemctl reload ssh."
)
_ROUTE = "Give {0} a route to it, or let it through the firewall. To try it, type: {1}"
