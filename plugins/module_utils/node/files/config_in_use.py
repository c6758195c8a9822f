# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the configuration file named in the inventory is the one that the service reads at its next start.

A hold on a file that the service does not read keeps nothing down.
"""

from __future__ import annotations

import os

from ...refusal import Refusal
from ...snapshot import ConfigPathMismatch
from ..processes.procfs import Processes
from . import disk
from .file_view import ProcessFileView, parse_mountinfo

_CONFIG_SUFFIXES = (".yml", ".yaml", ".json")
_BACKUP_SUFFIXES = (
    ".bak",
    ".backup",
    ".old",
    ".orig",
    ".save",
    ".copy",
    ".rpmsave",
    ".rpmnew",
    ".dpkg-old",
    ".dpkg-dist",
    "~",
)
_MAX_CONFIG_BYTES = 1 << 20
_TIME_SLACK_SECONDS = 1.0
"""Seconds by which the times of a file and of a process may be off."""


def find_config_path_mismatches(processes: Processes, pids: list[int], paths: list[str]) -> list[ConfigPathMismatch]:
    """Find inventory configuration ``paths`` where the service's command line names a similar file instead.

    A path that is no backup may be right all the same, since a start script may make the named file from it.
    """
    views = [ProcessFileView(processes, pid) for pid in pids]
    named = [(view, name) for view in views for name in view.list_argument_paths()]
    unnamed = [path for path in paths if not any(_refers_to_file(view, name, path) for view, name in named)]
    others = {
        name
        for view, name in named
        if _is_config_file(view, name) and not any(_refers_to_file(view, name, path) for path in paths)
    }
    return [
        {"path": path, "named": other, "is_backup": path.endswith(_BACKUP_SUFFIXES)}
        for path in unnamed
        for other in sorted(others)
        if os.path.basename(path).startswith(os.path.splitext(os.path.basename(other))[0])
    ]


def _is_config_file(view: ProcessFileView, name: str) -> bool:
    return name.endswith(_CONFIG_SUFFIXES) and os.path.isfile(view.to_proc_path(name))


def _refers_to_file(view: ProcessFileView, name: str, path: str) -> bool:
    return view.is_same_file(name, path) or (_is_config_file(view, name) and name in view.find_file_mounts(path))


def check_service_sees_replaced_file(processes: Processes, pid: int, own: set[int], path: str) -> Refusal | None:
    """Return a refusal if the service, once restarted, would not see a new configuration file put at ``path``.

    ``pid`` is a process of the service. The new file is renamed over the old one, as a hold is.

    ``own`` are all processes of the service: a namespace that has no other ends with them, and is mounted anew.
    """
    view = ProcessFileView(processes, pid)
    if not os.path.isfile(path):
        return (
            _build_container_path_refusal(view, path)
            if view.has_own_root and os.path.isfile(view.to_proc_path(path))
            else None
        )
    mounts = view.find_file_mounts(path)
    named = view.list_argument_paths()
    linked = sorted(
        name for name in named - set(mounts) if view.is_same_file(name, path) and not view.is_same_dir_entry(name, path)
    )
    if linked:
        found = f"The service reads {linked[0]}, a hard link of {path}, so it would not see a replaced file."
        return Refusal(
            "hold-impossible",
            found,
            f"Name {linked[0]} in the inventory (atlasdb_config_path), or make it a symbolic link.",
        )
    read = mounts if view.has_own_root else sorted(named.intersection(mounts))
    if not read and view.has_own_root_or_mounts and not view.find_paths_via_shared_folder(path):
        read = mounts
    if read and (keeper := _describe_why_mount_persists(processes, pid, own, path)):
        found = f"The single file {path} is mounted at {read[0]}, and {keeper}. The service would not see a new file."
        do = f"Mount the folder {os.path.dirname(path)} instead, or use a service manager that stops the container."
        return Refusal("hold-impossible", found, do)
    if view.has_own_root_or_mounts and not mounts and not view.find_paths_via_shared_folder(path):
        found = f"The service has its own mounts, and {path} is in none of them, so it reads another file."
        return Refusal("hold-impossible", found, _format_mount_advice(path))
    return _check_container_uses_config(processes, pid, own, path) if view.has_own_root else None


def _describe_why_mount_persists(processes: Processes, pid: int, own: set[int], path: str) -> str | None:
    """Return a phrase for what keeps a bind mount of ``path`` alive after the service stops; None if nothing does."""
    if ProcessFileView(processes, os.getpid()).find_file_mounts(path):
        return "the host keeps that mount"
    namespace = processes.namespace(pid, "mnt")
    if any(mount.source == namespace for mount in parse_mountinfo(processes.mounts(os.getpid()))):
        return "the host keeps that mount namespace"
    others = sorted(filter(processes.get, processes.in_namespace("mnt", namespace) - own))
    return f"process {others[0]} keeps that mount when the service stops" if others else None


def _build_container_path_refusal(view: ProcessFileView, path: str) -> Refusal:
    on_host = view.find_host_path(path)
    if on_host is None:
        found = f"{path} exists only inside the container, where a run cannot replace it."
        return Refusal("hold-impossible", found, _format_mount_advice(path))
    found = f"{path} is a path inside the container. On the host that file is {on_host}."
    do = f"Use {on_host} instead, in atlasdb_config_path or atlasdb_runtime_config_path."
    return Refusal("config-missing", found, do)


def _check_container_uses_config(processes: Processes, pid: int, own: set[int], path: str) -> Refusal | None:
    """Return a refusal if the service's container reads an AtlasDB configuration file other than ``path``.

    A file that was written at the container's start may be made from ``path``, and is accepted.
    """
    view = ProcessFileView(processes, pid)
    if any(_refers_to_file(view, name, path) for name in view.list_argument_paths()) or not _mentions_key_value_service(
        path
    ):
        return None
    began = min(map(processes.started_at, filter(None, map(processes.get, own))), default=0.0)
    for name in sorted(view.list_argument_paths()):
        reached = view.to_proc_path(name)
        if (
            _is_config_file(view, name)
            and _mentions_key_value_service(reached)
            and disk.changed_at(reached) < began - _TIME_SLACK_SECONDS
        ):
            found = f"The service's container reads {name}, which is neither {path} nor generated from it at the start."
            on_host = view.find_host_path(name)
            do = f"Set atlasdb_config_path to {on_host}, its path on the host."
            return Refusal("hold-impossible", found, do if on_host else _format_mount_advice(name))
    return None


def _mentions_key_value_service(path: str) -> bool:
    return "keyValueService" in disk.peek(path, _MAX_CONFIG_BYTES)


def _format_mount_advice(path: str) -> str:
    return (
        f"Keep {os.path.basename(path)} in a folder of the host, mount that folder where the service reads the file"
        " (-v FOLDER:FOLDER_INSIDE), and name the host's path in the inventory."
    )
