# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What this collection writes down on a TimeLock server. Runs there: standard library, Python 3.9."""

from __future__ import annotations

import hashlib
import json
import os

from ..node.files.disk import flush_folder

NAME = "cluster.json"
"""The record's file in the server's root, outside the data directories."""

FOUNDING = "founding"
"""The state of a server that was told to start as new, with all others; not all have started yet."""
FOUNDED = "founded"
"""All servers have started."""
SERVING = "serving"
"""All servers have started, and this one was seen to keep its timestamps over a restart."""

_ONE_AT_A_TIME = "This step changed nothing. Wait until the other run on these servers has ended."


def read(root: str) -> dict | None:
    """The record, or None. Raises ValueError if it is unreadable, since the state must not be guessed."""
    path = os.path.join(root, NAME)
    try:
        with open(path, encoding="utf-8") as file:
            record = json.load(file)
    except FileNotFoundError:
        return None
    except ValueError:
        record = {}
    if not isinstance(record, dict) or not {"state", "cluster", "members", "version"} <= set(record):
        raise ValueError(f"The record {path} is damaged, so the server's state is unknown.")
    return record


def renewed(before: dict | None, wanted: dict) -> dict:
    """The record that ``wanted`` (the module's options) leads to; what is known of the last start stays.

    Raises ValueError where another run has written since this one looked: a server that has started would count as new.
    """
    if before and before["cluster"] != wanted["cluster"]:
        raise ValueError(
            f"Another run has bootstrapped the cluster {before['cluster']} here since this run checked."
            f" {_ONE_AT_A_TIME}"
        )
    if before and before["state"] != FOUNDING and wanted["state"] == FOUNDING:
        raise ValueError(f"Another run has started this server since this run checked it. {_ONE_AT_A_TIME}")
    after = {**(before or {}), **{key: wanted[key] for key in ("state", "cluster", "members", "version")}}
    if wanted["state"] == SERVING:
        after.update(fresh=wanted["fresh"], files=fingerprints(wanted["files"]))
    return {**after, "java_home": wanted["java_home"]} if wanted.get("java_home") else after


def public(record: dict | None) -> dict | None:
    """The record without hashes, by which a short password in a file could be guessed."""
    return record and {key: value for key, value in record.items() if key != "files"}


def write(root: str, record: dict, name: str = NAME) -> None:
    """Write ``record`` durably and atomically."""
    path = os.path.join(root, name)
    partial = f"{path}.partial"
    descriptor = os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
    with os.fdopen(descriptor, "w", encoding="utf-8") as file:
        json.dump(record, file, indent=2, sort_keys=True)
        file.write("\n")
        file.flush()
        os.fsync(file.fileno())
    os.replace(partial, path)
    flush_folder(root)


def changed(record: dict | None, files: list[str]) -> list[str]:
    """The ``files`` that have changed since the last start, plus files of that start that are no longer listed."""
    now, before = fingerprints(files), (record or {}).get("files") or {}
    return sorted(path for path in {*now, *before} if now.get(path) != before.get(path))


def fingerprints(files: list[str]) -> dict:
    """The hash of each file; None where there is none."""
    return {path: _fingerprint(path) for path in files}


def _fingerprint(path: str) -> str | None:
    try:
        with open(path, "rb") as file:
            return hashlib.sha256(file.read()).hexdigest()
    except FileNotFoundError:
        return None
