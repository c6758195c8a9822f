# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Limits the logs of a TimeLock server. Standard library, Python 3.9.

By default TimeLock writes some 500 MB a day to standard output, even without a client. Its start script puts that into
one file that nothing rotates, on the volume of the Paxos data.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

_FILE_SIZE = "50MB"
_ARCHIVED_FILES = 9

_SERVICE_LOG = "timelock"
_REQUEST_LOG = "timelock-requests"
_PLACES = {_SERVICE_LOG: ("logging",), _REQUEST_LOG: ("server", "requestLog")}
"""The name of each log's file, and where Dropwizard configures that log."""


def should_limit_logs(configuration: str) -> bool:
    """Return whether the role limits the logs of a server with this ``configuration`` text, which is empty if new.

    Any other server would have to restart for that, which nobody has asked for.
    """
    return not configuration or any(_archive_pattern(name) in configuration for name in _PLACES)


def add_log_limits(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the operator's ``settings``, with rotated files for each log that they do not direct somewhere else."""
    result = dict(settings)
    for name in _list_undirected_logs(settings):
        block = result
        for key in _PLACES[name]:
            block[key] = dict(block.get(key) or {})
            block = block[key]
        block["appenders"] = [_build_appender(name)]
    return result


def warn_of_unlimited_logs(servers: Sequence[str], settings: Mapping[str, Any]) -> list[str]:
    """Return a warning with the setting that limits the logs of these ``servers``, unless the operator directs them."""
    undirected = _list_undirected_logs(settings)
    if not servers or not undirected:
        return []
    setting = {key: value for key, value in add_log_limits({}).items() if _is_place_of(key, undirected)}
    return [
        f"TimeLock's logs are not limited on {', '.join(servers)}: a server writes up to 500 MB a day, even without a"
        " client, and can fill its own disk. To limit them (a rolling restart), add this to timelock_server_settings:"
        f" {json.dumps(setting)}"
    ]


def _is_place_of(key: str, logs: Sequence[str]) -> bool:
    return any(_PLACES[name][0] == key for name in logs)


def _list_undirected_logs(settings: Mapping[str, Any]) -> list[str]:
    return [name for name, place in _PLACES.items() if not _is_directed(settings, place)]


def _is_directed(settings: Mapping[str, Any], place: Sequence[str]) -> bool:
    """Return whether the ``settings`` say where the log at this ``place`` goes. What is no block stays as it is."""
    block: Any = settings
    for key in place:
        block = block.get(key) or {}
        if not isinstance(block, Mapping):
            return True
    return "appenders" in block or block.get("type") == "external"


def _build_appender(name: str) -> dict[str, object]:
    return {
        "type": "file",
        "currentLogFilename": f"var/log/{name}.log",
        "archivedLogFilenamePattern": _archive_pattern(name),
        "maxFileSize": _FILE_SIZE,
        "archivedFileCount": _ARCHIVED_FILES,
        # Requests would wait while a full file is compressed, and a leader that stalls for 2 s loses its place. The
        # service's log needs no such setting: it drops all but warnings and errors before its queue is full.
        **({"neverBlock": True} if name == _REQUEST_LOG else {}),
    }


def _archive_pattern(name: str) -> str:
    # With a date in the pattern, archivedFileCount would count days, and not files.
    return f"var/log/{name}-%i.log.gz"
