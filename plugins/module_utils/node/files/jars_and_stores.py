# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service's jars and stores, at the paths that the service has for them."""

from __future__ import annotations

import os
import re

from ...look import AtlasdbVersion, JarsAndStores
from ..node import Node
from ..processes.probe import Look
from .file_view import FileView
from .plain_file import unreadable

_JAR = re.compile(r"atlasdb-([a-z][a-z0-9-]*?)-([0-9]+\.[0-9]+\.[0-9]+(?:[.-][A-Za-z0-9.-]+)?)\.jar")
_NO_LIBRARY = ("-sources", "-javadoc", "-tests")


def jars_and_stores(node: Node, seen: Look, folders: list[str], required: list[str]) -> JarsAndStores:
    """The version of the jars, and what is wrong with the ``required`` files.

    The ``folders`` of the jars may be a container's or the host's. While a container is down, the version is the one
    from before its hold, and no file counts as missing.
    """
    if node.lacks_its_container(seen):
        return _found(node.before.get("atlasdb_version") or atlasdb_version(folders), [], [])
    view = FileView(node.processes, seen.main) if seen.main else None
    if view is None or not view.has_own_root:
        user = node.processes.user(seen.main) if seen.main else None
        missing = [path for path in required if not os.path.exists(path)]
        return _found(atlasdb_version(folders), missing, unreadable(required, user))
    inside = [view.reached(folder) if os.path.isdir(view.reached(folder)) else folder for folder in folders]
    version = atlasdb_version(inside)
    if version["source"]:
        version["source"] = version["source"].replace(node.processes.root_folder(seen.main or 0), "", 1)
    # Whether its user can read a store is seen where the stores are opened, within the container.
    return _found(version, [path for path in required if not os.path.exists(view.reached(path))], [])


def _found(version: AtlasdbVersion, missing: list[str], shut: list[str]) -> JarsAndStores:
    return {"atlasdb_version": version, "missing_files": missing, "unreadable_files": shut}


def atlasdb_version(folders: list[str]) -> AtlasdbVersion:
    """That of ``atlasdb-client-VERSION.jar``, else of any other ``atlasdb-*-VERSION.jar``."""
    client: dict[str, str] = {}
    others: dict[str, str] = {}
    for folder in folders:
        for name in _files_in(folder):
            match = _JAR.fullmatch(name)
            if match and not match[2].endswith(_NO_LIBRARY):
                (client if match[1] == "client" else others).setdefault(match[2], os.path.join(folder, name))
    found = client or others
    if len(found) > 1:
        return {"version": None, "source": None, "conflict": sorted(found)}
    for version, source in found.items():
        return {"version": version, "source": source}
    return {"version": None, "source": None}


def _files_in(folder: str) -> list[str]:
    try:
        return sorted(os.listdir(folder))
    except OSError:
        return []
