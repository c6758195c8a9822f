# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Computes a container's environment variables from its pod template, as far as the login may read their sources."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import ApiObject
from .mounts import MountedKey
from .workload import Workload

_EXPANSION_TOKEN_PATTERN = re.compile(r"\$\$|\$\((?P<name>[^)]*)\)|[^$]+|\$")
_SERVICE_VARIABLE_PATTERN = re.compile(r"_(SERVICE_HOST$|PORT($|_))")
"""Matches the names of the environment variables that the kubelet adds for each Service."""


class ContainerVariable(NamedTuple):
    value: str
    is_secret: bool


def read_container_environment(workload: Workload, container: ApiObject | None = None) -> dict[str, ContainerVariable]:
    """Return the environment variables of a container, by default the service's, from ``envFrom`` and ``env``.

    A later entry replaces an earlier one. One that cannot be read leaves the variable unknown.
    """
    container = container or workload.container
    environment: dict[str, ContainerVariable | None] = {}
    is_complete = True
    for entry in container.get("envFrom", []):
        variables = _read_object_as_variables(workload, _get_referenced_object_name(entry, "Ref"))
        is_complete = is_complete and bool(variables)
        environment.update({entry.get("prefix", "") + key: variable for key, variable in variables.items()})
    for entry in container.get("env", []):
        reference = entry.get("valueFrom", {})
        if source := _get_referenced_object_name(reference, "KeyRef"):
            key = (reference.get("secretKeyRef") or reference["configMapKeyRef"])["key"]
            environment[entry["name"]] = _read_object_as_variables(workload, source).get(key)
        else:
            environment[entry["name"]] = (
                None if reference else _expand_variable_references(entry.get("value", ""), environment, is_complete)
            )
    return {name: variable for name, variable in environment.items() if variable}


def read_config_renderer_variables(workload: Workload) -> dict[str, ContainerVariable]:
    """Return the variables of the init containers that render the configuration. They override the service's own."""
    containers = workload.templates.renderers.values()
    return {
        name: value
        for container in containers
        for name, value in read_container_environment(workload, container).items()
    }


def list_unread_sources(workload: Workload, files: bytes) -> list[str]:
    """Return the ConfigMaps and Secrets that could not be read, and that may give a variable to the ``files``."""
    sources = set()
    for container in (workload.container, *workload.templates.renderers.values()):
        entries = container.get("env", [])
        values = " ".join(entry.get("value", "") for entry in entries)
        used = [one for one in entries if f"${{{one['name']}".encode() in files or f"$({one['name']})" in values]
        sources |= {_get_referenced_object_name(entry.get("valueFrom", {}), "KeyRef") for entry in used}
        sources |= {_get_referenced_object_name(entry, "Ref") for entry in container.get("envFrom", [])}
    return sorted(source for source in sources if workload.objects.get(source) == {})


def join_command_and_variables(container: ApiObject, values: Iterable[str]) -> str:
    """Return a container's command, arguments and variable ``values`` as one text, to search for Java options.

    A start script may take those from any variable.
    """
    return " ".join([*container.get("command", []), *container.get("args", []), *values])


def _expand_variable_references(
    value: str, earlier: Mapping[str, ContainerVariable | None], is_complete: bool
) -> ContainerVariable | None:
    """Expand the references in a variable's ``value`` as the kubelet does; None if one is to an unknown value.

    ``$$`` is ``$``, ``$(NAME)`` is an ``earlier`` variable, and any other name stays. Unless ``earlier`` has all
    variables (``is_complete``), any name may be an unknown one.
    """
    parts = []
    for part in _EXPANSION_TOKEN_PATTERN.finditer(value):
        text, name = part[0], part["name"]
        if name is not None and (name in earlier or not is_complete or _SERVICE_VARIABLE_PATTERN.search(name)):
            parts.append(earlier.get(name))
        else:
            parts.append(ContainerVariable("$" if text == "$$" else text, is_secret=False))
    known = [piece for piece in parts if piece]
    expanded = ContainerVariable("".join(piece.value for piece in known), any(piece.is_secret for piece in known))
    return expanded if len(known) == len(parts) else None


def _get_referenced_object_name(entry: ApiObject, suffix: str) -> str:
    kinds = (kind for kind in ("configMap", "secret") if kind + suffix in entry)
    return next((f"{kind.lower()}/{entry[kind + suffix]['name']}" for kind in kinds), "")


def _read_object_as_variables(workload: Workload, source: str) -> dict[str, ContainerVariable]:
    if source and source not in workload.objects:
        workload.objects[source] = {}
        with contextlib.suppress(Refusal):
            workload.objects.update(workload.kubectl.get([source]))
    manifest = workload.objects.get(source, {})
    keys = [MountedKey(source, key) for key in manifest.get("data", {})]
    return {
        key.key: ContainerVariable((key.get_content(manifest) or b"").decode(errors="replace"), key.is_secret)
        for key in keys
    }
