# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the file that the inventory names is the one that the service reads at its next start.

A hold on a file that the service does not read keeps nothing down.
"""

from __future__ import annotations

import os

from ...look import NamedInstead
from ...refusal import Refusal
from ..processes.procfs import Processes
from . import disk
from .file_view import FileView, mounts_of

_CONFIGURATIONS = (".yml", ".yaml", ".json")
_BACKUPS = (".bak", ".backup", ".old", ".orig", ".save", ".copy", ".rpmsave", ".rpmnew", ".dpkg-old", ".dpkg-dist", "~")
_READ_BYTES = 1 << 20
_SLACK = 1.0
"""Seconds by which the times of a file and of a process may be off."""


def named_instead(processes: Processes, pids: list[int], paths: list[str]) -> list[NamedInstead]:
    """For each of ``paths`` that no process names: the file of a similar name that one does name.

    A path that is no backup may be right all the same, since a start script may make the named file from it.
    """
    views = [FileView(processes, pid) for pid in pids]
    named = [(view, name) for view in views for name in view.named()]
    unnamed = [path for path in paths if not any(_leads_to(view, name, path) for view, name in named)]
    others = {
        name
        for view, name in named
        if _is_configuration(view, name) and not any(_leads_to(view, name, path) for path in paths)
    }
    return [
        {"path": path, "named": other, "is_backup": path.endswith(_BACKUPS)}
        for path in unnamed
        for other in sorted(others)
        if os.path.basename(path).startswith(os.path.splitext(os.path.basename(other))[0])
    ]


def _is_configuration(view: FileView, name: str) -> bool:
    return name.endswith(_CONFIGURATIONS) and os.path.isfile(view.reached(name))


def _leads_to(view: FileView, name: str, path: str) -> bool:
    return view.is_file(name, path) or (_is_configuration(view, name) and name in view.file_mounts(path))


def why_unread(processes: Processes, pid: int, own: set[int], path: str) -> Refusal | None:
    """Why process ``pid`` would not read a file that is renamed over ``path``, when it is started again.

    ``own`` are all processes of the service: a namespace that has no other ends with them, and is mounted anew.
    """
    view = FileView(processes, pid)
    if not os.path.isfile(path):
        return _of_the_container(view, path) if view.has_own_root and os.path.isfile(view.reached(path)) else None
    mounts = view.file_mounts(path)
    named = view.named()
    linked = sorted(name for name in named - set(mounts) if view.is_file(name, path) and not view.is_entry(name, path))
    if linked:
        found = f"The service reads {linked[0]}, a hard link of {path}: it would keep the old file."
        return Refusal(
            "hold-impossible",
            found,
            f"Name {linked[0]} in the inventory (atlasdb_config_path), or make it a symbolic link.",
        )
    read = mounts if view.has_own_root else sorted(named.intersection(mounts))
    if not read and view.is_apart and not view.entries(path):
        read = mounts
    if read and (keeper := _keeper(processes, pid, own, path)):
        found = f"{path} is mounted by itself at {read[0]}, and {keeper}: the service would keep seeing the old file."
        do = f"Mount its folder {os.path.dirname(path)} instead, or name a manager that stops the whole container."
        return Refusal("hold-impossible", found, do)
    if view.is_apart and not mounts and not view.entries(path):
        found = f"The service has mounts of its own, and {path} is in none of them: the service reads another file."
        return Refusal("hold-impossible", found, _mount_it(path))
    return _baked(processes, pid, own, path) if view.has_own_root else None


def _keeper(processes: Processes, pid: int, own: set[int], path: str) -> str | None:
    """What keeps a mount of ``path`` when the service has stopped, as a part of a sentence; None if nothing does."""
    if FileView(processes, os.getpid()).file_mounts(path):
        return "the host keeps that mount"
    namespace = processes.namespace(pid, "mnt")
    if any(mount.source == namespace for mount in mounts_of(processes.mounts(os.getpid()))):
        return "the host keeps that namespace"
    others = sorted(filter(processes.get, processes.in_namespace("mnt", namespace) - own))
    return f"process {others[0]} keeps that mount when the service stops" if others else None


def _of_the_container(view: FileView, path: str) -> Refusal:
    on_host = view.on_host(path)
    if on_host is None:
        found = f"{path} is in the container's image or its own layer, where no hold can replace it."
        return Refusal("hold-impossible", found, _mount_it(path))
    found = f"{path} is the container's path. On the host that file is {on_host}."
    do = f"Name {on_host} in its place, in atlasdb_config_path or atlasdb_runtime_config_path."
    return Refusal("config-missing", found, do)


def _baked(processes: Processes, pid: int, own: set[int], path: str) -> Refusal | None:
    """The refusal for a container that names a configuration of AtlasDB, which its start has not made from ``path``."""
    view = FileView(processes, pid)
    if any(_leads_to(view, name, path) for name in view.named()) or not _has_store(path):
        return None
    began = min(map(processes.started_at, filter(None, map(processes.get, own))), default=0.0)
    for name in sorted(view.named()):
        reached = view.reached(name)
        if _is_configuration(view, name) and _has_store(reached) and disk.changed_at(reached) < began - _SLACK:
            found = (
                f"The service in its container reads {name}. That file is not {path}, and is not made from it at a"
                " start."
            )
            on_host = view.on_host(name)
            do = f"Name {on_host} in the inventory." if on_host else _mount_it(name)
            return Refusal("hold-impossible", found, do)
    return None


def _has_store(path: str) -> bool:
    return "keyValueService" in disk.peek(path, _READ_BYTES)


def _mount_it(path: str) -> str:
    return (
        f"Keep {os.path.basename(path)} in a folder of the host, mount that folder where the service reads the file"
        " (-v FOLDER:FOLDER_INSIDE), and name the host's path in the inventory."
    )
