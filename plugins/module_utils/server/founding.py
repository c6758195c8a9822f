# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether servers may start as new, from what is on each one's disk and never from missing files alone.

TimeLock itself only checks that its data directory exists, even if empty. A server that starts as new in an existing
cluster has forgotten its promises, so timestamps can be issued twice.
"""

from __future__ import annotations

import uuid

from ..refusal import Refusal
from .look import ABSENT, EMPTY, PRESENT
from .record import FOUNDING
from .versions import SQLITE_COUNTS, server_version


def founding(nodes: list[dict], members: list[str]) -> dict:
    """Which servers start as new: ``cluster`` (its id), ``unfinished`` (not all have started), ``new`` (names).

    Each of ``nodes`` has ``name``, ``member`` (HOST:PORT), ``record`` (or None), ``paxos``, ``sqlite`` and
    ``changed_files`` (without a record, all of the server's startup files that exist). Raises Refusal
    ``server-data-lost``, ``server-data-unknown``, ``server-data-precreated``, ``server-members-changed`` and
    ``server-clusters-differ``.
    """
    records = [node["record"] for node in nodes if node["record"]]
    _require_one_cluster([node for node in nodes if node["record"]])
    for record in records:
        _require_members(record, members)
    unfinished = all(record["state"] == FOUNDING for record in records)
    begun = any(node["paxos"] != ABSENT for node in nodes if node["record"])
    for node in nodes:
        if node["record"] is None:
            _require_untouched(node)
            if begun or not unfinished:
                others = ", ".join(other["name"] for other in nodes if other["record"])
                raise _lost(node, f"has no data and no record of this cluster, but is a member according to {others}")
            _require_never_configured(node)
        elif node["record"]["state"] == FOUNDING and unfinished:
            _require_founding(node)
        else:
            _require_kept(node)
    return {
        "cluster": records[0]["cluster"] if records else str(uuid.uuid4()),
        "unfinished": unfinished,
        "new": [node["name"] for node in nodes if unfinished and node["paxos"] == ABSENT],
    }


def _require_one_cluster(nodes: list[dict]) -> None:
    for node in nodes[1:]:
        if node["record"]["cluster"] != nodes[0]["record"]["cluster"]:
            raise Refusal(
                "server-clusters-differ",
                f"{nodes[0]['name']} and {node['name']} were bootstrapped as servers of different clusters,"
                f" {nodes[0]['record']['cluster']} and {node['record']['cluster']}.",
            )


def _require_members(record: dict, members: list[str]) -> None:
    added, removed = sorted(set(members) - set(record["members"])), sorted(set(record["members"]) - set(members))
    if added or removed:
        words = [f"{', '.join(added)} would be added"] if added else []
        words += [f"{', '.join(removed)} would be removed"] if removed else []
        raise Refusal(
            "server-members-changed",
            f"The cluster was bootstrapped with {', '.join(record['members'])}; {' and '.join(words)}.",
        )


def _require_untouched(node: dict) -> None:
    """Refuse a server without a record if it has data or an empty data directory."""
    for directory in ("paxos", "sqlite"):
        if node[directory] == PRESENT:
            found = f"{node['name']} has data in {node[f'{directory}_directory']}, and no record of the cluster"
            raise Refusal("server-data-unknown", f"{found} (cluster.json).")
    if node["paxos"] == EMPTY:
        raise Refusal(
            "server-data-precreated", f"{node['name']} already has an empty data directory, {node['paxos_directory']}."
        )


def _require_never_configured(node: dict) -> None:
    """Refuse a server that has startup files but no record.

    These files are written after the record, so the record is lost. For example, the unit remains when the volume with
    everything else is not mounted. If that happens on all servers at once, no other server would reveal it.
    """
    if node["changed_files"]:
        found = f"{node['name']} has {', '.join(node['changed_files'])}, and neither data nor a record of its cluster."
        raise Refusal("server-data-lost", found, _MOUNT_IT)


_MOUNT_IT = (
    "Check whether the server's data volume is mounted, and mount it if not. A new cluster would issue every timestamp"
    " again. Remove those files only if no remaining client has ever used these servers."
)


def _require_founding(node: dict) -> None:
    """Check the directories of a server that is to start as new, or already has."""
    if node["paxos"] == EMPTY:
        raise Refusal(
            "server-data-precreated", f"{node['name']} already has an empty data directory, {node['paxos_directory']}."
        )
    if node["paxos"] == ABSENT and node["sqlite"] == PRESENT:
        raise _lost(node, f"has data in {node['sqlite_directory']} and none in {node['paxos_directory']}")


def _require_kept(node: dict) -> None:
    """A server that has started has both of its directories."""
    version = node["record"].get("version")
    needs_sqlite = version is None or server_version(version) >= SQLITE_COUNTS
    for directory, needed in (("paxos", True), ("sqlite", needs_sqlite)):
        if needed and node[directory] != PRESENT:
            raise _lost(node, f"has started before, but {node[f'{directory}_directory']} is {node[directory]}")


def _lost(node: dict, found: str) -> Refusal:
    return Refusal("server-data-lost", f"{node['name']} {found}.")
