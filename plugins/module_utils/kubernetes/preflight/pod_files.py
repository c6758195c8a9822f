# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pod's trust store and key store files, as read from its mounted objects or by a preflight check."""

from __future__ import annotations

import contextlib
import os
import posixpath
import tempfile
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from ...node.tls.store_files import FileContentUnknown, TlsStoreFiles
from ...refusal import Refusal
from ..kubectl import ApiObject
from ..mounts import MountedKey, find_mount, find_volume, get_path_in_volume, is_within_folder, list_volume_sources
from ..workload import Workload

FILE, FOLDER, MISSING, DENIED = "file", "folder", "missing", "denied"
WITHHELD, UNKNOWN = "withheld", "unknown"
"""The kinds of entry at a path; any other is irregular. A file is withheld if it may have a private key."""

MAX_FILE_BYTES = 2 << 20


class PathEntry(NamedTuple):
    kind: str
    content: bytes = b""


FileTree = dict[str, PathEntry]
"""The entries, by path, of a trust store or key store and of all that is below it."""


class PodTlsStoreFiles(TlsStoreFiles):
    """A pod's trust store and key store files, served from ``entries`` that were read before.

    ``unseen`` says what is not checked for want of a file that is not among them.
    """

    location_phrase, max_file_bytes = "in the volume that the pods mount", MAX_FILE_BYTES

    def __init__(self, entries: Mapping[str, PathEntry], user: int | None, unseen: str) -> None:
        self._entries, self.user, self._unseen = entries, user, unseen

    def _get_entry(self, path: str) -> PathEntry:
        path = posixpath.normpath(path)
        is_listed = self._entries.get(posixpath.dirname(path)) == PathEntry(FOLDER)
        return self._entries.get(path, PathEntry(MISSING if is_listed else UNKNOWN))

    def exists(self, path: str) -> bool:
        return self._get_entry(path).kind not in (MISSING, UNKNOWN)

    def is_folder(self, path: str) -> bool:
        return self._get_entry(path).kind == FOLDER

    def list_folder(self, folder: str) -> list[str]:
        return [name for above, name in map(posixpath.split, self._entries) if above == posixpath.normpath(folder)]

    def read_file(self, path: str) -> bytes | None:
        kind, content = self._get_entry(path)
        if kind == UNKNOWN:
            raise FileContentUnknown(self._unseen)
        if kind == WITHHELD:
            raise FileContentUnknown(
                f"the content of {path}: the pods can read it, but it may contain a private key and so was not printed"
            )
        if kind not in (FILE, MISSING):
            raise PermissionError if kind == DENIED else OSError
        return content if kind == FILE else None

    @contextlib.contextmanager
    def provide_real_path(self, path: str) -> Iterator[str]:
        """Yield the path of a temporary copy of the file. With /proc it has no name, so a kill leaves none."""
        descriptors = f"/proc/{os.getpid()}/fd"
        has_proc = os.path.isdir(descriptors)
        with tempfile.TemporaryFile() if has_proc else tempfile.NamedTemporaryFile() as copy:
            copy.write(self._get_entry(path).content)
            copy.flush()
            yield f"{descriptors}/{copy.fileno()}" if has_proc else str(copy.name)


def find_mounts_at_or_below(container: ApiObject, path: str) -> list[ApiObject]:
    """Return the container's mount that has ``path``, if there is one, and the mounts below that path."""
    own = find_mount(container, path)
    below = [
        mount
        for mount in container.get("volumeMounts", [])
        if mount is not own and is_within_folder(mount["mountPath"], path)
    ]
    return [*([own] if own else []), *below]


def read_mounted_tree(workload: Workload, spec: ApiObject, container: ApiObject, path: str) -> FileTree | None:
    """Return the files that a new pod would find at ``path``, read from its mounted ConfigMaps and Secrets.

    Return None if some of the files come from elsewhere, or the login may not read those objects.
    """
    mount = find_mount(container, path)
    if (
        mount is None
        or find_mounts_at_or_below(container, path) != [mount]
        or mount.get("subPathExpr")
        or "/.." in path
    ):
        return None
    files = _read_volume_files(workload, find_volume(spec, mount))
    if files is None:
        return None
    inside = get_path_in_volume(mount, path)
    if inside in files:
        return {path: PathEntry(FILE, files[inside])}
    tree = {path: PathEntry(FOLDER if path == posixpath.normpath(mount["mountPath"]) else MISSING)}
    for name in (name for name in files if is_within_folder(name, inside)):
        below = posixpath.join(path, posixpath.relpath(name, inside))
        tree[below] = PathEntry(FILE, files[name])
        while below != path:
            below = posixpath.dirname(below)
            tree[below] = PathEntry(FOLDER)
    return tree


def _read_volume_files(workload: Workload, volume: ApiObject) -> dict[str, bytes] | None:
    parts = list(list_volume_sources(volume))
    if not parts or len(parts) < len(volume.get("projected", {}).get("sources", [])):
        return None
    try:
        objects = workload.kubectl.get([source for source, _items in parts])
    except Refusal:
        return None
    files = {}
    for source, items in parts:
        manifest = objects.get(source, {})
        all_items = [{"key": key, "path": key} for field in ("data", "binaryData") for key in manifest.get(field, {})]
        for item in items or all_items:
            if (content := MountedKey(source, item["key"]).get_content(manifest)) is not None:
                files[posixpath.normpath(item["path"])] = content
    return files
