# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects that a deployment has moved a link such as ``current`` to another release while a run works on the node.

The hold and the staged files lie beside the configuration, so they stay behind in the release before.
"""

from __future__ import annotations

import contextlib
import glob
import os
from collections.abc import Iterator

from ..refusal import Refusal
from .files.epoch import read_epoch
from .files.names import Beside
from .node import LocalNode


def check_release_link_not_moved(node: LocalNode, run_id: str | None, is_staged_enough: bool = False) -> Refusal | None:
    """Return a refusal if a symbolic link in the configuration's path was repointed since the node was held.

    Only the hold of the run ``run_id`` counts, or that of any run with None. A file that is only staged counts too if
    that ``is_staged_enough``.
    """
    if os.path.lexists(node.install.marker) or os.path.lexists(node.install.staged):
        return None
    for link, release, old_files in _list_other_releases(node.install):
        with contextlib.suppress(OSError, Refusal):  # nothing of a run is there
            is_held = os.path.exists(old_files.marker) or not is_staged_enough
            noted_at, epoch = (
                os.stat(old_files.marker if is_held else old_files.staged).st_mtime,
                read_epoch(old_files) or {},
            )
            is_ours = epoch.get("service") == node.service.name and run_id in (None, epoch.get("run_id"))
            if is_ours and os.lstat(link).st_ctime >= noted_at:
                found = (
                    f"The link {link} was moved from {release} to {os.path.realpath(link)} during a run. The node's"
                    f" {'hold' if is_held else 'new configuration'} is still in {release}."
                )
                return Refusal("config-changed", found, f"Pause the deployment, and point the link at {release} again.")
    return None


def _list_other_releases(install: Beside) -> Iterator[tuple[str, str, Beside]]:
    """Yield the other release folders to which a symbolic link in the configuration's path may have pointed.

    Each item is the link, a folder beside its present target, and the configuration file's path in that folder.
    """
    names = install.folder.split("/")
    for link in filter(os.path.islink, ("/".join(names[:end]) for end in range(len(names), 1, -1))):
        target, below = os.path.realpath(link), os.path.relpath(install.path, link)
        for release in sorted(glob.glob(os.path.join(glob.escape(os.path.dirname(target)), "*"))):
            if release != target and not os.path.islink(release):
                yield link, release, Beside(os.path.join(release, below))
