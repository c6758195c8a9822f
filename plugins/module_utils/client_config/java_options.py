# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Java options of a running service that replace what its configuration says, or lead its connections elsewhere.

Dropwizard puts the value of ``-Ddw.PATH`` in the place of what the file has at that path, or adds it
(BaseConfigurationFactory.java). Only the options' names are known here: see node/processes/java.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from ..findings import Finding
from ..node.processes.java import ELSEWHERE
from .blocks import parse_pointer
from .documents import Entry, Mapping, Scalar, resolved
from .known_keys import INSTALL, VARIABLE, Objection
from .namespaces import OVERRIDE
from .store_settings import Replaced

_DOT = re.compile(r"(?<!\\)\.")
_INDEX = re.compile(r"\[[0-9]+\]\Z")
_READ = ("keyValueService", "namespace")
"""The keys whose values are read."""
_DECIDING = ("leader", "lock", "timelock", "timelockRuntime", "timestamp", OVERRIDE, *INSTALL.refused)
"""The blocks whose mere presence matters, and those that a migration removes or writes."""


def apply_java_options(block: Mapping, pointer: str, names: Iterable[str]) -> Mapping:
    """``block`` with the Java options ``names`` applied. ``pointer`` is its position in its file."""
    for name in names:
        keys = _below(name, pointer)
        if keys and keys[0] in _READ:
            block = _put(block, keys, name)
    return block


def objections_to_options(names: Iterable[str], pointers: Iterable[str], store: str | None) -> Iterator[Objection]:
    """Objections to the options that ``apply_java_options`` leaves out.

    ``pointers`` are those of AtlasDB's blocks in the same file; ``store`` is the type of the key-value service.
    """
    for name in names:
        elsewhere = next((option for option in ELSEWHERE if name.startswith(option)), None)
        if elsewhere and (store == "relational" or not elsewhere.startswith("hikaricp")):
            yield _objection(name, "may lead the service's connections elsewhere", (ELSEWHERE[elsewhere],))
        elif not elsewhere and _adds(name, pointers):
            yield _objection(name, "adds to AtlasDB's configuration, or replaces what the file says", ())


def _adds(name: str, pointers: Iterable[str]) -> bool:
    below = next((found for found in (_below(name, pointer) for pointer in pointers) if found), None)
    if below:
        return below[0] in _DECIDING
    # Either key turns its parent into an AtlasDB block.
    return bool({"keyValueService", "timelockRuntime"} & set(_keys(name)))


def _objection(name: str, why: str, decides: tuple[str, ...]) -> Objection:
    do = f"Start the nodes without it, or, if that changes neither store nor namespace, put {name} into {VARIABLE}."
    if decides:
        do = f"Give {decides[0]} with atlasdb_kvs_overrides, as it is for the service. {do}"
    return Objection(name, Finding("config-invalid", f"The Java option {name} {why}.", do), decides)


def _keys(name: str) -> list[str]:
    """The keys that an option names, from the outside in, its prefix first. An entry of a list counts as the list."""
    return [_INDEX.sub("", part.strip().replace("\\.", ".")) for part in _DOT.split(name)]


def _below(name: str, pointer: str) -> list[str]:
    """The path of keys that an option names inside the block at ``pointer``; empty if it points elsewhere.

    A prefix other than ``dw`` may have several parts, or none.
    """
    keys, path = _keys(name), list(parse_pointer(pointer))
    starts = [1] if keys[0] == "dw" else range(len(keys))
    return next((keys[at + len(path) :] for at in starts if keys[at : at + len(path)] == path), [])


def _put(block: Mapping, keys: list[str], option: str) -> Mapping:
    """``block`` with the value of ``option`` under ``keys``."""
    entry = block.entry(keys[0])
    there = resolved(entry.value) if entry else Mapping(block.start, block.end, None, None, False)
    inner = _put(there, keys[1:], option) if len(keys) > 1 and isinstance(there, Mapping) else None
    key = entry.key if entry else Scalar(block.start, block.end, None, None, keys[0], False)
    others = [one for one in block.entries if one is not entry]
    return replace(block, entries=[*others, Entry(key, inner or Replaced.by(option, block))])
