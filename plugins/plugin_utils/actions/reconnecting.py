# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Have Ansible's ssh plugin repeat a call whose connection fails, and notice a host that has gone silent.

Every module of the collection reads before it acts, so it may be repeated. A user's tasks may not be. The settings
therefore go on the connection of one task, and not into the variables of a play.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.plugins.action import ActionBase
from ansible.plugins.connection import ConnectionBase

RETRIES = 3
"""Ansible pauses 0, 1 and 3 s before them."""
KEEPALIVE = "-o ServerAliveInterval=10 -o ServerAliveCountMax=3"
"""Without it, ssh waits for hours for the answer of a host that is cut off."""


class Reconnecting(ActionBase):
    """Base of the actions that call a host."""

    def run(self, tmp: str | None = None, task_vars: dict | None = None) -> dict[str, Any]:
        connection, variables = self._connection, task_vars or {}
        if connection.transport == "ssh" and connection.has_option("reconnection_retries"):
            # ssh takes the first value of an option, and these arguments come last.
            given = connection.get_option("ssh_extra_args") or ""
            connection.set_option("ssh_extra_args", f"{given} {KEEPALIVE}")
            of_host = variables.get("ansible_delegated_vars", {}).get(self._task.delegate_to, variables)
            if not (_user_has_set_retries(connection, of_host) or _may_lock_account(connection, variables)):
                connection.set_option("reconnection_retries", RETRIES)
        return super().run(tmp, task_vars)


def _user_has_set_retries(connection: ConnectionBase, variables: Mapping) -> bool:
    """The origin of an option leaves out variables in the first releases of ansible-core 2.19."""
    return (
        "ansible_ssh_retries" in variables or connection.get_option_and_origin("reconnection_retries")[1] != "default"
    )


def _may_lock_account(connection: ConnectionBase, variables: Mapping) -> bool:
    """ssh reports a wrong password like a lost connection. Once there is a plan, the password has worked."""
    return bool(connection.get_option("password")) and "timelock_plan" not in variables["hostvars"]["localhost"]
