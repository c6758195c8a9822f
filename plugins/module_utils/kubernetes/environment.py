# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables of a workload's container, as far as its template shows them and the login may read them."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import Object
from .mounts import Key
from .workload import Workload

_PARTS = re.compile(r"\$\$|\$\((?P<name>[^)]*)\)|[^$]+|\$")
_OF_A_SERVICE = re.compile(r"_(SERVICE_HOST$|PORT($|_))")
"""The names of the variables that the kubelet adds for each Service."""


class Variable(NamedTuple):
    value: str
    is_secret: bool


def environment_of(workload: Workload, container: Object | None = None) -> dict[str, Variable]:
    """A later entry replaces an earlier one. One that cannot be read leaves the variable unknown."""
    container = container or workload.container
    found: dict[str, Variable | None] = {}
    is_whole = True
    for entry in container.get("envFrom", []):
        variables = _variables(workload, _source(entry, "Ref"))
        is_whole = is_whole and bool(variables)
        found.update({entry.get("prefix", "") + key: one for key, one in variables.items()})
    for entry in container.get("env", []):
        reference = entry.get("valueFrom", {})
        if source := _source(reference, "KeyRef"):
            key = (reference.get("secretKeyRef") or reference["configMapKeyRef"])["key"]
            found[entry["name"]] = _variables(workload, source).get(key)
        else:
            found[entry["name"]] = None if reference else _expanded(entry.get("value", ""), found, is_whole)
    return {name: one for name, one in found.items() if one}


def read_renderer_variables(workload: Workload) -> dict[str, Variable]:
    """Return the variables of the init containers that render the configuration. They override the service's own."""
    containers = workload.templates.renderers.values()
    return {name: value for container in containers for name, value in environment_of(workload, container).items()}


def words_of(container: Object, values: Iterable[str]) -> str:
    """Where Java's options may stand. A start script may take them from the ``values`` of any variable."""
    return " ".join([*container.get("command", []), *container.get("args", []), *values])


def _expanded(value: str, earlier: Mapping[str, Variable | None], is_whole: bool) -> Variable | None:
    """As the kubelet reads it: ``$$`` is ``$``, ``$(NAME)`` an ``earlier`` variable, and any other name stays.

    None if that takes a variable which is not known. Unless those are all (``is_whole``), any name may be one.
    """
    parts = []
    for part in _PARTS.finditer(value):
        text, name = part[0], part["name"]
        if name is not None and (name in earlier or not is_whole or _OF_A_SERVICE.search(name)):
            parts.append(earlier.get(name))
        else:
            parts.append(Variable("$" if text == "$$" else text, is_secret=False))
    known = [one for one in parts if one]
    whole = Variable("".join(one.value for one in known), any(one.is_secret for one in known))
    return whole if len(known) == len(parts) else None


def _source(entry: Object, ending: str) -> str:
    kinds = (kind for kind in ("configMap", "secret") if kind + ending in entry)
    return next((f"{kind.lower()}/{entry[kind + ending]['name']}" for kind in kinds), "")


def _variables(workload: Workload, source: str) -> dict[str, Variable]:
    if source and source not in workload.objects:
        workload.objects[source] = {}
        with contextlib.suppress(Refusal):
            workload.objects.update(workload.kubectl.get([source]))
    read = workload.objects.get(source, {})
    keys = [Key(source, key) for key in read.get("data", {})]
    return {key.key: Variable((key.content(read) or b"").decode(errors="replace"), key.is_secret) for key in keys}
