# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The one judgement of whether a node serves. A host's start, status, plan, steps and gate all take it.

A node does not simply serve or fail to: the inventory may be wrong, so a sign that is missing proves no fault. Callers
therefore ask one of the questions below, and never take one answer for the opposite of another.

======================  ==================  =========  ===========  ==================
state                   is_proved_to_serve  is_up      is_down      may_be_stopped
======================  ==================  =========  ===========  ==================
SERVING                 yes                 yes        no           no
PORT_IN_DOUBT           no                  yes        no           no
UNREAD, UNMANAGED       no                  no         no           no
HEALTH_IN_DOUBT         no                  no         yes          no
SOME_PODS_READY         no                  no         yes          no
every other             no                  no         yes          yes
======================  ==================  =========  ===========  ==================
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from enum import Enum
from typing import NamedTuple

from .snapshot import HealthCheckResult

_FIRST_SERVER_ERROR = 500


class ServingState(Enum):
    UNREAD = "unread"
    """Nobody could look at its processes."""
    UNMANAGED = "unmanaged"
    """Its service manager shows no process, and yet something listens on its port or passes its health check."""
    NO_PROCESS = "no process"
    SUSPENDED = "suspended"
    """A signal or a debugger has paused its process."""
    PORT_CLOSED = "port closed"
    """It lacks a port that the inventory names, and something else shows that it does not serve."""
    BLOCKED = "blocked"
    """An obstacle keeps its process from serving, whatever a health check says."""
    UNHEALTHY = "unhealthy"
    """Its health check reports a fault, or fails while the node listens nowhere."""
    SOME_PODS_READY = "some pods ready"
    """It is a workload of which some pods serve, and others do not."""
    HEALTH_IN_DOUBT = "health in doubt"
    """It listens, and its health check fails as one with a wrong port, path or login would."""
    PORT_IN_DOUBT = "port in doubt"
    """It lacks a port that the inventory names, and nothing else speaks against it. The inventory may be wrong."""
    SERVING = "serving"


_HARMLESS_TO_STOP = (
    ServingState.NO_PROCESS,
    ServingState.SUSPENDED,
    ServingState.PORT_CLOSED,
    ServingState.BLOCKED,
    ServingState.UNHEALTHY,
)


class ServingSigns(NamedTuple):
    """What was read of a node's service at one moment."""

    is_running: bool
    manager_state: str = ""
    """What its service manager says, in words."""
    is_suspended: bool = False
    named_ports: Collection[int] = ()
    """The ports of atlasdb_service_ports."""
    own_ports: Collection[int] = ()
    """Those of them on which its own processes listen."""
    listens_anywhere: bool = False
    """Whether its processes listen on any port, named or not."""
    is_port_in_use: bool = False
    """Whether a process listens on a named port that is not proved to be another program."""
    obstacle: str | None = None
    """What else shows that it does not serve: see node/serving.py and planning/cannot_serve.py."""
    health: HealthCheckResult | None = None
    """The answer of its health check; None if it has none."""
    ready_pods: int = 0


class Serving(NamedTuple):
    """Whether a node serves. The ``reason`` says why that is not proved, in words that follow the node's name."""

    state: ServingState
    reason: str = ""
    missing_ports: Sequence[int] = ()
    """The named ports on which its running process does not listen, if they are the reason."""

    @property
    def is_proved_to_serve(self) -> bool:
        """Whether it shows every sign that the inventory asks for. Only then may a run rely on it."""
        return self.state is ServingState.SERVING

    @property
    def may_be_stopped(self) -> bool:
        """Whether a stop does no harm, because it is proved to serve nobody."""
        return self.state in _HARMLESS_TO_STOP

    @property
    def is_up(self) -> bool:
        """Whether it runs, and shows no fault of its own. The status and the report count such nodes."""
        return self.state in (ServingState.SERVING, ServingState.PORT_IN_DOUBT)

    @property
    def is_down(self) -> bool:
        """Whether it is seen to have a fault, so that it needs a start, a restart or the operator."""
        return self.may_be_stopped or self.state in (ServingState.HEALTH_IN_DOUBT, ServingState.SOME_PODS_READY)


UNREAD = Serving(ServingState.UNREAD, "it could not be read")


def judge_serving(signs: ServingSigns) -> Serving:
    """Return whether a node with these ``signs`` serves.

    The reason is the first that applies of process, port, obstacle and health, since each may cause those after it.
    """
    if not signs.is_running:
        return _judge_without_process(signs)
    if signs.is_suspended:
        return Serving(ServingState.SUSPENDED, "its process is suspended")
    missing_ports = sorted(set(signs.named_ports) - set(signs.own_ports))
    if missing_ports:
        return _judge_without_ports(signs, missing_ports)
    if signs.obstacle:
        return Serving(ServingState.BLOCKED, signs.obstacle)
    if signs.health and not signs.health["ok"]:
        return _judge_failed_health_check(signs, signs.health)
    return Serving(ServingState.SERVING)


def _judge_without_process(signs: ServingSigns) -> Serving:
    reason = f"it has no process: {signs.manager_state}"
    # The inventory may name the wrong unit or pid file. A start would then make a second process.
    if signs.is_port_in_use or _is_healthy(signs):
        return Serving(ServingState.UNMANAGED, reason)
    return Serving(ServingState.NO_PROCESS, reason)


def _judge_without_ports(signs: ServingSigns, missing_ports: Sequence[int]) -> Serving:
    """A missing port alone proves nothing, because the inventory may name one that the service never had."""
    reason = f"it does not listen on port {', '.join(map(str, missing_ports))}"
    if signs.obstacle:
        return Serving(ServingState.PORT_CLOSED, reason, missing_ports)
    if signs.health and not signs.health["ok"]:
        # The same wrong port may stand in the health URL.
        is_in_doubt = _may_health_check_be_wrong(signs, signs.health)
        return Serving(ServingState.HEALTH_IN_DOUBT if is_in_doubt else ServingState.PORT_CLOSED, reason, missing_ports)
    if signs.listens_anywhere or _is_healthy(signs):
        return Serving(ServingState.PORT_IN_DOUBT, reason, missing_ports)
    return Serving(ServingState.PORT_CLOSED, reason, missing_ports)


def _judge_failed_health_check(signs: ServingSigns, health: HealthCheckResult) -> Serving:
    if signs.ready_pods:
        return Serving(ServingState.SOME_PODS_READY, health["detail"])
    if _may_health_check_be_wrong(signs, health):
        return Serving(ServingState.HEALTH_IN_DOUBT, health["detail"])
    return Serving(ServingState.UNHEALTHY, health["detail"])


def _is_healthy(signs: ServingSigns) -> bool:
    return bool(signs.health and signs.health["ok"])


def _may_health_check_be_wrong(signs: ServingSigns, health: HealthCheckResult) -> bool:
    """Return whether a failed check may have missed a service that works, as a refused connection or a 404 may.

    So may a timeout: the URL may name a filtered port, or atlasdb_health_timeout may be too short.
    """
    reports_fault = health.get("status", 0) >= _FIRST_SERVER_ERROR
    return signs.listens_anywhere and not reports_fault
