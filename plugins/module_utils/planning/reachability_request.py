# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Has a node test its connection to TimeLock, with the settings that the node would start with.

The node is asked before its files are parsed, so it tries the inventory's settings. Only a node that keeps a file with
other settings is asked a second time.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, Callable, TypedDict

from ..client_config.node_facts import NodeConfig, info_of
from ..client_config.reading import TIMELOCK
from ..client_config.timelock_connection import read_timelock_client_settings
from ..refusal import Refusal
from ..snapshot import NodeSnapshot, TimelockReachability
from ..timelock.servers import parse_servers
from .nodes import Node


class TimelockReachabilityRequest(TypedDict):
    """The servers and TLS settings with which a node tests that it can reach TimeLock (an option of node_info)."""

    servers: list[str]
    ssl_json: str
    connect: bool


def build_default_reachability_request(params: Mapping[str, Any]) -> TimelockReachabilityRequest | None:
    """Build the request that makes a node test its connection to TimeLock, using the inventory's settings.

    ``params`` are those of client_config_info. Returns None if nothing is to be tested.
    """
    if not params["reach"] or not params["timelock"] or params["reverse"] or params["rename_to"]:
        return None
    ssl = {key: value for key, value in params["timelock"]["ssl"].items() if value}
    return _build_reachability_request(params, params["timelock"]["servers"], ssl)


def _build_reachability_request(
    params: Mapping[str, Any], servers: list[str], ssl: dict[str, str]
) -> TimelockReachabilityRequest | None:
    try:
        parse_servers(servers)
    except Refusal:  # the plan refuses such a list
        return None
    return {"servers": servers, "ssl_json": json.dumps(ssl, sort_keys=True), "connect": not params["reach_unchecked"]}


def get_or_retest_reachability(
    params: Mapping[str, Any], options: dict[str, Any], facts: NodeSnapshot, rendered: str | None,
    ask_node: Callable[[TimelockReachabilityRequest], TimelockReachability | None],
) -> TimelockReachability | None:  # fmt: skip
    """Return the result of a node's connection test to TimeLock; retest if the node would start with other settings.

    This is ``reach`` in the result of client_config_info, and ``facts`` is the rest of that result. ``options`` and
    ``rendered`` are as in NodeConfig. ``ask_node`` sends another request to the node.
    """
    answer, config = facts["probe"].get("reach"), facts["config"]
    if answer is None or config is None:
        return None
    node = NodeConfig(info_of(facts), options)
    is_corrected = bool(facts["anew"] and facts["anew"]["changed"])
    keeps_settings = config["shared"]["mode"] == TIMELOCK and (params["new_list"] or not is_corrected)
    install = node.install if keeps_settings or rendered is None else rendered
    try:
        connection = read_timelock_client_settings(
            install or "", node.runtime, params["config_root"], params["runtime_config_root"]
        )
    except Refusal:
        return None
    if keeps_settings and connection is not None:
        timelock = params["timelock"] if params["new_list"] else config["timelock"]
        request = _build_reachability_request(params, timelock["servers"] if timelock else [], connection.ssl)
        if request != build_default_reachability_request(params):
            may_start = params["new_list"] or not Node.of({"name": "", "look": facts}).serving.is_up
            answer = ask_node(request) if request and connection.ssl and may_start else None
    if answer is None:
        return None
    detours = [*answer["detours"], *(["proxyConfiguration"] if connection is not None and connection.has_proxy else [])]
    return {**answer, "detours": detours, "unchecked": params["reach_unchecked"] or None}
