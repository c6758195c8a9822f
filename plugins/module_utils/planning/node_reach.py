# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Has a node try TimeLock with the settings that it would start with.

The node is asked before its files are parsed, so it tries the inventory's settings. Only a node that keeps a file with
other settings is asked a second time.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, Callable, TypedDict

from ..client_config.node_facts import NodeConfig, info_of
from ..client_config.reading import TIMELOCK
from ..client_config.timelock_connection import connection_of
from ..look import NodeLook, Reach
from ..refusal import Refusal
from ..timelock.servers import parse_servers
from .nodes import Node


class Question(TypedDict):
    """The option ``timelock`` of node_info."""

    servers: list[str]
    ssl_json: str
    connect: bool


def first_reach_request(params: Mapping[str, Any]) -> Question | None:
    """The question for the ``params`` of client_config_info; None if nothing is to be tried."""
    if not params["reach"] or not params["timelock"] or params["reverse"] or params["rename_to"]:
        return None
    ssl = {key: value for key, value in params["timelock"]["ssl"].items() if value}
    return _question(params, params["timelock"]["servers"], ssl)


def _question(params: Mapping[str, Any], servers: list[str], ssl: dict[str, str]) -> Question | None:
    try:
        parse_servers(servers)
    except Refusal:  # the plan refuses such a list
        return None
    return {"servers": servers, "ssl_json": json.dumps(ssl, sort_keys=True), "connect": not params["reach_unchecked"]}


def reach_result(
    params: Mapping[str, Any], options: dict[str, Any], facts: NodeLook, rendered: str | None,
    ask: Callable[[Question], Reach | None],
) -> Reach | None:  # fmt: skip
    """The result ``reach`` of client_config_info.

    ``facts`` is the rest of that result; ``options`` and ``rendered`` as in NodeConfig.
    ``ask`` puts another question to the node.
    """
    answer, config = facts["probe"].get("reach"), facts["config"]
    if answer is None or config is None or facts["problems"]:
        return None
    node = NodeConfig(info_of(facts), options)
    is_corrected = bool(facts["anew"] and facts["anew"]["changed"])
    keeps_settings = config["shared"]["mode"] == TIMELOCK and (params["new_list"] or not is_corrected)
    install = node.install if keeps_settings or rendered is None else rendered
    try:
        own = connection_of(install or "", node.runtime, params["config_root"], params["runtime_config_root"])
    except Refusal:
        return None
    if keeps_settings and own is not None:
        timelock = params["timelock"] if params["new_list"] else config["timelock"]
        question = _question(params, timelock["servers"] if timelock else [], own.ssl)
        if question != first_reach_request(params):
            may_start = params["new_list"] or not Node.of({"name": "", "look": facts}).up
            answer = ask(question) if question and own.ssl and may_start else None
    if answer is None:
        return None
    detours = [*answer["detours"], *(["proxyConfiguration"] if own is not None and own.has_proxy else [])]
    return {**answer, "detours": detours, "unchecked": params["reach_unchecked"] or None}
