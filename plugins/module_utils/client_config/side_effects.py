# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a node's new files would do beyond their purpose: change another setting, or expose a secret."""

from __future__ import annotations

import shlex
import stat
from collections.abc import Collection, Iterator

from ..findings import Finding
from ..printable import key_name
from ..snapshot import ConfigFileInfo
from .documents import DocumentNode, Mapping, Scalar, Sequence, is_null, parse, resolved
from .redaction import count_plain_secrets

_KeyPath = tuple[str, ...]


class _Comparison:
    """Compares two documents by their settings. A pair of nodes is compared once, however many aliases lead to it."""

    def __init__(self) -> None:
        self._is_equal: dict[tuple[int, int], bool] = {}

    def list_changes(self, old: DocumentNode | None, new: DocumentNode | None, path: _KeyPath) -> Iterator[_KeyPath]:
        """Yield the path of each key that differs. A list counts as one value."""
        if self.are_equal(old, new):
            return
        if not (isinstance(old, Mapping) and isinstance(new, Mapping)):
            yield path
            return
        for name in dict.fromkeys([*old.names(), *new.names()]):
            yield from self.list_changes(old.get(name), new.get(name), (*path, name))

    def are_equal(self, old: DocumentNode | None, new: DocumentNode | None) -> bool:
        if old is None or new is None:
            return old is new
        old, new = resolved(old), resolved(new)
        pair = id(old), id(new)
        if pair not in self._is_equal:
            self._is_equal[pair] = self._compare(old, new)
        return self._is_equal[pair]

    def _compare(self, old: DocumentNode, new: DocumentNode) -> bool:
        if isinstance(old, Scalar) and isinstance(new, Scalar):
            return (is_null(old), old.value) == (is_null(new), new.value)
        if isinstance(old, Sequence) and isinstance(new, Sequence):
            return len(old.items) == len(new.items) and all(map(self.are_equal, old.items, new.items))
        if isinstance(old, Mapping) and isinstance(new, Mapping):
            return all(self.are_equal(old.get(name), new.get(name)) for name in {*old.names(), *new.names()})
        return False


def list_unmeant_changes(old_text: str, new_text: str, own: Collection[_KeyPath], meant: Collection[str]) -> list[str]:
    """Return the dotted names of the keys that differ, other than those at or below the ``own`` and ``meant`` ones."""
    old, new = parse(old_text).root, parse(new_text).root
    names = []
    for path in _Comparison().list_changes(old, new, ()):
        above = [path[:length] for length in range(1, len(path) + 1)]
        is_allowed = any(keys in own or ".".join(keys) in meant for keys in above)
        if not is_allowed and not _has_only_own_block(old, new, path, own):
            names.append(".".join(map(key_name, path)))
    return names


def _has_only_own_block(
    old: DocumentNode | None, new: DocumentNode | None, path: _KeyPath, own: Collection[_KeyPath]
) -> bool:
    """Return whether the key at ``path`` is new, and only leads down to one of the ``own`` blocks."""
    for key in path:
        old = old.get(key) if isinstance(old, Mapping) else None
        new = new.get(key) if isinstance(new, Mapping) else None
    while old is None and path not in own and isinstance(new, Mapping) and len(new.names()) == 1:
        path, new = (*path, new.names()[0]), new.get(new.names()[0])
    return path in own


def refuse_unmeant_changes(names: list[str]) -> Finding:
    found = f"The template would change these keys outside AtlasDB's blocks: {', '.join(names)}."
    do = (
        "Give the run the variables that your deployment sets. If a change is meant, list its key in"
        " atlasdb_config_template_changes."
    )
    return Finding("config-template", found, do)


def check_secret_stays_private(file: ConfigFileInfo, old_text: str, new_text: str) -> Finding | None:
    """Refuse to write a further secret into a ``file`` that anybody can read. One in the place of another may pass."""
    is_public = file.get("is_in_config_map") or int(file.get("mode") or "0", 8) & stat.S_IROTH
    if not is_public or count_plain_secrets(new_text) <= count_plain_secrets(old_text):
        return None
    found = f"The run would write a password into {file['path']}"
    if file.get("is_in_config_map"):
        do = "Mount the file from a Secret, or give the password as a placeholder, such as ${KEY_STORE_PASSWORD}."
        return Finding("config-exposes-secret", f"{found}, which is in a ConfigMap.", do)
    chmod = f"chmod o-r {shlex.quote(file['path'])}"
    do = f"Check that the service's user or group owns the file. Then run on the node: {chmod}"
    return Finding("config-exposes-secret", f"{found}, which every user can read (mode {file['mode']}).", do)
