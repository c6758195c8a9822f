# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests from a node whether a database login works, with the node's own connection settings."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import cast

from ..addresses import split
from ..arguments import Kvs
from ..client_config.known_keys import URL_ONLY_PARAMETERS
from ..client_config.reading import TIMELOCK
from ..failure_reason import describe_failure
from ..node.postgres.login_check import build_untested_result
from ..run.operation import Result
from ..snapshot import LoginTestResult, NodeSnapshot, ServicePostgresSettings, SocketEndpoints
from ..stores.postgres.parameters import parse_kvs_hosts

PASSWORD_PLUGIN = "authenticationPluginClassName"
_REPLACE_LOGIN_OR_ADDRESS = (PASSWORD_PLUGIN, "driverClass", "socketFactory", *URL_ONLY_PARAMETERS)
"""With these the file's password or address may be a dummy. Sending it could lock the account, or disclose it."""


def check_login_from_node(
    facts: NodeSnapshot, login: Mapping[str, str] | None, on_node: Callable[[Result], Result]
) -> LoginTestResult | None:
    """Test from a node whether the new PostgreSQL ``login`` works; return None if the node will not use that login.

    ``on_node`` runs kvs_login_info there. ``facts`` is the result of client_config_info so far.
    """
    config = facts["config"] or {}
    route = config.get("way")
    if not login or not route or config["shared"]["mode"] == TIMELOCK:
        return None
    return try_login_by_route(facts, route, login, on_node)


def try_login_by_route(
    facts: NodeSnapshot, route: ServicePostgresSettings, login: Mapping[str, str], on_node: Callable[[Result], Result]
) -> LoginTestResult:
    """Have the node of these ``facts`` try a PostgreSQL ``login`` at the servers of a ``route``."""
    if route["shows_certificate"]:
        return build_untested_result("the service logs in with a client certificate (sslcert)")
    replacing = [name for name in route["unreproduced"] if name in _REPLACE_LOGIN_OR_ADDRESS]
    if lacking := [*replacing, *route["password_guards"]]:
        return build_untested_result(f"it was not tried, because the service connects with {', '.join(lacking)}")
    if facts["probe"].get("workload"):
        return build_untested_result("the plan does not test logins from a pod")
    servers = _list_database_servers(route, facts["probe"]["process"]["sockets"])
    if not servers or not route["sslmode"]:
        return build_untested_result("its connection settings are encrypted or have placeholders")
    kvs = cast(Kvs, facts["kvs"])
    database = route["database"] or kvs["database"]
    process, tls = facts["probe"]["process"], {"sslmode": route["sslmode"], "ca_path": route["ca_path"]}
    result = on_node({"servers": servers, "database": database, "pid": process.get("main"), **login, **tls})
    if "sessions" not in result:
        return build_untested_result(describe_failure(result).rstrip("."))
    # An address that the controller does not use may lead each node to another server, such as its own pooler.
    if result.get("is_of_another_node") and parse_kvs_hosts(kvs) != list(zip(route["hosts"], route["ports"])):
        return {**build_untested_result("the same password was rejected on another node"), "wrong_password": True}
    # A container may have an address of its own, which the server's rules know instead of the host's.
    has_own_network = process["sockets"] and not any(split(end)[1] in route["ports"] for end in process["connected"])
    unclear = [denial for denial in result["denied"] if has_own_network and "pg_hba.conf" in denial]
    denied = [denial for denial in result["denied"] if denial not in unclear]
    return {
        "sessions": result["sessions"], "denied": denied, "untried": result["untried"] + unclear,
        "unreached": result["unreached"], "wrong_password": result["wrong_password"],
    }  # fmt: skip


def _list_database_servers(route: ServicePostgresSettings, sockets: list[SocketEndpoints]) -> list[str]:
    """Return the host and port of each database server in the node's configuration.

    Where a placeholder hides a host, the node's open connections show it.
    """
    servers = []
    for host, port in zip(route["hosts"], route["ports"]):
        servers += (
            [f"[{host}]:{port}"] if host else [ends["remote"] for ends in sockets if split(ends["remote"])[1] == port]
        )
    return list(dict.fromkeys(servers))
