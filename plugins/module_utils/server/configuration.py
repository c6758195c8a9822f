# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The configuration file of a TimeLock server, in the shape that its version reads."""

from __future__ import annotations

import posixpath
import re

from ..refusal import Refusal
from .admin_port import ALL_INTERFACES
from .logs import add_log_limits
from .versions import CLUSTER_IN_RUNTIME, SQLITE_COUNTS, installable

SMALLEST_CLUSTER = 3
_HOST = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*|\[[0-9A-Fa-f:.]+\]")
_ADDRESS_ADVICE = "Correct timelock_server_address or timelock_port: each server needs a host name or IP of its own."
_DIRECTORY_ADVICE = "Give timelock_server_data_directory and timelock_server_sqlite_directory separate absolute paths."
TOPOLOGY = "enableNonstandardAndPossiblyDangerousTopology"

_SWITCHES_OFF_CHECKS = frozenset(
    {
        "i-am-on-the-persistence-team-and-know-what-i-am-doing-ignore-new-service-check",
        "iAmOnThePersistenceTeamAndKnowWhatImDoingSkipSqliteConsistencyCheckAndTruncateFileBasedLog",
        "iAmOnThePersistenceTeamAndKnowWhatIAmDoingReseedPersistedPersisterConfiguration",
        "known-new-servers-I-know-what-I-am-doing",
        "is-new-service",
        "isNewService",
    }
)


def configuration(cluster: dict, member: str, is_new: bool, keystore_password: str = "") -> dict:
    """What the file of ``member`` (HOST:PORT) says.

    ``cluster`` has ``version``, ``members`` (each HOST:PORT), ``data_directory``, ``sqlite_directory``,
    ``temporary_directory`` (Java's; may be missing), ``admin_port``, ``admin_address`` (all if missing),
    ``dangerous_topology``, ``tls`` (``keystore``, ``keystore_type``, ``truststore``, ``truststore_type``; empty for
    none), ``limits_logs`` (false if missing), and ``settings``, the operator's own. Raises Refusal
    ``server-config-invalid``, ``server-tls-missing`` and ``timelock-too-old``.
    """
    _require_members(cluster, member)
    _require_directories(cluster)
    made = {**_paxos(cluster, member, is_new, keystore_password), "server": _http(cluster, member, keystore_password)}
    settings = add_log_limits(cluster["settings"]) if cluster.get("limits_logs") else cluster["settings"]
    return _merged(made, settings, "")


def _paxos(cluster: dict, member: str, is_new: bool, password: str) -> dict:
    version = installable(cluster["version"])
    security = _security(cluster["tls"], password)
    paxos = {"data-directory": cluster["data_directory"], "is-new-service": is_new}
    if version >= SQLITE_COUNTS:
        paxos["sqlite-persistence"] = {"data-directory": cluster["sqlite_directory"]}
    place = {
        "cluster": {"uris": list(cluster["members"]), **({"security": security} if security else {})},
        "local-server": member,
        **({TOPOLOGY: True} if cluster["dangerous_topology"] else {}),
    }
    if version < CLUSTER_IN_RUNTIME:
        return {"install": {"paxos": paxos, "cluster": place}, "runtime": {"paxos": {}}}
    return {"install": {"paxos": paxos}, "runtime": {"cluster-config-not-live-reloaded": place, "paxos": {}}}


def _security(tls: dict, password: str) -> dict:
    if not tls:
        return {}
    return {
        "trustStorePath": tls["truststore"],
        "trustStoreType": tls["truststore_type"],
        "keyStorePath": tls["keystore"],
        "keyStoreType": tls["keystore_type"],
        "keyStorePassword": password,
    }


def _http(cluster: dict, member: str, password: str) -> dict:
    connector = {"type": "http", "port": _port(member)}
    if cluster["tls"]:
        connector.update(
            type="https",
            keyStorePath=cluster["tls"]["keystore"],
            keyStoreType=cluster["tls"]["keystore_type"],
            keyStorePassword=password,
            validateCerts=False,
        )
    admin = {"type": "http", "port": cluster["admin_port"]}
    if cluster.get("admin_address", ALL_INTERFACES) != ALL_INTERFACES:
        admin["bindHost"] = cluster["admin_address"]
    return {"applicationConnectors": [connector], "adminConnectors": [admin]}


def _port(member: str) -> int:
    host, _colon, port = member.rpartition(":")
    if not _HOST.fullmatch(host) or not re.fullmatch("[0-9]{1,5}", port) or not 0 < int(port) < 65536:
        found = f"The server address {member!r} is not of the form HOST:PORT."
        raise Refusal("server-config-invalid", found, _ADDRESS_ADVICE)
    return int(port)


def _require_members(cluster: dict, member: str) -> None:
    members = cluster["members"]
    for one in members:
        _port(one)
    if len(set(members)) != len(members):
        found = f"A server is listed twice: {', '.join(sorted(members))}."
        raise Refusal("server-config-invalid", found, _ADDRESS_ADVICE)
    if member not in members:
        found = f"{member} is not among the cluster's servers {', '.join(members)}."
        raise Refusal("server-config-invalid", found, _ADDRESS_ADVICE)
    if len(members) < SMALLEST_CLUSTER and not cluster["dangerous_topology"]:
        raise Refusal(
            "server-config-invalid",
            f"The cluster has {len(members)} server{'s' if len(members) > 1 else ''}. TimeLock does not start with"
            f" fewer than {SMALLEST_CLUSTER}, because one failure would then stop the cluster.",
            "Put three servers into the group timelock_servers. For a lab, set timelock_server_dangerous_topology.",
        )
    if len(members) > 1 and not cluster["tls"]:
        raise Refusal(
            "server-tls-missing",
            f"The cluster has {len(members)} servers and no key store. TimeLock does not start without one, because"
            " its servers reach each other only over TLS.",
        )


def _require_directories(cluster: dict) -> None:
    data, sqlite = (posixpath.normpath(cluster[name]) for name in ("data_directory", "sqlite_directory"))
    temporary = posixpath.normpath(cluster["temporary_directory"]) if cluster.get("temporary_directory") else None
    for path in (data, sqlite):
        if not path.startswith("/"):
            raise Refusal("server-config-invalid", f"The directory {path} is not absolute.", _DIRECTORY_ADVICE)
        if temporary and _overlap(path, temporary):
            raise Refusal(
                "server-config-invalid",
                f"The directory {path} overlaps {temporary}, which TimeLock's launcher creates before each start. A"
                " new server would mistake that for existing data, and not start.",
                f"Set timelock_server_data_directory and timelock_server_sqlite_directory to paths beside {temporary}.",
            )
    if _overlap(data, sqlite):
        found = f"The directories {data} and {sqlite} are the same, or one contains the other."
        raise Refusal("server-config-invalid", found, _DIRECTORY_ADVICE)


def _overlap(one: str, other: str) -> bool:
    return f"{one}/".startswith(f"{other}/") or f"{other}/".startswith(f"{one}/")


def _merged(made: dict, own: dict, place: str) -> dict:
    """``made`` with the operator's own settings, which may add to it and not change it."""
    result = dict(made)
    for key, value in own.items():
        where = f"{place}{key}"
        _require_harmless(key, value, where)
        if key not in made:
            result[key] = value
        elif isinstance(made[key], dict) and isinstance(value, dict):
            result[key] = _merged(made[key], value, f"{where}.")
        else:
            raise Refusal(
                "server-config-invalid",
                f"timelock_server_settings sets {where}, which the role writes itself.",
                "Remove that key from timelock_server_settings. If it may be changed, the role has a variable for it.",
            )
    return result


def _require_harmless(key, value, where: str) -> None:
    if key in _SWITCHES_OFF_CHECKS:
        raise Refusal(
            "server-config-invalid",
            f"timelock_server_settings sets {where}, which disables one of TimeLock's startup checks.",
            "Remove that key from timelock_server_settings. If TimeLock refuses to start, find out why first.",
        )
    if isinstance(value, dict):
        for inner, one in value.items():
            _require_harmless(inner, one, f"{where}.{inner}")
