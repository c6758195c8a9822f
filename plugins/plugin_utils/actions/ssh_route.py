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
from ...module_utils.route import NetworkRoute
from ..output.command_line import build_ad_hoc_command
from .forwarding import CLOSE_TIMEOUT_SECONDS, KEEPALIVE_COUNT, KEEPALIVE_SECONDS, LoopbackListeners

CONTROL_PERSIST_SECONDS = 60
PORT_CHECK_SECONDS = 5
_SSH_FAILURE_STATUS = 255
"""The exit status when ssh itself fails, rather than the remote command."""
_LOGIN_OPTIONS = ("host", "port", "remote_user", "private_key_file", "ssh_args", "ssh_common_args", "ssh_extra_args")
_SAFE_HOST_NAME = re.compile(r"[\w.:-]+", re.ASCII)
"""Matches a host name without shell metacharacters."""


class SshRoute(NetworkRoute):
    """A network route that tunnels connections through the SSH host ``name``, using Ansible's ``connection`` to it.

    Use it in a with-block. Entering raises AnsibleError if the login fails, and leaving closes all connections.
    """

    keeps_source_port = False

    def __init__(self, connection: Any, name: str) -> None:
        self._connection = connection
        self._name = name
        folder = unfrackpath(connection.get_option("control_path_dir"))
        makedirs_safe(folder, 0o700)
        settings = repr([connection.get_option(option) for option in _LOGIN_OPTIONS])
        self._control_path = os.path.join(folder, hashlib.sha256(settings.encode()).hexdigest()[:10])
        self._login_lock = threading.Lock()
        self._last_login_failure: tuple[float, AnsibleError | None] = (0.0, None)
        self._listeners = LoopbackListeners()
        self._tunnel_processes: list[subprocess.Popen[bytes]] = []
        self._allows_forwarding = True

    def __enter__(self) -> SshRoute:
        self._ensure_logged_in()
        return self

    def __exit__(self, *_error: object) -> None:
        self._listeners.close()
        deadline = time.monotonic() + CLOSE_TIMEOUT_SECONDS
        for process in self._tunnel_processes:
            try:
                process.wait(max(0.0, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        if not self._allows_forwarding:
            # An sshd keeps the settings that it had at the login, so the next run must log in anew.
            self._run_ssh("-O", "stop", "there")

    def get_connect_address(self, host: str, port: int) -> tuple[str, int]:
        return self._listeners.ensure_listener((host, port), partial(self._start_tunnel, joined(host, port)))

    def resolve_host(self, host: str) -> list[str]:
        """Return the addresses of ``host`` as the SSH host resolves it or, if that fails, as this machine does."""
        with suppress(ValueError):
            return [spelled(host)]
        with self._login_lock:  # one after the other: sshd lets ten in at a time
            answer = self._run_remote_command("getent", "ahosts", host)
        found = {line.split()[0].split("%")[0] for line in answer.stdout.splitlines() if line.strip()}
        return sorted(map(spelled, found)) if answer.returncode == 0 else super().resolve_host(host)

    def diagnose_unreachable(self, host: str, port: int) -> Finding | None:
        # ssh also exits with 0 if the login is lost meanwhile.
        passes = self._run_ssh("-W", joined(host, port), "there").returncode == 0 and self._is_logged_in()
        if passes or not _SAFE_HOST_NAME.fullmatch(host):
            return None
        port_check = ("timeout", str(PORT_CHECK_SECONDS), "bash", "-c", f": </dev/tcp/{host}/{port}")
        result = self._run_remote_command(*port_check)
        if result.returncode == _SSH_FAILURE_STATUS:
            return Finding("", f"The route goes through {self._name}, which does not answer.", _UNREACHABLE_ADVICE)
        if result.returncode == 0:
            self._allows_forwarding = False
            found = f"{self._name} reaches {host} port {port}, but its sshd forwards no connection there."
            return Finding("", found, _FORWARDING_ADVICE.format(self._name))
        reason = (result.stderr.strip().splitlines() or [f"no answer within {PORT_CHECK_SECONDS} s"])[0].rpartition(
            ": "
        )[2]
        found = f"The route goes through {self._name}, which cannot reach {host} port {port}: {reason}."
        return Finding(
            "", found, _NO_ROUTE_ADVICE.format(self._name, build_ad_hoc_command(self._name, shlex.join(port_check)))
        )

    def _start_tunnel(self, target: str, client: socket.socket) -> None:
        with suppress(AnsibleError):
            self._ensure_logged_in()
            command, descriptor = self._build_ssh_command("-W", target, "there"), client.fileno()
            self._tunnel_processes.append(
                subprocess.Popen(command, stdin=descriptor, stdout=descriptor, stderr=subprocess.DEVNULL)
            )

    def _ensure_logged_in(self) -> None:
        """Open the shared SSH master connection, unless it is open already.

        Raises AnsibleError if that fails, or if another thread's login failed during this call.
        """
        started = time.monotonic()
        with self._login_lock:
            if self._is_logged_in():
                return
            failed_at, failure = self._last_login_failure
            if failure and failed_at > started:
                raise failure
            given = self._connection.get_option("ssh_args") or ""
            self._connection.set_option("ssh_args", f"{self._build_control_master_options()} {given}")
            try:
                # The command's result does not matter: some hosts only forward connections.
                self._connection.exec_command("true", sudoable=False)
            except AnsibleError as error:
                self._last_login_failure = time.monotonic(), error
                raise
            finally:
                self._connection.set_option("ssh_args", given)

    def _build_control_master_options(self) -> str:
        """Return the ssh options that keep a master connection open.

        They must come first, since ssh takes an option's first value.
        """
        options = {
            "ControlMaster": "auto", "ControlPersist": CONTROL_PERSIST_SECONDS,
            "ControlPath": self._control_path.replace("%", "%%"),
            "ServerAliveInterval": KEEPALIVE_SECONDS, "ServerAliveCountMax": KEEPALIVE_COUNT,
        }  # fmt: skip
        return " ".join(f"-o {shlex.quote(f'{name}={value}')}" for name, value in options.items())

    def _is_logged_in(self) -> bool:
        with socket.socket(socket.AF_UNIX) as login:
            try:
                login.connect(self._control_path)
            except OSError:
                return False
        return True

    def _build_ssh_command(self, *arguments: str) -> list[str]:
        """Return an ssh command line that uses the existing master connection, and never logs in by itself."""
        ssh = self._connection.get_option("ssh_executable")
        return [
            ssh,
            "-F",
            "none",
            "-S",
            self._control_path,
            "-o",
            "ControlMaster=no",
            "-o",
            "ProxyCommand=false",
            *arguments,
        ]

    def _run_ssh(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run ssh over the master connection, and return the finished process. A timeout gives exit status 255."""
        command = self._build_ssh_command(*arguments)
        try:
            return subprocess.run(
                command, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace", check=False,
                timeout=PORT_CHECK_SECONDS + KEEPALIVE_SECONDS,
            )  # fmt: skip
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(command, _SSH_FAILURE_STATUS, "", "")

    def _run_remote_command(self, *command: str) -> subprocess.CompletedProcess[str]:
        """Run ``command`` on the SSH host, and return the finished process."""
        return self._run_ssh("there", shlex.join(command))


_UNREACHABLE_ADVICE = "Make that host reachable by ssh."
_FORWARDING_ADVICE = (
    "Allow forwarding for Ansible's login on {0}, with AllowTcpForwarding and PermitOpen in sshd_config. Then type"
    " there: systemctl reload ssh."
)
_NO_ROUTE_ADVICE = "Give {0} a route to that server, or open the firewall. To test it, type: {1}"
