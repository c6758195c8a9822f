# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find every service that the inventory assigns a host to.

If two places name different services, Ansible keeps one. The other service loses a node, which keeps issuing timestamps
while that service moves.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from ansible.errors import AnsibleError
from ansible.inventory.group import Group, to_safe_group_name
from ansible.inventory.host import Host
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.variable_places import Place, VariablePlaces, texts_in

NAME = "atlasdb_service_name"
FLEET = "atlasdb_services"


def named_nodes(nodes: list[dict], places: VariablePlaces, hostvars: HostVars, templar: Templar) -> list[dict]:
    """``nodes``, each with ``named``: every service that it is assigned to, with the first place that does so.

    The nodes are those of the whole fleet, as the filter fleet_nodes gives them.
    """
    groups = {spelt: name for name in {node["service"] for node in nodes} for spelt in (name, _as_a_group(name))}
    found = []
    for node in nodes:
        host = places.inventory.get_host(node["name"])
        names = _names(places.of(host), host, hostvars, templar) + _by_groups(host, groups)
        found.append({**node, "named": {name: where for name, where in reversed(names) if name}})
    return found


def _as_a_group(name: str) -> str:
    return to_safe_group_name(name, force=True, silent=True)


def _names(places: list[Place], host: Host, hostvars: HostVars, templar: Templar) -> list[tuple[str, str]]:
    """The service name from each of a host's ``places``, with the place.

    A template yields no name if it renders the same whichever place takes precedence.
    """
    names = [(place.variables[NAME], place.where) for place in places if NAME in place.variables]
    if any(templar.is_template(name) for name, _where in names):
        reordered = {"group_names": _reordered(host)}
        places = [*places, Place("another order of its groups", host, host.get_groups(), 0, reordered)]
        names = _rendered(places, partial(hostvars.raw_get, host.name), templar)
    return [(name, where) for name, where in names if isinstance(name, str)]


def _rendered(places: list[Place], merged: Callable[[], dict], templar: Templar) -> list[tuple[Any, str]]:
    """The service name as it would render if each place in turn took precedence.

    A place overrides the name and the variables in it, except variables that a more specific place also sets.
    """
    made_of = _made_of(places)
    last_words = [
        {
            key: place.variables[key]
            for key in made_of.intersection(place.variables)
            if key == NAME or not any(key in other.variables and other.is_above(place) for other in places)
        }
        for place in places
    ]
    first: dict[str, Any] = {}
    if all(first.setdefault(key, value) == value for own in last_words for key, value in own.items()):
        return []
    names, variables = [], merged()
    for place, own in zip(places, last_words):
        with_own = {**variables, **own}
        if own:
            try:
                name = templar.copy_with_new_env(available_variables=with_own).template(with_own.get(NAME))
            except AnsibleError:
                continue
            names.append((name, place.where))
    return names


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


def _reordered(host: Host) -> list[str]:
    """``group_names`` with the host's lowest groups in reverse order."""
    names = sorted(group.name for group in host.get_groups() if group.name != "all")
    lowest = [group.name for group in _lowest(host.get_groups())]
    swapped = iter(sorted(lowest, reverse=True))
    return [next(swapped) if name in lowest else name for name in names]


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
