# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a log's entries tell of a service: which one is a cause, and how often the service has crashed."""

from __future__ import annotations

import re

from .entries import ERROR, WARN, Entry

TELLING = re.compile(r"\b(ERROR|FATAL|SEVERE)\b|Caused by|(?<![\w.$])[\w.$]*(Exception|\wError)\b(?!=)")
_FAILURE = re.compile(r"\b(fail(ed|ure|s)?|cannot|could not|unable|refused|exception)\b", re.IGNORECASE)
_ORDINARY = re.compile(r"PostgresDdlTable\W+Assertion with exception!")
"""AtlasDB 0.905.0 logs this error at each start on PostgreSQL 15."""
_BEGINS = re.compile(r"ServerFactory\W+Starting |HikariDataSource\W.* - Starting\.\.\.")
_IS_UP = re.compile(r"now returning a transaction manager|\bServer\W+Started\b")
_STOPS = re.compile(r"\b([Ss]topped|Shutdown (initiated|completed))\b")
_SURVIVED_SECONDS = 120
"""A process that logs for longer than this after an error has not ended of it."""


def cause_among(entries: list[Entry], is_running: bool, is_restarted: bool) -> Entry | None:
    """The last error that the service has not got over; without one, the last warning of a failure.

    If it ``is_restarted`` over and over, its last start may not have come to the error yet, so the one before counts.
    """
    bounds = [_IS_UP] if is_restarted else [_IS_UP, _BEGINS]
    passed = [at for at, one in enumerate(entries) if _is_chatter(one) and any(b.search(one.lines[0]) for b in bounds)]
    left = [one for one in entries[max(passed, default=0) :] if not _ORDINARY.search(one.lines[0])]
    if not is_running:
        end = max((one.at or 0.0 for one in left), default=0.0)
        left = [one for one in left if one.at is None or one.at >= end - _SURVIVED_SECONDS]
    errors = [one for one in left if one.level == ERROR or (not one.level and any(map(TELLING.search, one.lines)))]
    warnings = [one for one in left if one.level == WARN and any(map(_tells_of_failure, one.lines))]
    return next(reversed(errors or warnings), None)


def last_words(entries: list[Entry]) -> Entry | None:
    """What a script or the JVM has printed after the service's last entry, unless that tells of a stop."""
    last = next((one for one in reversed(entries) if not one.is_of_systemd), None)
    return last if last and not last.level and not _STOPS.search(last.lines[-1]) else None


def crashes_before(began: float, entries: list[Entry]) -> int:
    """How often the service came up before the Unix time ``began``, and since its last orderly stop."""
    crashes = 0
    for one in entries:
        if one.at is not None and one.at < began and _is_chatter(one):
            crashes = 0 if _STOPS.search(one.lines[0]) else crashes + bool(_IS_UP.search(one.lines[0]))
    return crashes


def _is_chatter(entry: Entry) -> bool:
    return entry.level not in (ERROR, WARN)


def _tells_of_failure(line: str) -> bool:
    return bool(TELLING.search(line) or _FAILURE.search(line))
