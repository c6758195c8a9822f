# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables of a workload's container, as far as its template shows them and the login may read them."""

from __future__ import annotations

import contextlib
from typing import NamedTuple

from ..refusal import Refusal
from .kubectl import Object
from .mounts import Key
from .workload import Workload


class Variable(NamedTuple):
    value: str
    is_secret: bool


def environment_of(workload: Workload) -> dict[str, Variable]:
    """A later entry replaces an earlier one. One that cannot be read leaves the variable unknown."""
    container = workload.container
    found: dict[str, Variable] = {}
    for entry in container.get("envFrom", []):
        source = _source(entry, "Ref")
        found.update({entry.get("prefix", "") + key: one for key, one in _variables(workload, source).items()})
    for entry in container.get("env", []):
        found.pop(entry["name"], None)
        reference = entry.get("valueFrom", {})
        if source := _source(reference, "KeyRef"):
            key = (reference.get("secretKeyRef") or reference["configMapKeyRef"])["key"]
            if variable := _variables(workload, source).get(key):
                found[entry["name"]] = variable
        elif not reference and "$(" not in entry.get("value", ""):
            found[entry["name"]] = Variable(entry.get("value", ""), is_secret=False)
    return found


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
