# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the Java options of a service that would undo what a run edits in its configuration.

The node starts again with the same options, and Dropwizard applies them to the new install file: it replaces the value
at an option's path, and creates the blocks that lead there. The options' values are not known, see java_options.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from ..findings import Finding
from .blocks import parse_pointer
from .documents import DocumentNode, Mapping, Scalar, Sequence, parse, resolved
from .java_options import EMBEDDED_BLOCKS, MOVE_OPTION_ADVICE, find_option_path_in_block
from .reading import TIMELOCK, ClientConfig

_TIMELOCK_BLOCKS = ("timelock", "timelockRuntime")
_NAMESPACE_PATHS = (["namespace"], ["timelock", "client"])
_LOGIN_KEYS = ("dbLogin", "username", "user")
_PASSWORD_KEYS = ("dbPassword", "password")
_LAST_INDEX = re.compile(r"\[([0-9]{1,9})\]\Z")


class InstallFile(NamedTuple):
    """The ``text`` of an install file, and the ``config`` that a node's files say without its Java options."""

    text: str
    config: ClientConfig

    def list_blocks(self) -> list[str]:
        """Return the pointers of AtlasDB's blocks in this file. No option reaches a runtime file of its own."""
        runtime_root = self.config.runtime_root if self.config.runtime_in == "install" else None
        return [pointer for pointer in (self.config.root, runtime_root) if pointer]

    def read_values(self, pointer: str, keys: list[str]) -> list[str]:
        """Return the value at ``keys`` in the block at ``pointer``, or the items of the list there."""
        node: DocumentNode | None = parse(self.text).root
        for key in (*parse_pointer(pointer), *keys):
            node = node.get(key) if isinstance(node, Mapping) else None
        items = map(resolved, node.items) if isinstance(node, Sequence) else [node]
        return [item.value for item in items if isinstance(item, Scalar)]


def find_undone_edits(names: Iterable[str], before: InstallFile, after: InstallFile) -> Iterator[Finding]:
    """Yield a refusal for each of the Java options ``names`` with which the service would not read ``after`` as it is.

    Only the settings count that a procedure exists to change. An option that overrides any other did so before too.
    """
    pointers = dict.fromkeys([*after.list_blocks(), *before.list_blocks()])
    for name in names:
        effects = (_describe_effect(name, pointer, before, after) for pointer in pointers)
        if effect := next(filter(None, effects), None):
            found = f"The Java option {name} would undo the run's edit of the configuration: it {effect}."
            yield Finding("config-invalid", found, MOVE_OPTION_ADVICE)


def _describe_effect(name: str, pointer: str, before: InstallFile, after: InstallFile) -> str | None:
    """Return what the option ``name`` does to the edit of the block at ``pointer``; None if it leaves it alone."""
    keys = find_option_path_in_block(name, pointer)
    if not keys:
        return None

    block = keys[0]
    ends_on_timelock = after.config.mode == TIMELOCK
    if block in EMBEDDED_BLOCKS and ends_on_timelock:
        return f"adds a {block} block to the new file, and a node with that block does not start on TimeLock"
    if block in _TIMELOCK_BLOCKS and not ends_on_timelock:
        return f"adds a {block} block to the embedded file, so the node would still be configured for TimeLock"

    is_edited = _read_target(name, pointer, keys, before) != _read_target(name, pointer, keys, after)
    names_namespace = keys in _NAMESPACE_PATHS or (keys == ["keyValueService", "namespace"] and is_edited)
    if names_namespace and before.config.namespace != after.config.namespace:
        return f"overrides the new namespace {after.config.namespace}"
    # A password in the runtime configuration wins, and then the run leaves the other alone.
    names_login = keys[-1] in _LOGIN_KEYS or (keys[-1] in _PASSWORD_KEYS and is_edited)
    if block == "keyValueService" and names_login and before.config.login != after.config.login:
        return f"overrides the login {after.config.login} or its password"
    if block in _TIMELOCK_BLOCKS and is_edited and _is_used_list(keys, after.config):
        return "overrides the new list of TimeLock's servers, or its TLS settings"
    return None


def _read_target(name: str, pointer: str, keys: list[str], file: InstallFile) -> list[str]:
    """Return what the option ``name`` replaces in the ``file``. With an index, that is one item of a list."""
    values = file.read_values(pointer, keys)
    if index := _LAST_INDEX.search(name):
        return values[int(index[1]) :][:1]
    return values


def _is_used_list(keys: list[str], config: ClientConfig) -> bool:
    """Return whether ``keys`` lead into the list of servers that counts. That of the runtime block wins."""
    used_block = "timelockRuntime" if config.timelock and config.timelock.shape == "runtime" else "timelock"
    return keys[:2] == [used_block, "serversList"]
