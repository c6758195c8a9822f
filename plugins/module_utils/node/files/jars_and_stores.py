# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a service's AtlasDB version from its jars, and checks its trust and key stores, at the service's own paths."""

from __future__ import annotations

import os
import re

from ...snapshot import AtlasdbVersion, JarAndKeyStoreInfo
from ..node import LocalNode
from ..processes.java import overrides_tls_stores
from ..processes.probe import Look
from ..processes.procfs import DELETED
from .file_view import ProcessFileView
from .plain_file import unreadable

_ATLASDB_JAR = re.compile(r"atlasdb-([a-z][a-z0-9-]*?)-([0-9]+\.[0-9]+\.[0-9]+(?:[.-][A-Za-z0-9.-]+)?)\.jar")
_DRIVER_JAR = re.compile(r"postgresql-([0-9]{1,9}\.[0-9]{1,9}\.[0-9]{1,9})(?:\.jre[0-9]+)?\.jar")
_NON_LIBRARY_SUFFIXES = ("-sources", "-javadoc", "-tests")


def inspect_jars_and_tls_stores(
    node: LocalNode, probe: Look, folders: list[str], required: list[str]
) -> JarAndKeyStoreInfo:
    """Return the AtlasDB version of the service's jars, and which ``required`` files are missing or unreadable.

    The ``folders`` of the jars may be a container's or the host's. While a container is down, the version is the one
    from before its hold, and no file counts as missing. A relative path counts only if all processes of the service
    work in one folder.
    """
    places = {node.processes.working_folder(pid) for pid in probe.pids if required}
    folder = places.pop() if len(places) == 1 and not any(place.endswith(DELETED) for place in places) else ""
    paths = list(filter(os.path.isabs, (os.path.join(folder, path) for path in required)))
    found = _inspect(node, probe, folders, paths)
    if found["missing_files"] or found["unreadable_files"]:
        found["overrides_tls_stores"] = overrides_tls_stores(node.processes, probe.pids)
    return found


def _inspect(node: LocalNode, probe: Look, folders: list[str], required: list[str]) -> JarAndKeyStoreInfo:
    if node.lacks_its_container(probe):
        return _build_result(node.before.get("atlasdb_version") or find_atlasdb_version(folders), [], [])
    view = ProcessFileView(node.processes, probe.main) if probe.main else None
    if view is None or not view.has_own_root:
        user = node.processes.user(probe.main) if probe.main else None
        missing = [path for path in required if not os.path.exists(path)]
        return _build_result(find_atlasdb_version(folders), missing, unreadable(required, user))
    inside = [view.to_proc_path(folder) if os.path.isdir(view.to_proc_path(folder)) else folder for folder in folders]
    version = find_atlasdb_version(inside)
    if version["source"]:
        version["source"] = version["source"].replace(node.processes.root_folder(probe.main or 0), "", 1)
    # Whether its user can read a store is seen where the stores are opened, within the container.
    return _build_result(version, [path for path in required if not os.path.exists(view.to_proc_path(path))], [])


def _build_result(version: AtlasdbVersion, missing: list[str], unreadable_files: list[str]) -> JarAndKeyStoreInfo:
    return {"atlasdb_version": version, "missing_files": missing, "unreadable_files": unreadable_files}


def find_atlasdb_version(folders: list[str]) -> AtlasdbVersion:
    """Return the AtlasDB version in the name of ``atlasdb-client-VERSION.jar``, else of any other AtlasDB jar.

    The version of PostgreSQL's driver comes with it.
    """
    client: dict[str, str] = {}
    others: dict[str, str] = {}
    drivers: set[str] = set()
    for folder in folders:
        for name in _list_folder(folder):
            if driver := _DRIVER_JAR.fullmatch(name):
                drivers.add(driver[1])
            match = _ATLASDB_JAR.fullmatch(name)
            if match and not match[2].endswith(_NON_LIBRARY_SUFFIXES):
                (client if match[1] == "client" else others).setdefault(match[2], os.path.join(folder, name))
    found = client or others
    if len(found) > 1:
        return {"version": None, "source": None, "conflict": sorted(found)}
    result: AtlasdbVersion = {"version": None, "source": None}
    for version, source in found.items():
        result = {"version": version, "source": source}
    if len(drivers) == 1:
        result["postgres_driver"] = drivers.pop()
    return result


def _list_folder(folder: str) -> list[str]:
    try:
        return sorted(os.listdir(folder))
    except OSError:
        return []
