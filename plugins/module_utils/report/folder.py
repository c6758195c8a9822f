# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection's own files in the folder of reports, where other programs may keep theirs too."""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Iterator

from .. import sizes
from ..planning.outputs.document import FORMAT, REPORT
from ..run.operation import Result

_BEGINNING = 1 << 20
"""Within so many bytes a journal names its run, and a report its format. No more is read of any other file."""


def journals(folder: str) -> Iterator[tuple[str, str]]:
    """The run and the path of each journal, the newest first. A journal names the run that it is called after."""
    for name, path in _named(folder, ".jsonl"):
        if _says(path, "run", name):
            yield name, path


def without_report(folder: str) -> list[str]:
    """The paths of the journals that have no report, the oldest first."""
    reported = {name for name, _path in _named(folder, ".json")}
    found = reversed(_named(folder, ".jsonl"))
    return [path for name, path in found if name not in reported and _says(path, "run", name)]


def reports(folder: str) -> Iterator[Result]:
    """The reports that can be read, the newest first."""
    for _name, path in _named(folder, ".json"):
        found = None
        if _says(path, "format", FORMAT):
            with contextlib.suppress(OSError, ValueError, RecursionError), sizes.opened(path, sizes.REPORT) as file:
                found = json.load(file)
        if isinstance(found, dict) and (found.get("format"), found.get("kind")) == (FORMAT, REPORT):
            yield found


def _named(folder: str, ending: str) -> list[tuple[str, str]]:
    """What has this ``ending``: its name without it, and its path. A run's name begins with its time.

    The list is empty if the folder is missing or belongs to another user, whose runs this user should not report.
    """
    folder = os.path.expanduser(os.path.expandvars(folder))
    try:
        names = sorted(os.listdir(folder), reverse=True)
    except OSError:
        return []
    return [(name[: -len(ending)], os.path.join(folder, name)) for name in names if name.endswith(ending)]


def _says(path: str, key: str, value: str) -> bool:
    """Whether ``path`` is a file that has this pair near its beginning, as the collection writes JSON."""
    try:
        with sizes.opened(path, None) as file:
            return json.dumps({key: value})[1:-1].encode() in file.read(_BEGINNING)
    except OSError:
        return False
