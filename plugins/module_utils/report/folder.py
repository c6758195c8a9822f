# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the collection's journals, reports and patches in the report folder, which may hold other files too."""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Iterator

from .. import sizes
from ..planning.outputs.document import FORMAT, REPORT
from ..run.operation import Result

_MAX_HEAD_BYTES = 1 << 20
"""How many bytes at the start of a file are searched to recognize it as a journal or a report.

No more is read of any other file.
"""


def find_journals(folder: str) -> Iterator[tuple[str, str]]:
    """Yield the run id and the path of each journal in ``folder``, the newest first.

    A file is a journal if it names the run that it is called after.
    """
    for name, path in _list_files_by_suffix(folder, ".jsonl"):
        if _contains_json_key_value(path, "run", name):
            yield name, path


def list_unreported_journals(folder: str) -> list[str]:
    """Return the paths of the journals in ``folder`` that have no report, the oldest first."""
    reported = {name for name, _path in _list_files_by_suffix(folder, ".json")}
    found = reversed(_list_files_by_suffix(folder, ".jsonl"))
    return [path for name, path in found if name not in reported and _contains_json_key_value(path, "run", name)]


def read_reports(folder: str) -> Iterator[Result]:
    """Yield each readable report in ``folder``, parsed from its JSON, the newest first."""
    for _name, path in _list_files_by_suffix(folder, ".json"):
        report = None
        if _contains_json_key_value(path, "format", FORMAT):
            with contextlib.suppress(OSError, ValueError, RecursionError), sizes.open_regular_file(
                path, sizes.REPORT_LIMIT
            ) as file:
                report = json.load(file)
        if isinstance(report, dict) and (report.get("format"), report.get("kind")) == (FORMAT, REPORT):
            yield report


def find_newest_patches(folder: str) -> dict[str, str]:
    """Return the id of the last run that has left a patch in ``folder``, for each ending ``HOST.patch``."""
    names = (os.path.basename(path).partition(".") for _stem, path in reversed(_list_files_by_suffix(folder, ".patch")))
    return {ending: run_id for run_id, _dot, ending in names}


def _list_files_by_suffix(folder: str, suffix: str) -> list[tuple[str, str]]:
    """Return the stem and the path of each file in ``folder`` with this ``suffix``, the newest run first.

    A run's name begins with its time.

    The list is empty if the folder is missing or belongs to another user, whose runs this user should not report.
    """
    folder = os.path.expanduser(os.path.expandvars(folder))
    try:
        names = sorted(os.listdir(folder), reverse=True)
    except OSError:
        return []
    return [(name[: -len(suffix)], os.path.join(folder, name)) for name in names if name.endswith(suffix)]


def _contains_json_key_value(path: str, key: str, value: str) -> bool:
    """Return whether the beginning of the file at ``path`` contains the JSON text ``"key": "value"``."""
    try:
        with sizes.open_regular_file(path, None) as file:
            return json.dumps({key: value})[1:-1].encode() in file.read(_MAX_HEAD_BYTES)
    except OSError:
        return False
