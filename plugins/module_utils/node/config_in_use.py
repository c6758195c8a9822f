# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a service's command line names another configuration file than the inventory does.

A hold on a file that the service does not read keeps nothing down.
"""

from __future__ import annotations

import os

from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes import Processes

_CONFIGURATIONS = (".yml", ".yaml", ".json")
_BACKUPS = (".bak", ".backup", ".old", ".orig", ".save", ".copy", ".rpmsave", ".rpmnew", ".dpkg-old", ".dpkg-dist", "~")


def named_instead(processes: Processes, pids: list[int], paths: list[str]) -> list[dict]:
    """For each of ``paths`` that no process names: the file of a similar name that one does name.

    An entry has ``path``, ``named`` and ``is_backup``. A path that is no backup may be right all the same, since a
    start script may make the named file from it.
    """
    named = {
        os.path.realpath(os.path.join(processes.working_folder(pid), argument.rpartition("=")[2]))
        for pid in pids
        for argument in processes.command_line(pid)
    }
    ours = {os.path.realpath(path) for path in paths}
    others = sorted(name for name in named - ours if name.endswith(_CONFIGURATIONS))
    return [
        {"path": path, "named": other, "is_backup": path.endswith(_BACKUPS)}
        for path in paths
        if os.path.realpath(path) not in named
        for other in others
        if os.path.isfile(other) and os.path.basename(path).startswith(os.path.splitext(os.path.basename(other))[0])
    ]
