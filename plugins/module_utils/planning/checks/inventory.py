# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks for mistakes in the inventory itself."""

from __future__ import annotations

import posixpath
import re
from collections import defaultdict
from collections.abc import Collection

from ...addresses import unusable_host_names
from ...client_config.reading import LEADER
from ...findings import build_note
from ...playbook_command import Limit, format_words
from ...proofs import REASONS, require_reason
from ...refusal import Refusal
from ...timelock.servers import in_order
from ..grouping import describe_difference, group_by_key
from ..nodes import TIMELOCK, FleetNode, Node, config_of
from ..procedure import Procedure
from ..store_snapshot import StoreSnapshots
from .version_checks import check_server_version

Members = dict[str, list[FleetNode]]

FENCE_OPTION = "atlasdb_kvs_new_login"
_START_COMMAND, _STOP_COMMAND = "start command", "stop command"


def services_of(nodes: list[FleetNode]) -> Members:
    """The nodes by service, services and nodes in the inventory's order."""
    return group_by_key((node["service"], node) for node in nodes if node["service"])


def whole_fleet(nodes: list[FleetNode], servers: list, server_version: str | None = None) -> list:
    """Refusals that belong to no single service; ``server_version`` is TimeLock's, where it is declared."""
    refusals = []
    if server_version:
        refusals += check_server_version(server_version)
    if not nodes:
        refusals.append(
            Refusal(
                "inventory-empty",
                "The group atlasdb_services has no host.",
                "Put the services' nodes into the group atlasdb_services, and check that -i names that inventory.",
            )
        )
    if not servers:
        refusals.append(
            Refusal(
                "inventory-empty",
                "No TimeLock server is named.",
                "Put the TimeLock servers into the group timelock_servers, or list them in timelock_server_urls.",
            )
        )
    unnamed = [node["name"] for node in nodes if not node["service"]]
    if unnamed:
        refusals.append(Refusal("inventory-service-unnamed", f"atlasdb_service_name is unset on {', '.join(unnamed)}."))
    return refusals + _unusable_names(nodes)


def _unusable_names(nodes: list[FleetNode]) -> list:
    """Refusals for host names that a play cannot use, and for service names that records and messages cannot hold."""
    hosts = unusable_host_names([node["name"] for node in nodes])
    services = sorted({node["service"] for node in nodes if not node["service"].isprintable()})
    return [
        Refusal("inventory-name-unusable", f"{what}: {', '.join(map(repr, names))}.")
        for what, names in (("Unusable host names", hosts), ("Unprintable service names", services))
        if names
    ]


def disputed_nodes(nodes: list[FleetNode], stores: StoreSnapshots, procedure: Procedure) -> dict:
    """A refusal or a note for each service with a node that the inventory also assigns to another service.

    A node's ``named`` maps each service that it is assigned to, to the place of that assignment. Only a service that
    may have lost the node is refused, and with it the one that got the node, unless that one has been moved already.
    """
    services, disputes = services_of(nodes), defaultdict(list)
    for node in nodes:
        named = {node["service"]: "the setting with the highest precedence", **node.get("named", {})}
        if node["service"] and len(named) > 1:
            disputes[node["service"], tuple(sorted(named.items()))].append(node)
    notes, refusals = {}, {}
    for (winner, named), hosts in disputes.items():
        places = ", and ".join(f"{service} according to {place}" for service, place in named)
        found = f"atlasdb_service_name of {', '.join(node['name'] for node in hosts)} is {places}"
        losers = [
            service
            for service, _place in named
            if service != winner and _may_lack(service, hosts, services, _on_record(stores, service), procedure)
        ]
        if losers and not _on_record(stores, winner):
            losers.append(winner)
        notes.setdefault(winner, build_note(f"{found}. Ansible uses {winner}. Remove the setting that is wrong"))
        for service in losers:
            refusals.setdefault(service, Refusal("inventory-vars-disagree", f"{found}.", _ONE_NAME))
    return {**notes, **refusals}


def _on_record(stores: StoreSnapshots, service: str) -> list:
    """The nodes with which a run has moved ``service``, or has begun to."""
    return ((stores.get(service) or {}).get("record") or {}).get("nodes") or []


def _may_lack(service: str, hosts: list[FleetNode], services: Members, on_record: list, procedure: Procedure) -> bool:
    """Whether ``service`` may have nodes among ``hosts``, which Ansible gives to another service.

    Several nodes with embedded timestamps have a leader block, which tells how many they are.
    """
    if service not in services:
        return any(service in node.get("in_group_of", ()) for node in hosts)
    if on_record:
        return any(node["name"] in on_record for node in hosts)
    configs = [config["shared"] for config in map(config_of, services[service]) if config]
    counts = [config["leader_count"] for config in configs if config["mode"] == LEADER]
    leaves_timelock = procedure.leaves_namespace and any(config["mode"] == TIMELOCK for config in configs)
    return leaves_timelock or not all(0 < count <= len(services[service]) for count in counts)


_ONE_NAME = (
    "Set one service name for each host. If a machine runs two services, list it as two hosts, with different names "
    "and the same ansible_host."
)


def split_services(name: str, nodes: list[FleetNode], playing: Collection[str]) -> list:
    """A refusal if the service ``name`` has only some of its ``nodes`` in the play."""
    missing = [node["name"] for node in nodes if node["name"] not in playing]
    if len(missing) in (0, len(nodes)):
        return []
    found, do = f"This run leaves out {', '.join(missing)} of the service {name}.", None
    if hiding := [node["name"] for node in nodes if node.get("hides_group") and node["name"] in playing]:
        found += f" {hiding[0]} is the name of a host and of a group, and --limit selects the host."
        every_node = Limit.of_hosts(node["name"] for node in nodes)
        do = f"Rename one of them, or name every node: {format_words([every_node])}"
    return [Refusal("inventory-service-split", found, do)]


def shared_nodes(services: Members) -> dict:
    """A refusal for each service whose node shares a file, unit or command with another node on its host.

    Stopping one would stop the other. A machine with two names is detected because both lead to the same file.
    """
    users = defaultdict(set)
    files = defaultdict(list)
    for name, nodes in services.items():
        for node in nodes:
            for what, value in _means(node).items():
                users[(*_machine(node), what, value)].add((name, node["name"]))
            if same := ((node["look"] or {}).get("probe") or {}).get("same_file"):
                files[same].append((name, node))
    refusals = {}
    for found in files.values():
        if len(found) > 1 and not _are_siblings(found):
            names = ", ".join(sorted(node["name"] for _service, node in found))
            words = (
                f"The nodes {names} are on the same machine, and share the configuration file "
                f"{found[0][1]['config_path']}."
            )
            refusals.update(dict.fromkeys((name for name, _node in found), Refusal("inventory-node-shared", words)))
    for (host, _port, what, value), found in users.items():
        if len(found) > 1:
            names = ", ".join(sorted(node for _service, node in found))
            # A command's arguments may hold a secret.
            shown = value.strip().partition(" ")[0] if what in (_START_COMMAND, _STOP_COMMAND) else value
            for service in {service for service, _node in found}:
                refusals[service] = Refusal(
                    "inventory-node-shared", f"The nodes {names} have the same {what} ({shown}) on the host {host}."
                )
    return refusals


def _are_siblings(found: list) -> bool:
    """Return whether the nodes with one file, each ``found`` with its service, are different workloads of one."""
    workloads = {Node.of(node).workload.get("uid") for _service, node in found} - {None}
    return len(workloads) == len(found) and len({service for service, _node in found}) == 1


def _means(node: FleetNode) -> dict:
    """The files, unit and command that a run uses to hold and stop the node.

    The manager ``command`` uses no unit. The stop command ``true`` does nothing, and leaves the stop to a signal.
    """
    by_command = node["variables"].get("atlasdb_service_manager") == "command"
    unit = re.sub(r"\.service\Z", "", node["unit"]) + node.get("whose_manager", "")
    means = {
        _START_COMMAND: node.get("start_command"),
        _STOP_COMMAND: "" if posixpath.basename(node["stop_command"].strip()) == "true" else node["stop_command"],
        "service manager unit": "" if by_command else unit,
        "pid file": node["pid_file"],
    }
    path = node["config_path"] and posixpath.normpath(node["config_path"])
    return {"configuration file": path, **{what: value for what, value in means.items() if value}}


def _machine(node: FleetNode) -> tuple:
    """A machine is identified by address and SSH port, since several machines may share an address."""
    if node.get("workload"):
        return node["workload"], ""
    return ("127.0.0.1", "") if node.get("is_local") else (node["host"], node["port"])


def shared_runtimes(services: Members, stores: StoreSnapshots) -> dict:
    """A refusal for each service whose move would change a runtime file shared with a service that stays.

    The other service's node would read its timestamp source from that file at its next start.
    """
    readers = defaultdict(list)
    for name, nodes in services.items():
        for node in nodes:
            if node["runtime_path"]:
                readers[(*_machine(node), node["runtime_path"])].append((name, node))
    refusals = {}
    for (host, _port, path), found in readers.items():
        for name, node in found:
            changed = ((node["look"] or {}).get("planned") or {}).get("files") or []
            begun = bool(((stores.get(name) or {}).get("record") or {}).get("unfinished"))
            others = [
                other["name"] for service, other in found if service != name and _would_follow(other, node, begun)
            ]
            if "runtime" in changed and others:
                words = f"{', '.join(others)} on {host} shares the runtime file {path} with {node['name']}"
                refusals[name] = Refusal(
                    "inventory-node-shared", f"{words}. The run would change it for both.", _OWN_RUNTIME
                )
    return refusals


def _would_follow(other: FleetNode, node: FleetNode, begun: bool) -> bool:
    """Whether ``other`` reads the same runtime block as ``node``, and both or neither are on TimeLock.

    An uninspected node is assumed to, unless the inventory gives it its own block, or the move of ``node`` has
    ``begun`` and so was checked already.
    """
    configs = config_of(other), config_of(node)
    if not all(configs):
        named = {one["variables"].get("atlasdb_runtime_config_root") for one in (other, node)}
        return not begun and (len(named) == 1 or "" in named)
    blocks = {config.get("runtime_root") for config in configs}
    return len(blocks) == 1 and len({config["shared"]["mode"] == "timelock" for config in configs}) == 1


_OWN_RUNTIME = "Give each service its own runtime file, or its own block (atlasdb_runtime_config_root)."


def disagreeing_variables(nodes: list[FleetNode]) -> list:
    """Refusals for the variables of a service in which its nodes differ."""
    return [
        Refusal("inventory-vars-disagree", found)
        for variable in sorted(nodes[0]["variables"])
        if (found := describe_difference(variable, {node["name"]: node["variables"][variable] for node in nodes}))
    ]


def refuse_unread_safeguards(nodes: list[FleetNode], can_fence: bool) -> list[Refusal]:
    """Return a refusal for each fence, hook or clean-up that is set for ``nodes`` in a way that no run reads."""
    advice = {
        unread["found"]: unread["do"]
        for node in nodes
        for option, unread in node.get("unread_safeguards", {}).items()
        if can_fence or option != FENCE_OPTION
    }
    return [Refusal("inventory-vars-invalid", found, do) for found, do in advice.items()]


def reasons_of(node: FleetNode) -> tuple:
    """The reason (or None) in each option for the service of ``node``, and refusals for values that are no reason."""
    reasons, refusals = {}, []
    for name in REASONS:
        reasons[name] = node.get(name) or None
        try:
            require_reason(f"timelock_{name}", node.get(name))
        except Refusal as refusal:
            reasons[name] = None
            refusals.append(refusal)
    return reasons, refusals


def disagreeing_servers(name: str, nodes: list[FleetNode], servers: list) -> list:
    """Refusals if the nodes of service ``name`` would get TimeLock servers that differ among them or from ``servers``.

    This run fast-forwards ``servers`` to the number that no node may go below.
    """
    given = {node["name"]: (node["look"] or {}).get("servers") for node in nodes}
    lists = {node: in_order(urls) for node, urls in given.items() if urls is not None}
    asked = in_order(servers)
    if all(urls == asked for urls in lists.values()):
        return []
    words = {node: ", ".join(urls) or "none" for node, urls in lists.items()}
    if len(set(words.values())) > 1:
        found = "; ".join(f"{node}: {urls}" for node, urls in words.items())
        return [Refusal("inventory-vars-disagree", f"The nodes differ in timelock_server_urls ({found}).")]
    found = (
        f"The service {name} has the TimeLock servers {next(iter(words.values()))}, but this run uses "
        f"{', '.join(asked) or 'none'}."
    )
    return [Refusal("inventory-vars-disagree", found, _ONE_TIMELOCK)]


_ONE_TIMELOCK = "A run handles one TimeLock cluster. Use --limit to select services with the same timelock_server_urls."


def shared_bounds(identified: dict) -> dict:
    """Refusals for services that share a namespace or a bound.

    ``identified`` maps each service to (namespace, key-value service and table).
    """
    users = group_by_key(
        ((what, value), name)
        for name in sorted(identified)
        for what, value in zip(("namespace", "bound"), identified[name])
        if value
    )
    # A service gets one refusal. It names the last of the others in the alphabet, and a bound rather than a namespace.
    clashes = defaultdict(list)
    for (what, value), names in users.items():
        for name in names:
            others = [other for other in names[-2:] if other != name]
            if others:
                clashes[name].append((others[-1], what == "bound", what, value))
    refusals = {}
    for name, of_service in clashes.items():
        other, _is_bound, what, value = max(of_service)
        found = f"The services {' and '.join(sorted([name, other]))} have the same {what}: {value}."
        refusals[name] = Refusal("inventory-namespace-shared", found)
    return refusals
