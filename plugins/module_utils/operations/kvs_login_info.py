# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Has a node try the new login of a fence, by the route that its own configuration names."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from ..addresses import split
from ..client_config.reading import TIMELOCK
from ..look import Ends, LoginTried, NodeLook, ServiceRoute
from ..run.operation import Result


def try_login_on_node(
    facts: NodeLook, login: Mapping[str, str] | None, on_node: Callable[[Result], Result]
) -> LoginTried | None:
    """What kvs_login_info says, which ``on_node`` runs; None unless the node is to get ``login`` on PostgreSQL.

    ``facts`` is the result of client_config_info so far.
    """
    config = facts["config"] or {}
    route = config.get("way")
    if not login or not route or config["shared"]["mode"] == TIMELOCK:
        return None
    if facts["probe"].get("workload"):
        return _untried("nothing is run in a pod")
    servers = _servers(route, facts["probe"]["process"]["sockets"])
    if route["shows_certificate"]:
        return _untried("the service shows a client certificate")
    if not servers or not route["sslmode"]:
        return _untried("only the service itself can resolve its connection's settings")
    database = route["database"] or (facts["kvs"] or {})["database"]
    process, tls = facts["probe"]["process"], {"sslmode": route["sslmode"], "ca_path": route["ca_path"]}
    result = on_node({"servers": servers, "database": database, "pid": process.get("main"), **login, **tls})
    if "sessions" not in result:
        return _untried(str(result.get("msg") or "no reason given").rstrip("."))
    # A container may have an address of its own, which the server's rules know instead of the host's.
    apart = process["sockets"] and not any(split(end)[1] in route["ports"] for end in process["connected"])
    unclear = [one for one in result["denied"] if apart and "pg_hba.conf" in one]
    denied = [one for one in result["denied"] if one not in unclear]
    return {"sessions": result["sessions"], "denied": denied, "untried": result["untried"] + unclear}


def _servers(route: ServiceRoute, sockets: list[Ends]) -> list[str]:
    """The servers of the configuration. Where a placeholder hides a host, the node's connections show it."""
    found = []
    for host, port in zip(route["hosts"], route["ports"]):
        found += [f"[{host}]:{port}"] if host else [one["remote"] for one in sockets if split(one["remote"])[1] == port]
    return list(dict.fromkeys(found))


def _untried(why: str) -> LoginTried:
    return {"sessions": [], "denied": [], "untried": [why]}
