# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kinds of cause for which a node does not serve. Decisions compare these, and users read them in results."""

from __future__ import annotations

from typing import NamedTuple

from ...serving_state import Serving, ServingState
from ...snapshot import HealthCheckResult
from ..files.disk import FREE_SPACE

CONFIG_REJECTED = "configuration"
"""Dropwizard has refused the configuration file."""
LOGGED_ERROR = "logged-error"
PORT_TAKEN = "port-taken"
DISK_FULL = "disk-full"
OUT_OF_MEMORY = "out-of-memory"
"""The kernel has killed the process. A heap that is too small is a logged error."""
PROCESS_EXITED = "ended"
"""The process or its start command has ended, and has logged no error."""
START_COMMAND_UNRUNNABLE = "start-command"
"""The start command, or a program that it calls, cannot be run."""
HEALTH_LOGIN_REFUSED = "health-login"
HEALTH_TIMEOUT = "health-timeout"
NOT_SERVING = "not-serving"
"""Only the symptom is known, such as a closed port."""

NODE_LOCAL_KINDS = (PORT_TAKEN, DISK_FULL)
"""The causes of a failed start that imply nothing about the service's other nodes, even if two fail alike."""

_STATES_OF_FAILED_HEALTH = (ServingState.UNHEALTHY, ServingState.HEALTH_IN_DOUBT)

ADVICE_BY_KIND = {
    PORT_TAKEN: "Another process uses the service's port. Stop that process, or give it another port.",
    DISK_FULL: FREE_SPACE,
    OUT_OF_MEMORY: "Give the service more memory (its unit's or container's limit, or the host's), or a smaller heap.",
    START_COMMAND_UNRUNNABLE: "Correct the start command, or install the program that it calls.",
    HEALTH_LOGIN_REFUSED: (
        "Correct atlasdb_health_login or atlasdb_health_headers. If the service refuses a good login while it starts,"
        " raise atlasdb_start_timeout: the run tries the login again after that time."
    ),
    HEALTH_TIMEOUT: "If the health URL is only slow, raise atlasdb_health_timeout. Otherwise check the node's log.",
}
"""The advice for the operator, for each cause of a failed start that has a remedy of its own."""


class FailureCause(NamedTuple):
    """Why a node does not serve: a ``kind`` for decisions, such as PORT_TAKEN, and one ``line`` for a person."""

    kind: str
    line: str


def name_cause(serving: Serving, health: HealthCheckResult | None) -> FailureCause:
    """Return the cause for a node that is not proved to serve, as far as it shows without the node's logs."""
    if serving.state in (ServingState.NO_PROCESS, ServingState.UNMANAGED):
        return FailureCause(PROCESS_EXITED, serving.reason)
    is_health_the_reason = serving.state in _STATES_OF_FAILED_HEALTH and not serving.missing_ports
    if health and is_health_the_reason and health.get("login_refused"):
        return FailureCause(HEALTH_LOGIN_REFUSED, serving.reason)
    if health and is_health_the_reason and health.get("timeout"):
        return FailureCause(HEALTH_TIMEOUT, serving.reason)
    return FailureCause(NOT_SERVING, serving.reason)
