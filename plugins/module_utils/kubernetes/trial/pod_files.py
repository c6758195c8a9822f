# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The trust store and the key store of a pod, as its mounted objects or a trial have shown them."""

from __future__ import annotations

import contextlib
import os
import posixpath
import tempfile
from collections.abc import Iterator, Mapping
from typing import Dict, NamedTuple

from ...node.tls.store_files import StoreFiles, Unseen
from ...refusal import Refusal
from ..kubectl import Object
from ..mounts import Key, is_within, mount_of, path_in_volume, sources_of, volume_of
from ..workload import Workload

FILE, FOLDER, MISSING, DENIED = "file", "folder", "missing", "denied"
WITHHELD, UNKNOWN = "withheld", "unknown"
"""What is at a path; anything else is irregular. A file is withheld if it may have a key that is not to be printed."""

LARGEST = 2 << 20


class Entry(NamedTuple):
    kind: str
    content: bytes = b""


Tree = Dict[str, Entry]
"""A store's path, and all that is below it."""


class PodFiles(StoreFiles):
    """``unseen`` says what is not checked for want of a file that is not among the ``entries``."""

    where, largest = "in what the pods mount", LARGEST

    def __init__(self, entries: Mapping[str, Entry], user: int | None, unseen: str) -> None:
        self._entries, self.user, self._unseen = entries, user, unseen

    def _at(self, path: str) -> Entry:
        path = posixpath.normpath(path)
        is_listed = self._entries.get(posixpath.dirname(path)) == Entry(FOLDER)
        return self._entries.get(path, Entry(MISSING if is_listed else UNKNOWN))

    def exists(self, path: str) -> bool:
        return self._at(path).kind not in (MISSING, UNKNOWN)

    def is_folder(self, path: str) -> bool:
        return self._at(path).kind == FOLDER

    def names(self, folder: str) -> list[str]:
        return [name for above, name in map(posixpath.split, self._entries) if above == posixpath.normpath(folder)]

    def content(self, path: str) -> bytes | None:
        kind, content = self._at(path)
        if kind == UNKNOWN:
            raise Unseen(self._unseen)
        if kind == WITHHELD:
            raise Unseen(f"what {path} holds: the pods can read it, and what may have a key is put into no log")
        if kind not in (FILE, MISSING):
            raise PermissionError if kind == DENIED else OSError
        return content if kind == FILE else None

    @contextlib.contextmanager
    def for_a_program(self, path: str) -> Iterator[str]:
        """The copy has no name, so a killed run leaves none."""
        with tempfile.TemporaryFile() as copy:
            copy.write(self._at(path).content)
            copy.flush()
            yield f"/proc/{os.getpid()}/fd/{copy.fileno()}"


def mounts_for(container: Object, path: str) -> list[Object]:
    """The mount that has ``path``, if there is one, and those below it."""
    own = mount_of(container, path)
    below = [one for one in container.get("volumeMounts", []) if one is not own and is_within(one["mountPath"], path)]
    return [*([own] if own else []), *below]


def mounted_at(workload: Workload, spec: Object, container: Object, path: str) -> Tree | None:
    """What a new pod gets at ``path``; None unless ConfigMaps and Secrets that the login may read give all of it."""
    mount = mount_of(container, path)
    if mount is None or mounts_for(container, path) != [mount] or mount.get("subPathExpr") or "/.." in path:
        return None
    files = _files_of(workload, volume_of(spec, mount))
    if files is None:
        return None
    inside = path_in_volume(mount, path)
    if inside in files:
        return {path: Entry(FILE, files[inside])}
    tree = {path: Entry(FOLDER if path == posixpath.normpath(mount["mountPath"]) else MISSING)}
    for name in (name for name in files if is_within(name, inside)):
        below = posixpath.join(path, posixpath.relpath(name, inside))
        tree[below] = Entry(FILE, files[name])
        while below != path:
            below = posixpath.dirname(below)
            tree[below] = Entry(FOLDER)
    return tree


def _files_of(workload: Workload, volume: Object) -> dict[str, bytes] | None:
    parts = list(sources_of(volume))
    if not parts or len(parts) < len(volume.get("projected", {}).get("sources", [])):
        return None
    try:
        objects = workload.kubectl.get([source for source, _items in parts])
    except Refusal:
        return None
    files = {}
    for source, items in parts:
        found = objects.get(source, {})
        every = [{"key": key, "path": key} for field in ("data", "binaryData") for key in found.get(field, {})]
        for item in items or every:
            if (content := Key(source, item["key"]).content(found)) is not None:
                files[posixpath.normpath(item["path"])] = content
    return files
