# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kinds of cause for which a node does not serve. Decisions compare these, and users read them in results."""

from __future__ import annotations

from typing import NamedTuple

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


def classify_health_failure(answer: HealthCheckResult) -> FailureCause:
    """Classify a failed health check as a refused login, a timeout, or a node that does not serve."""
    kind = (
        HEALTH_LOGIN_REFUSED
        if answer.get("login_refused")
        else HEALTH_TIMEOUT
        if answer.get("timeout")
        else NOT_SERVING
    )
    return FailureCause(kind, answer["detail"])
