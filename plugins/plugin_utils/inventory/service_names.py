# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds every service that the inventory assigns a host to, including assignments that Ansible's precedence hides.

A more specific origin overrides a default, as usual in Ansible. But between two unrelated groups Ansible chooses by
depth and alphabet. The other service may then lose a node, which keeps issuing timestamps while that service moves.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from ansible.errors import AnsibleError
from ansible.inventory.group import to_safe_group_name
from ansible.template import Templar

from ...module_utils.planning.grouping import group_by_key
from ...module_utils.planning.nodes import FleetNode
from .task_variables import TaskVariables, Variables
from .variable_origins import VariableOrigin, VariableOriginReader, iterate_nested_strings

if TYPE_CHECKING:
    from ansible.inventory.host import Host

SERVICE_NAME_VARIABLE = "atlasdb_service_name"
FLEET_GROUP = "atlasdb_services"


def annotate_nodes_with_services(
    nodes: list[FleetNode], origins: VariableOriginReader, task_variables: TaskVariables, templar: Templar
) -> list[FleetNode]:
    """Return copies of ``nodes`` that also list every service to which the inventory assigns each node.

    ``named`` maps each such service to the first origin that assigns it. ``in_group_of`` has those of them that one of
    the node's groups is called after. ``hides_group`` says whether a group has the host's name. ``group`` is the group
    that is called after its service and has just that service's nodes, or None.

    The nodes are those of the whole fleet, as the filter fleet_nodes gives them.
    """
    groups = {
        spelt: name for name in {node["service"] for node in nodes} for spelt in (name, _make_safe_group_name(name))
    }
    members = group_by_key((node["service"], node["name"]) for node in nodes)
    own_groups = {service: _find_service_group(service, hosts, origins) for service, hosts in members.items()}
    found: list[FleetNode] = []
    for node in nodes:
        host = origins.inventory.get_host(node["name"])
        names = _list_conflicting_service_names(
            origins.list_origins(host), host, task_variables, templar
        ) + _find_conflicting_service_groups(host, groups)
        named = {name: where for name, where in reversed(names) if name}
        host_groups = {group.name for group in host.get_groups()}
        in_group_of = [service for service in named if {service, _make_safe_group_name(service)} & host_groups]
        hides_group = host.name in origins.inventory.groups
        assignments: FleetNode = {"named": named, "in_group_of": in_group_of, "hides_group": hides_group}
        found.append({**node, **assignments, "group": own_groups[node["service"]]})
    return found


def _find_service_group(service: str, hosts: list[str], origins: VariableOriginReader) -> str | None:
    """Return the inventory group that is named after ``service`` and has exactly its ``hosts``, or None.

    The name must be safe as a pattern: one with other characters may mean more, and a host's name selects that host.
    """
    inventory = origins.inventory
    for name in (service, _make_safe_group_name(service)):
        is_plain = re.fullmatch(r"\w[\w-]*", name or "") and name in inventory.groups and name not in inventory.hosts
        if is_plain and {host.name for host in inventory.groups[name].get_hosts()} == set(hosts):
            return name
    return None


def _make_safe_group_name(name: str) -> str:
    return str(to_safe_group_name(name, force=True, silent=True))


def _list_conflicting_service_names(
    origins: list[VariableOrigin], host: Host, task_variables: TaskVariables, templar: Templar
) -> list[tuple[str, str]]:
    """Return the service names that conflicting variable definitions give ``host``, each with where it is set.

    The name is rendered as if each origin that is not overridden took precedence. The list is empty without a conflict.
    """
    setters = {
        key: [origin for origin in origins if key in origin.variables]
        for key in _find_service_name_dependencies(origins)
    }
    setters = {
        key: rivals
        for key, rivals in setters.items()
        if any(rival.variables[key] != rivals[0].variables[key] for rival in rivals)
    }
    if not setters:
        return []
    names, variables = [], task_variables.raw_get(host.name)
    for origin in origins:
        own = {
            key: origin.variables[key]
            for key, rivals in setters.items()
            if _sets_value_not_overridden(origin, key, rivals, variables)
        }
        with_own = {**variables, **own}
        if own:
            try:
                name = templar.copy_with_new_env(available_variables=with_own).template(
                    with_own.get(SERVICE_NAME_VARIABLE)
                )
            except AnsibleError:
                continue
            names.append((name, origin.where))
    return [(name, where) for name, where in names if isinstance(name, str)]


def _sets_value_not_overridden(
    origin: VariableOrigin, key: str, setters: list[VariableOrigin], variables: Variables
) -> bool:
    """Return whether a source of Ansible variables sets ``key``, and no related group or host overrides its value.

    If none of the ``setters`` gives the value that counts, a role or a task has overridden them all.
    """
    winners = [other for other in setters if other.variables[key] == variables.get(key)]
    if not winners or key not in origin.variables:
        return False
    overridden = any(other.overrides(origin) for other in setters) or any(origin.overrides(other) for other in winners)
    return origin.variables[key] == variables.get(key) or not overridden


def _find_service_name_dependencies(origins: list[VariableOrigin]) -> set[str]:
    """Return atlasdb_service_name and the variables that its templates mention, directly or indirectly."""
    found: set[str] = set()
    more = {SERVICE_NAME_VARIABLE}
    while more:
        found |= more
        given = [origin.variables[key] for origin in origins for key in more.intersection(origin.variables)]
        texts = list(iterate_nested_strings(given))
        more = {key for origin in origins for key in origin.variables if any(key in text for text in texts)} - found
    return found


def _find_conflicting_service_groups(host: Host, groups: dict[str, str]) -> list[tuple[str, str]]:
    """Return the services whose inventory groups contain ``host``, each with its group, if there are several.

    ``groups`` maps group names to services.
    """
    service_groups = [
        group
        for group in host.get_groups()
        if group.name in groups and FLEET_GROUP in {ancestor.name for ancestor in group.get_ancestors()}
    ]
    ancestors = {ancestor for group in service_groups for ancestor in group.get_ancestors()}
    found = {groups[group.name]: f"group {group.name}" for group in service_groups if group not in ancestors}
    return list(found.items()) if len(found) > 1 else []
