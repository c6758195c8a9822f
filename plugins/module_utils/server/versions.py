# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Versions of the TimeLock server: which are safe, and which upgrades and downgrades are allowed."""

from __future__ import annotations

from ..client_config.versions import parse_version
from ..refusal import Refusal

PACKAGED = "palantir-"
"""The prefix of a version that counts as Palantir's own packages do. All numbers in this file are tags of AtlasDB."""

OLDEST = (0, 211, 2)
"""Older servers do not list their namespaces, and the collection recognises a server by that list."""

ISSUES_ONCE = (0, 643, 0)
"""In older versions a race can issue a timestamp twice."""

SQLITE_COUNTS = (0, 224, 2)
"""From this version on, the Paxos log is in SQLite, and the files in the data directory no longer grow."""

CLUSTER_IN_RUNTIME = (0, 409, 0)

_TOO_OLD_ADVICE = "Set timelock_server_version to 0.643.0 or later, with the package and checksum of that version."
_NOT_BELOW = (
    ((0, 218, 4), "that version moves the Paxos logs to SQLite, which an older server does not read"),
    (SQLITE_COUNTS, "an older server would continue from outdated files, and issue timestamps again"),
    ((0, 253, 1), "the server would not start after the next upgrade, because its files and SQLite would disagree"),
    ((0, 370, 0), "older versions can issue the same timestamps twice"),
    (ISSUES_ONCE, "older versions can issue the same timestamps twice"),
    ((0, 979, 0), "in older versions a leader can answer most requests with 503"),
    ((0, 1000, 0), "in older versions a namespace can be unusable until the next election"),
)


def server_version(text: str) -> tuple:
    """The three numbers of a TimeLock version. Raises Refusal ``config-version-unknown``."""
    if isinstance(text, str) and text.startswith(PACKAGED):
        found = f"{text} is a version of Palantir's TimeLock package, which does not determine the format of its files."
        do = "Set timelock_server_version to the AtlasDB version in the name of the package's atlasdb-client jar."
        raise Refusal("config-version-unknown", found, do)
    return parse_version(text, "TimeLock", "Set timelock_server_version to a version such as 0.1175.0.")


def installable(version: str) -> tuple:
    """The three numbers of a version that can be installed. Raises Refusal ``timelock-too-old`` for any other."""
    numbers = server_version(version)
    if numbers < OLDEST:
        found = f"TimeLock {version} cannot list its namespaces, so the role does not install it."
        raise Refusal("timelock-too-old", found, _TOO_OLD_ADVICE)
    return numbers


def require_trusted(version: str, accept_old: str) -> None:
    """Refuse a version that can issue a timestamp twice (``timelock-too-old``), unless ``accept_old`` has a reason."""
    if installable(version) < ISSUES_ONCE and not accept_old:
        raise Refusal("timelock-too-old", f"TimeLock {version} can issue a timestamp twice.", _TOO_OLD_ADVICE)


def change(before: str | None, after: str) -> str:
    """``none``, ``upgrade`` or ``downgrade`` from one version to another.

    Raises Refusal ``server-downgrade`` where an older server cannot go on from what the newer one has written, or lacks
    a fix without which timestamps or locks are in danger.
    """
    to = server_version(after)
    if before is None:
        return "none"
    since = server_version(before)
    for limit, why in reversed(_NOT_BELOW):
        if to < limit <= since:
            crossed = ".".join(map(str, limit))
            raise Refusal("server-downgrade", f"The downgrade from {before} to {after} crosses {crossed}: {why}.")
    if to == since:
        return "none"
    return "upgrade" if to > since else "downgrade"
