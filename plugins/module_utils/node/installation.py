# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads what is installed on a node: its configuration files, its jars and key stores, and its Java options."""

from __future__ import annotations

import base64
import os
import stat
from typing import cast

from ..refusal import Refusal
from ..snapshot import ConfigFileInfo, FileWritability, NodeInfo
from .files import disk, plain_file
from .files.config_in_use import find_config_path_mismatches
from .files.jars_and_stores import inspect_jars_and_tls_stores
from .files.names import Beside
from .node import LocalNode
from .processes.java import list_config_override_options
from .processes.probe import Look


def inspect_installation(node: LocalNode, seen: Look, library_paths: list[str], required_files: list[str]) -> NodeInfo:
    """Return the part of node_info's result that describes the service's own files, and how its process names them."""
    folders = library_paths
    if not folders and node.service.manager == "sls":
        folders = [os.path.join(node.service.unit, "service", "lib")]
    installation: NodeInfo = {
        "files": {"install": _file(node.install), "runtime": _file(node.runtime) if node.runtime is not None else None},
        "same_file": _which_file(node, node.install),
        "same_runtime_file": _which_file(node, node.runtime) if node.runtime is not None else None,
        "java_options": list_config_override_options(node.processes, seen.pids),
        "named_instead": find_config_path_mismatches(node.processes, seen.pids, [beside.path for beside in node.files]),
    }
    return cast(NodeInfo, {**installation, **inspect_jars_and_tls_stores(node, seen, folders, required_files)})


def _which_file(node: LocalNode, beside: Beside) -> str | None:
    """An id of a configuration file that is unique across machines: boot, device and inode."""
    try:
        status = os.stat(beside.path)
    except OSError:
        return None
    return f"{node.processes.boot_id()}:{status.st_dev}:{status.st_ino}"


def _file(beside: Beside) -> ConfigFileInfo:
    path = beside.path
    found: ConfigFileInfo = {
        "path": path, "exists": False, "error": None, "content_b64": None, "sha256": None, "mode": None, "uid": None,
        "gid": None, "is_symlink": os.path.islink(path), "is_mount": plain_file.is_mount(path),
        "writable": {"ok": False, "detail": ""},
    }  # fmt: skip
    try:
        content = disk.read(path)
        status = os.stat(path) if content is not None else None
    except (Refusal, OSError) as error:
        if isinstance(error, Refusal) and error.code != "config-missing":
            found["refusal"] = error.as_data()
        return {**found, "exists": os.path.lexists(path), "error": getattr(error, "found", str(error))}
    if content is None or status is None:
        return {**found, "error": f"{path} does not exist."}
    why_not = plain_file.why_not_writable(path)
    writable = FileWritability(ok=False, detail=why_not.found, do=why_not.do or "") if why_not else None
    return {
        **found,
        "exists": True,
        "content_b64": base64.b64encode(content).decode(),
        "sha256": disk.sha256(content),
        "mode": f"{stat.S_IMODE(status.st_mode):04o}",
        "uid": status.st_uid,
        "gid": status.st_gid,
        "writable": writable or {"ok": True, "detail": ""},
    }
