# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The inventory's settings for a node's service."""

from __future__ import annotations

import base64
import json
import shlex
from dataclasses import dataclass, field

from ..refusal import Refusal

_LONGEST_HEALTH_TIMEOUT = 600


@dataclass(frozen=True)
class Service:
    """How a node is started, stopped and seen. Time-outs are seconds; the commands are argument lists.

    ``written``: the two commands with their quotes, by the name of the option. ``manager_user``: whose manager has the
    service; empty for the login's. ``manager_command``: what stands for the manager's program; empty for the usual one.
    ``health_login``: ``USERNAME:PASSWORD``, or empty.
    """

    name: str
    manager: str
    unit: str
    start_command: list[str]
    stop_command: list[str]
    pid_file: str
    ports: list[int]
    health_url: str
    stop_timeout: int
    start_timeout: int
    stop_kill: bool
    written: dict[str, str]
    manager_user: str
    manager_command: list[str]
    health_ca_path: str = ""
    health_headers: dict[str, str] = field(default_factory=dict, repr=False)
    health_login: str = field(default="", repr=False)
    health_timeout: float = 5
    atlasdb_version: str = ""

    @classmethod
    def from_options(cls, name: str, options: dict) -> Service:
        """Build from a module's option ``service``.

        Raises Refusal probe-blind if a command cannot be split, or if a name or command contains NUL.
        """
        for option in ("unit", "start_command", "stop_command", "pid_file", "manager_user", "manager_command"):
            if "\0" in (options.get(option) or ""):
                found = f"The service's {option} {options[option]!r} contains a NUL character."
                variable = "atlasdb_service_unit" if option == "unit" else f"atlasdb_{option}"
                raise Refusal("probe-blind", found, f"Correct {variable}.")
        headers, login = _health_secrets(options.get("health_secrets_b64") or "")
        return cls(
            name=name,
            manager=options["manager"],
            unit=options["unit"],
            start_command=_split("start_command", options),
            stop_command=_split("stop_command", options),
            pid_file=options["pid_file"] or "",
            ports=sorted(set(options["ports"])),
            health_url=options["health_url"],
            stop_timeout=options["stop_timeout"],
            start_timeout=options["start_timeout"],
            stop_kill=options["stop_kill"],
            written={option: options[option] or "" for option in ("start_command", "stop_command")},
            manager_user=options.get("manager_user") or "",
            manager_command=_split("manager_command", options),
            health_ca_path=options.get("health_ca_path") or "",
            health_headers=headers,
            health_login=login,
            health_timeout=_check_health_timeout(options.get("health_timeout")),
            atlasdb_version=options.get("atlasdb_version") or "",
        )


def _check_health_timeout(seconds: float | None) -> float:
    """Return the ``seconds`` for an answer of the health URL, or the default. Raises Refusal if they are unusable."""
    if seconds is not None and not 0 < seconds <= _LONGEST_HEALTH_TIMEOUT:
        do = f"Set atlasdb_health_timeout to more than 0 seconds, and at most {_LONGEST_HEALTH_TIMEOUT}."
        raise Refusal("inventory-vars-invalid", f"The timeout of the health URL is {seconds:g} s.", do)
    return seconds or Service.health_timeout


def _health_secrets(encoded: str) -> tuple[dict[str, str], str]:
    """The headers and the login. A value from a vault or a file often ends with a newline."""
    try:
        found = json.loads(base64.b64decode(encoded) or "{}")
        headers = {name: str(value).strip() for name, value in (found.get("headers") or {}).items()}
        login = found.get("login")
        return headers, f"{login['username']}:{login['password']}".rstrip("\r\n") if login else ""
    except (ValueError, LookupError, TypeError, AttributeError):
        do = "Give atlasdb_health_login a username and a password, and make atlasdb_health_headers a dictionary."
        raise Refusal("inventory-vars-invalid", "The login for the health URL cannot be read.", do) from None


def _split(option: str, options: dict) -> list[str]:
    try:
        return shlex.split(options.get(option) or "")
    except ValueError as error:  # the message omits the command, whose arguments may include a password
        found = f"The service's {option} cannot be split into arguments: {error}."
        raise Refusal("probe-blind", found, f"Correct the quotes in atlasdb_{option}.") from None
