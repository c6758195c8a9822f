# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kinds of cause for which a node does not serve. Decisions compare these, and users read them in results."""

from __future__ import annotations

from typing import NamedTuple

from ...look import HealthAnswer
from ..files.disk import FREE_SPACE

CONFIGURATION = "configuration"
"""Dropwizard has refused the configuration file."""
LOGGED_ERROR = "logged-error"
PORT_TAKEN = "port-taken"
DISK_FULL = "disk-full"
OUT_OF_MEMORY = "out-of-memory"
"""The kernel has killed the process. A heap that is too small is a logged error."""
ENDED = "ended"
"""The process or its start command has ended, and has logged no error."""
START_COMMAND = "start-command"
"""The start command, or a program that it calls, cannot be run."""
LOGIN_REFUSED = "health-login"
HEALTH_TIMEOUT = "health-timeout"
NOT_SERVING = "not-serving"
"""Only the symptom is known, such as a closed port."""

OF_ONE_NODE = (PORT_TAKEN, DISK_FULL)
"""These say nothing about the service's other nodes, even if two fail alike."""

ADVICE = {
    PORT_TAKEN: "Another process has that port. See whose it is, and end it or give it another port.",
    DISK_FULL: FREE_SPACE,
    OUT_OF_MEMORY: "Give the service more memory (its unit's or container's limit, or the host's), or a smaller heap.",
    START_COMMAND: "Correct the start command, or install the program that it calls.",
    LOGIN_REFUSED: (
        "Correct atlasdb_health_login or atlasdb_health_headers. If the service refuses a good login while it starts,"
        " raise atlasdb_start_timeout: the login is tried again when that has passed."
    ),
    HEALTH_TIMEOUT: "If the health URL is only slow, raise atlasdb_health_timeout. Otherwise see the node's log.",
}
"""What to do, for the kinds that have a remedy of their own."""


class Reason(NamedTuple):
    """Why a node does not serve: one of the kinds above, and one ``line`` for a person."""

    kind: str
    line: str


def classify_health(answer: HealthAnswer) -> Reason:
    """Return the reason for an ``answer`` of the health URL that is not ok."""
    kind = LOGIN_REFUSED if answer.get("login_refused") else HEALTH_TIMEOUT if answer.get("timeout") else NOT_SERVING
    return Reason(kind, answer["detail"])
