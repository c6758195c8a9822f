# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find every service that the inventory assigns a host to.

A more specific place overrides a default, as anywhere in Ansible. But between two unrelated groups Ansible chooses by
depth and alphabet. The other service may then lose a node, which keeps issuing timestamps while that service moves.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from ansible.errors import AnsibleError
from ansible.inventory.group import Group, to_safe_group_name
from ansible.template import Templar

from ...module_utils.planning.grouping import grouped
from ...module_utils.planning.nodes import FleetNode
from .task_variables import TaskVariables, Variables
from .variable_places import Place, VariablePlaces, texts_in

if TYPE_CHECKING:
    from ansible.inventory.host import Host

NAME = "atlasdb_service_name"
FLEET = "atlasdb_services"


def named_nodes(
    nodes: list[FleetNode], places: VariablePlaces, seen: TaskVariables, templar: Templar
) -> list[FleetNode]:
    """``nodes``, each with ``named``: every service that it is assigned to, with the first place that does so.

    ``in_group_of`` has those of them that one of its groups is called after. ``hides_group`` says whether a group has
    the host's name. ``group`` is the group that is called after its service and has just that service's nodes, or None.
    The nodes are those of the whole fleet, as the filter fleet_nodes gives them.
    """
    groups = {spelt: name for name in {node["service"] for node in nodes} for spelt in (name, _as_a_group(name))}
    members = grouped((node["service"], node["name"]) for node in nodes)
    own_groups = {service: _own_group(service, hosts, places) for service, hosts in members.items()}
    found: list[FleetNode] = []
    for node in nodes:
        host = places.inventory.get_host(node["name"])
        names = _names(places.of(host), host, seen, templar) + _by_groups(host, groups)
        named = {name: where for name, where in reversed(names) if name}
        own = {group.name for group in host.get_groups()}
        in_group_of = [one for one in named if {one, _as_a_group(one)} & own]
        hides_group = host.name in places.inventory.groups
        told: FleetNode = {"named": named, "in_group_of": in_group_of, "hides_group": hides_group}
        found.append({**node, **told, "group": own_groups[node["service"]]})
    return found


def _own_group(service: str, hosts: list[str], places: VariablePlaces) -> str | None:
    """As a pattern, a name with other characters may mean more, and a host's name selects that host."""
    inventory = places.inventory
    for name in (service, _as_a_group(service)):
        is_plain = re.fullmatch(r"\w[\w-]*", name or "") and name in inventory.groups and name not in inventory.hosts
        if is_plain and {host.name for host in inventory.groups[name].get_hosts()} == set(hosts):
            return name
    return None


def _as_a_group(name: str) -> str:
    return str(to_safe_group_name(name, force=True, silent=True))


def _names(places: list[Place], host: Host, seen: TaskVariables, templar: Templar) -> list[tuple[str, str]]:
    """The service name as it would render if each place that is not overridden took precedence, with the place."""
    givers = {key: [place for place in places if key in place.variables] for key in _made_of(places)}
    givers = {key: by for key, by in givers.items() if any(one.variables[key] != by[0].variables[key] for one in by)}
    if not givers:
        return []
    names, variables = [], seen.raw_get(host.name)
    for place in places:
        own = {key: place.variables[key] for key, by in givers.items() if _stands(place, key, by, variables)}
        with_own = {**variables, **own}
        if own:
            try:
                name = templar.copy_with_new_env(available_variables=with_own).template(with_own.get(NAME))
            except AnsibleError:
                continue
            names.append((name, place.where))
    return [(name, where) for name, where in names if isinstance(name, str)]


def _stands(place: Place, key: str, givers: list[Place], variables: Variables) -> bool:
    """Whether ``place`` is among the ``givers`` of ``key``, and no related place overrides it.

    If none of them gives the value that counts, a role or a task has overridden them all.
    """
    winners = [one for one in givers if one.variables[key] == variables.get(key)]
    if not winners or key not in place.variables:
        return False
    overridden = any(one.is_above(place) for one in givers) or any(place.is_above(one) for one in winners)
    return place.variables[key] == variables.get(key) or not overridden


def _made_of(places: list[Place]) -> set[str]:
    """The variables that the name's templates mention, directly or indirectly."""
    found: set[str] = set()
    more = {NAME}
    while more:
        found |= more
        given = [place.variables[key] for place in places for key in more.intersection(place.variables)]
        texts = list(texts_in(given))
        more = {key for place in places for key in place.variables if any(key in text for text in texts)} - found
    return found


def _by_groups(host: Host, groups: dict[str, str]) -> list[tuple[str, str]]:
    """The services whose groups contain the host, if there are several. ``groups`` maps group names to services."""
    of_services = [
        group
        for group in host.get_groups()
        if group.name in groups and FLEET in {above.name for above in group.get_ancestors()}
    ]
    found = {groups[group.name]: f"group {group.name}" for group in _lowest(of_services)}
    return list(found.items()) if len(found) > 1 else []


def _lowest(groups: list[Group]) -> list[Group]:
    above = {ancestor for group in groups for ancestor in group.get_ancestors()}
    return [group for group in groups if group not in above]
