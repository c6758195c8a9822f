# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Handles the Java options of a running service that override its configuration or redirect its connections.

Dropwizard puts the value of ``-Ddw.PATH`` in the place of what the file has at that path, or adds it
(BaseConfigurationFactory.java). Only the options' names are known here: see node/processes/java.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from ..findings import Finding
from ..node.processes.java import REDIRECTING_OPTIONS
from .blocks import parse_pointer
from .documents import Entry, Mapping, Scalar, resolved
from .known_keys import HARMLESS_KEYS_VARIABLE, INSTALL_KEYS, ConfigKeyFinding
from .namespaces import OVERRIDE
from .store_settings import Replaced

EMBEDDED_BLOCKS = ("leader", "timestamp", "lock")
"""The blocks for embedded timestamps, which a migration removes."""
MOVE_OPTION_ADVICE = (
    "Move the setting from the option into the node's configuration file, and restart the node without the option."
)

_UNESCAPED_DOT = re.compile(r"(?<!\\)\.")
_LIST_INDEX = re.compile(r"\[[0-9]+\]\Z")
_APPLIED_KEYS = ("keyValueService", "namespace")
"""The top-level AtlasDB keys whose values the collection reads, so that Java options are applied to them."""
_PROTECTED_KEYS = (*EMBEDDED_BLOCKS, "timelock", "timelockRuntime", OVERRIDE, *INSTALL_KEYS.refused)
"""The blocks that no Java option may set: their mere presence matters, or a migration removes or writes them."""


def apply_java_options(block: Mapping, pointer: str, names: Iterable[str]) -> Mapping:
    """Return the configuration ``block`` with the Java options ``names`` applied. ``pointer`` is its JSON pointer."""
    for name in names:
        keys = find_option_path_in_block(name, pointer)
        if keys and keys[0] in _APPLIED_KEYS:
            block = _mark_value_set_by_option(block, keys, name)
    return block


def check_java_options(names: Iterable[str], pointers: Iterable[str], store: str | None) -> Iterator[ConfigKeyFinding]:
    """Yield a finding for each Java option that may redirect connections, or sets a block that a migration depends on.

    These are options that ``apply_java_options`` leaves out.

    ``pointers`` are those of AtlasDB's blocks in the same file; ``store`` is the type of the key-value service.
    """
    for name in names:
        block = _find_overridden_key(name, pointers)
        redirect = next((option for option in REDIRECTING_OPTIONS if name.startswith(option)), None)
        if redirect and (store == "relational" or not redirect.startswith("hikaricp")):
            yield _build_option_refusal(
                name, "may redirect the service's connections", (REDIRECTING_OPTIONS[redirect],)
            )
        elif block in EMBEDDED_BLOCKS:
            # To declare it harmless would only lead to the next refusal.
            found = f"The Java option {name} sets the {block} block, and would bring it back after a migration."
            yield ConfigKeyFinding(name, Finding("config-invalid", found, MOVE_OPTION_ADVICE))
        elif not redirect and _overrides_protected_config(name, block):
            yield _build_option_refusal(name, "overrides the AtlasDB settings in the configuration file", ())


def _find_overridden_key(name: str, pointers: Iterable[str]) -> str | None:
    """Return the key of an AtlasDB block below which the option ``name`` sets a value, if there is one."""
    paths = (find_option_path_in_block(name, pointer) for pointer in pointers)
    return next((keys[0] for keys in paths if keys), None)


def _overrides_protected_config(name: str, key: str | None) -> bool:
    if key is not None:
        return key in _PROTECTED_KEYS
    # Either key turns its parent into an AtlasDB block.
    return bool({"keyValueService", "timelockRuntime"} & set(_split_option_name(name)))


def _build_option_refusal(name: str, reason: str, decides: tuple[str, ...]) -> ConfigKeyFinding:
    do = (
        "Start the nodes without the option. Or, if it affects neither the store nor the namespace,"
        f" add {name} to {HARMLESS_KEYS_VARIABLE}."
    )
    if decides:
        do = f"Set {decides[0]} in atlasdb_kvs_overrides to what the service uses. Or: {do}"
    return ConfigKeyFinding(name, Finding("config-invalid", f"The Java option {name} {reason}.", do), decides)


def _split_option_name(name: str) -> list[str]:
    """Split a Java option's dotted name into its keys, its prefix first. List indexes are dropped."""
    return [_LIST_INDEX.sub("", part.strip().replace("\\.", ".")) for part in _UNESCAPED_DOT.split(name)]


def find_option_path_in_block(name: str, pointer: str) -> list[str]:
    """Return the keys that a Java option names inside the block at ``pointer``; empty if it points elsewhere.

    A prefix other than ``dw`` may have several parts, or none.
    """
    keys, path = _split_option_name(name), list(parse_pointer(pointer))
    starts = [1] if keys[0] == "dw" else range(len(keys))
    readings = [keys[start + len(path) :] for start in starts if keys[start : start + len(path)] == path]
    # If the block is the whole file, only a key of AtlasDB shows where the prefix ends.
    of_atlasdb = [reading for reading in readings if reading and reading[0] in (*_APPLIED_KEYS, *_PROTECTED_KEYS)]
    return next(iter(of_atlasdb or readings), [])


def _mark_value_set_by_option(block: Mapping, keys: list[str], option: str) -> Mapping:
    """Return a copy of ``block`` in which the value at the path ``keys`` is marked as set by the Java ``option``."""
    entry = block.entry(keys[0])
    current = resolved(entry.value) if entry else Mapping(block.start, block.end, None, None, False)
    inner = (
        _mark_value_set_by_option(current, keys[1:], option) if len(keys) > 1 and isinstance(current, Mapping) else None
    )
    key = entry.key if entry else Scalar(block.start, block.end, None, None, keys[0], False)
    others = [other for other in block.entries if other is not entry]
    return replace(block, entries=[*others, Entry(key, inner or Replaced.by(option, block))])
