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
from ..client_config.versions import parse_version
from ..failure_reason import describe_failure
from ..node.postgres.login_check import build_untested_result
from ..run.operation import Result
from ..snapshot import LoginTestResult, NodeSnapshot, ServicePostgresSettings, SocketEndpoints
from ..stores.postgres.parameters import parse_kvs_hosts

PASSWORD_PLUGIN = "authenticationPluginClassName"
_REPLACE_LOGIN_OR_ADDRESS = (PASSWORD_PLUGIN, "driverClass", "socketFactory", *URL_ONLY_PARAMETERS)
"""With these the file's password or address may be a dummy. Sending it could lock the account, or disclose it."""
_DEFAULT_SSLMODE_SINCE = (42, 2, 5)
"""Without an sslmode, an older driver uses TLS only with ``ssl``, and then trusts the JVM's authorities."""
_OPTIONS_SINCE = (42, 2, 6)
_NO_FLOAT_DIGITS_SINCE = (42, 7, 5)
"""An older driver begins each session with extra_float_digits, which PgBouncer rejects by default."""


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
    process, jars = facts["probe"]["process"], facts["probe"].get("atlasdb_version")
    of_driver = _imitate_driver(route, jars.get("postgres_driver") if jars else None)
    result = on_node({"servers": servers, "database": database, "pid": process.get("main"), **login, **of_driver})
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


def _imitate_driver(route: ServicePostgresSettings, version: str | None) -> Result:
    """Return the options of kvs_login_info that depend on the JDBC driver. Without a ``version`` it is a recent one."""

    def is_before(release: tuple[int, ...]) -> bool:
        return version is not None and parse_version(version) < release

    sslmode, ca_path, settings = route["sslmode"], route["ca_path"], dict(route["session_settings"])
    if is_before(_DEFAULT_SSLMODE_SINCE) and not route["names_sslmode"]:
        sslmode, ca_path = "disable" if sslmode == "prefer" else sslmode, None
    if is_before(_OPTIONS_SINCE):
        settings.pop("options", None)
    if is_before(_NO_FLOAT_DIGITS_SINCE):
        settings["extra_float_digits"] = "2"
    return {"sslmode": sslmode, "ca_path": ca_path, "session_settings": settings}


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
