# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The judgement of whether a node serves, and the questions to it."""

from __future__ import annotations

import itertools
from typing import Any

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.serving_state import (
    Serving,
    ServingSigns,
    ServingState,
    judge_serving,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.snapshot import HealthCheckResult

HEALTHY: HealthCheckResult = {"ok": True, "detail": "200", "status": 200}
SICK: HealthCheckResult = {"ok": False, "detail": "503", "status": 503}
HANGING: HealthCheckResult = {"ok": False, "detail": "no answer", "timeout": 5}
REFUSED: HealthCheckResult = {"ok": False, "detail": "connection refused"}
NOT_FOUND: HealthCheckResult = {"ok": False, "detail": "404", "status": 404}
WELL = ServingSigns(is_running=True, named_ports=[8080], own_ports=[8080], listens_anywhere=True, health=HEALTHY)
GONE = {"is_running": False, "manager_state": "inactive", "health": REFUSED}


@pytest.mark.parametrize(
    ("changes", "state"),
    [
        ({}, ServingState.SERVING),
        ({"health": None, "named_ports": []}, ServingState.SERVING),
        (GONE, ServingState.NO_PROCESS),
        ({**GONE, "is_port_in_use": True}, ServingState.UNMANAGED),
        ({**GONE, "health": HEALTHY}, ServingState.UNMANAGED),
        ({"is_suspended": True, "health": None}, ServingState.SUSPENDED),
        ({"named_ports": [8080, 8081]}, ServingState.PORT_IN_DOUBT),
        ({"named_ports": [8081], "health": None}, ServingState.PORT_IN_DOUBT),
        ({"named_ports": [8081], "health": REFUSED}, ServingState.HEALTH_IN_DOUBT),
        ({"named_ports": [8081], "health": SICK}, ServingState.PORT_CLOSED),
        ({"named_ports": [8081], "obstacle": "it waits"}, ServingState.PORT_CLOSED),
        ({"named_ports": [8081], "health": None, "listens_anywhere": False}, ServingState.PORT_CLOSED),
        ({"obstacle": "it waits", "health": SICK}, ServingState.BLOCKED),
        ({"health": SICK}, ServingState.UNHEALTHY),
        ({"health": HANGING}, ServingState.HEALTH_IN_DOUBT),
        ({"health": HANGING, "listens_anywhere": False}, ServingState.UNHEALTHY),
        ({"health": REFUSED, "listens_anywhere": False}, ServingState.UNHEALTHY),
        ({"health": REFUSED}, ServingState.HEALTH_IN_DOUBT),
        ({"health": NOT_FOUND}, ServingState.HEALTH_IN_DOUBT),
        ({"health": {"ok": False, "detail": "1 of 2"}, "ready_pods": 1}, ServingState.SOME_PODS_READY),
    ],
)
def test_a_node_gets_one_state_and_the_first_reason_that_applies(
    changes: dict[str, Any], state: ServingState, snapshot
) -> None:
    serving = judge_serving(WELL._replace(**changes))
    assert serving.state == state and serving.reason == snapshot


def test_a_node_that_is_not_proved_to_serve_is_not_therefore_harmless_to_stop() -> None:
    answers = {(Serving(state).is_proved_to_serve, Serving(state).may_be_stopped) for state in ServingState}
    assert answers == {(True, False), (False, True), (False, False)}


def test_no_wrong_port_or_health_url_makes_a_node_that_works_harmless_to_stop() -> None:
    for ports, health in itertools.product([[], [8080], [8081], [8080, 8081]], [None, HEALTHY, REFUSED, NOT_FOUND]):
        assert not judge_serving(WELL._replace(named_ports=ports, health=health)).may_be_stopped
