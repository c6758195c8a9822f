# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a log's entries tell of a service: which one is a cause, and how often the service has crashed."""

from __future__ import annotations

import re

from .entries import ERROR, INFO, WARN, Entry

TELLING = re.compile(r"\b(ERROR|FATAL|SEVERE)\b|Caused by|(?<![\w.$])[\w.$]*(Exception|\wError)\b(?!=)")
REFUSED_FILE = re.compile(r"(?<!\S)(\S+) has (?:an error|the following errors):$")
"""The line with which Dropwizard begins its objections to a configuration file."""
_FAILURE = re.compile(r"\b(fail(ed|ure|s)?|cannot|could not|unable|refused|exception)\b", re.IGNORECASE)
_ORDINARY = re.compile(
    r"PostgresDdlTable\W+Assertion with exception!|Leadership was not gained|Failed to (teach learner|report feedback)"
)
"""AtlasDB 0.905.0 logs the first at each start on PostgreSQL 15, and healthy nodes log the others under load."""
_OF_A_REQUEST = re.compile(r"Error handling a request")
_BEGINS = re.compile(r"ServerFactory\W+Starting |HikariDataSource\W.* - Starting\.\.\.")
_SERVES = re.compile(r"\bServer\W+Started\b")
_IS_UP = re.compile(rf"now returning a transaction manager|{_SERVES.pattern}")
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
    left = left if is_running else _drop_survived(left)
    errors = [one for one in left if one.level == ERROR or (not one.level and any(map(_tells_of_error, one.lines)))]
    warnings = [one for one in left if one.level == WARN and any(map(_tells_of_failure, one.lines))]
    return next(reversed(errors or warnings), None)


def _drop_survived(entries: list[Entry]) -> list[Entry]:
    """Return those ``entries`` of a process that has ended which it may have ended of.

    It has survived all before a request that it has served, or before any request with which its log ends. Once it
    serves, it does not end of a warning or of one request's error.
    """
    own = [one for one in entries if not one.is_of_systemd]
    if own and own[-1].status:
        return []
    end = max((one.at or 0.0 for one in entries), default=0.0)
    left: list[Entry] = []
    serves = False
    for one in own:
        head = one.lines[0]
        serves = bool(one.status or _SERVES.search(head) or (serves and not _BEGINS.search(head)))
        is_old = one.at is not None and one.at < end - _SURVIVED_SECONDS
        if one.is_served:
            left.clear()
        elif not (is_old or _OF_A_REQUEST.search(head) or (serves and one.level == WARN)):
            left.append(one)
    return left


def last_words(entries: list[Entry]) -> Entry | None:
    """What a script or the JVM has printed after the service's last entry, unless that tells of a stop.

    In logback's layout a trace that is printed past the log looks like a part of the entry before it.
    """
    last = next((one for one in reversed(entries) if not one.is_of_systemd), None)
    if last and last.level == INFO and not _tells_of_failure(last.lines[0]):
        return last if any(map(_tells_of_error, last.lines[1:2])) else None
    return last if last and not last.level and not _STOPS.search(last.lines[-1]) else None


def crashes_before(began: float, entries: list[Entry]) -> int:
    """How often the service came up before the Unix time ``began``, and since its last orderly stop."""
    starts: list[str] = []
    for one in entries:
        if one.at is not None and one.at < began and _is_chatter(one):
            starts = [] if _STOPS.search(one.lines[0]) else [*starts, *filter(_IS_UP.search, one.lines[:1])]
    # AtlasDB and Jetty each log the same start.
    of_jetty = sum(1 for line in starts if _SERVES.search(line))
    return max(of_jetty, len(starts) - of_jetty)


def _is_chatter(entry: Entry) -> bool:
    return entry.level not in (ERROR, WARN)


def _tells_of_error(line: str) -> bool:
    return bool(TELLING.search(line) or REFUSED_FILE.search(line))


def _tells_of_failure(line: str) -> bool:
    return bool(TELLING.search(line) or _FAILURE.search(line))
