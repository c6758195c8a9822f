# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plans the changes for all servers of a cluster together."""

from __future__ import annotations

import re

from ..addresses import unusable_host_names
from ..refusal import Refusal
from ..timelock.servers import majority
from .admin_port import LOOPBACK
from .configuration import configuration
from .founding import founding
from .gates import changes_java, require_fit_java
from .logs import warn_of_unlimited_logs
from .record import SERVING
from .versions import change, require_trusted, server_version

_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.:@+-]*")
_FOLDER = re.compile(r"/[A-Za-z0-9_.@+,=~/-]*")
_JAVA_HOME = re.compile(r"/[A-Za-z0-9_./-]*")


def require_plain(names: list[str], folders: list[str]) -> None:
    """Raises Refusal ``server-config-invalid`` for a name or a folder that is not plain."""
    wrong = [name for name in names if not _NAME.fullmatch(name)]
    wrong += [folder for folder in folders if not _FOLDER.fullmatch(folder)]
    if wrong:
        raise Refusal(
            "server-config-invalid",
            "These values cannot be used in a systemd unit, a file name or Java's class path:"
            f" {', '.join(map(repr, wrong))}.",
            "Use only letters, digits, dots, underscores and dashes. Give folders by their absolute paths.",
        )


def require_java_home(server: str, home: str) -> None:
    """Raises Refusal ``server-config-invalid`` for a folder from which TimeLock's launcher starts no Java.

    It refuses all other characters (ExecPathBlackListRegex of go-java-launcher), such as the ``+`` of ``jdk-17.0.9+9``.
    """
    if not _JAVA_HOME.fullmatch(home):
        raise Refusal(
            "server-config-invalid",
            f"TimeLock's launcher rejects the Java path {home!r} on {server}: it allows only letters, digits, dots,"
            " underscores and dashes.",
            "Create a symbolic link to that folder with such a name, and set timelock_server_java_home to the link.",
        )


def require_hosts(names: list[str]) -> None:
    """Raises Refusal ``inventory-name-unusable`` for servers that a play, or a file, cannot be named after."""
    wrong = [*unusable_host_names(names), *(name for name in names if "/" in name)]
    if wrong:
        raise Refusal(
            "inventory-name-unusable",
            f"These server names cannot be used in a play or a file name: {', '.join(map(repr, wrong))}.",
        )


_CHECKSUM = re.compile(r"sha256:[0-9a-f]{64}\Z")


def plan(
    nodes: list[dict], group: list[str], cluster: dict, accept_old: str, package: dict, installation: dict
) -> dict:
    """What to do: see the module timelock_server_plan.

    ``nodes`` are those that were looked at, ``group`` the names of all servers of the inventory; ``cluster`` as
    ``configuration`` takes it; ``package`` has ``distribution`` and ``checksum``, ``installation`` has ``folders`` and
    ``names``. Raises the Refusals of ``founding``, ``configuration``, ``change``, ``require_hosts`` and
    ``require_plain``, and ``inventory-empty``, ``server-cluster-split``, ``server-java-missing``, ``server-package``
    and ``timelock-too-old``.
    """
    if not group:
        raise Refusal("inventory-empty", "No server is in the group timelock_servers.", "Add TimeLock's hosts to it.")
    require_hosts(group)
    absent = sorted(set(group) - {node["name"] for node in nodes})
    if absent:
        raise Refusal("server-cluster-split", f"This run leaves out {', '.join(absent)}.")
    if cluster["context_path"]:
        raise Refusal(
            "server-config-invalid",
            f"timelock_context_path is {cluster['context_path']}, but the servers that this role installs have"
            " no context path.",
            "Remove timelock_context_path, for the servers and for their clients.",
        )
    require_trusted(cluster["version"], accept_old)
    require_plain(installation["names"], installation["folders"])
    for node in nodes:
        configuration(cluster, node["member"], is_new=False)
    found = founding(nodes, cluster["members"])
    _require_silent([node for node in nodes if node["name"] in found["new"]])
    for node in nodes:
        if not node["java"]:
            raise Refusal("server-java-missing", f"{node['name']} has no Java in {', '.join(node['java_looked'])}.")
        require_java_home(node["name"], node["java"]["home"])
        if changes_java(node) or not node["listening"]:
            require_fit_java(node["name"], node, cluster["version"])
        _require_package(node, cluster["version"], package)
        _require_admin_address(node)
    changes = {node["name"]: change(_version(node), cluster["version"]) for node in nodes}
    up = [node["name"] for node in nodes if node["listening"]]
    down = [node["name"] for node in nodes if not node["listening"]]
    quorum = majority(len(nodes))
    # With two servers down, neither would get its turn, because that requires all others to answer.
    first = down if found["unfinished"] or len(up) < quorum or len(down) > 1 else []
    highest = max((int(node["record"].get("fresh") or 0) for node in nodes if node["record"]), default=0)
    unlimited = [node["name"] for node in nodes if not node.get("limits_logs", True)]
    return {
        "cluster": found["cluster"],
        "unfinished": found["unfinished"],
        "bootstrapping": any((node["record"] or {}).get("state") != SERVING for node in nodes),
        "new": found["new"],
        "start_first": first,
        # A server that is down is brought back before another is taken down.
        "order": down + up,
        "changes": changes,
        "highest": str(highest),
        "lines": [_line(node, found["new"], changes[node["name"]], cluster["version"]) for node in nodes],
        "cautions": [
            *_open_admin_ports(nodes, cluster["admin_port"]),
            *warn_of_unlimited_logs(unlimited, cluster["settings"]),
        ],
    }


def _require_admin_address(node: dict) -> None:
    admin = node.get("admin") or {}
    if admin.get("problem"):
        raise Refusal(
            "server-config-invalid",
            f"The admin port of {node['name']} cannot listen on {admin['address']!r}: {admin['problem']}.",
            "Set timelock_server_admin_address to an address of that server, without a port.",
        )


def _open_admin_ports(nodes: list[dict], port: int) -> list[str]:
    """A warning if servers keep an admin port that others can reach, and that the inventory does not ask for."""
    kept = [node for node in nodes if (node.get("admin") or {}).get("is_left_open")]
    if not kept:
        return []
    where = ", ".join(f"{node['name']} ({node['admin']['address']})" for node in kept)
    return [
        f"The admin port {port} stays open to other hosts, without TLS or a login, on {where}. Set"
        f" timelock_server_admin_address to {LOOPBACK} to close it (a rolling restart), or to its current address to"
        " silence this warning."
    ]


def _require_silent(new: list[dict]) -> None:
    """Refuse if anything listens where a server is to start as new: a new counter would take over its address."""
    for node in new:
        if node["listening"]:
            raise Refusal(
                "server-data-unknown",
                f"A process already listens at {node['member']}, but {node['name']} has no data of this cluster.",
                "Find the process with ss -tlnp, as root on that server. If it is not TimeLock, free the port. If it"
                " is, do not replace it, or timestamps would repeat: mount its data volume, or use other hosts.",
            )


def _require_package(node: dict, version: str, package: dict) -> None:
    installed = node["versions"].get(version)
    if installed is not None and package["checksum"] and installed != package["checksum"]:
        raise Refusal(
            "server-package",
            f"{node['name']} has version {version} from a package with the checksum {installed}, but"
            f" timelock_server_checksum is {package['checksum']}.",
            "Give the new package a version of its own. If it is the same package, correct timelock_server_checksum.",
        )
    if installed is None and not (package["distribution"] and _CHECKSUM.match(package["checksum"])):
        raise Refusal(
            "server-package",
            f"{node['name']} does not have version {version}, and timelock_server_distribution or"
            " timelock_server_checksum (sha256:HEX) is not set.",
            "Set both: the path or URL of that version's package, and its checksum.",
        )


def _version(node: dict) -> str | None:
    """The newest version that may have written this server's data.

    After a switch of version, and until the start is recorded, that is the version that the link names.
    """
    recorded = (node["record"] or {}).get("version")
    linked = node["version"] if node["record"] else None
    known = [version for version in (recorded, linked) if version]
    return max(known, key=server_version) if known else None


def _line(node: dict, new: list[str], step: str, version: str) -> str:
    state = node["record"]["state"] if node["record"] else "not installed"
    if node["name"] in new:
        do = f"install TimeLock {version}, start as new"
    elif step == "none":
        do = f"TimeLock {version}, restart if anything differs"
    else:
        do = f"{step} from {_version(node)} to {version}"
    do += f"; Java changes from {node['java_in_use']} to {node['java']['home']}" if changes_java(node) else ""
    return f"{node['name']}: {state}, {'up' if node['listening'] else 'down'}: {do}"
