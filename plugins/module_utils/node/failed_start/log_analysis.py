# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the log entry that explains a service's failure, and counts the service's crashes in its log."""

from __future__ import annotations

import re

from .entries import ERROR, INFO, WARN, LogEntry

ERROR_KEYWORD = re.compile(r"\b(ERROR|FATAL|SEVERE)\b|Caused by|(?<![\w.$])[\w.$]*(Exception|\wError)\b(?!=)")
CONFIG_ERROR_HEADING = re.compile(r"(?<!\S)(\S+) has (?:an error|the following errors):$")
"""The line with which Dropwizard begins its list of errors in a configuration file."""
_FAILURE_KEYWORD = re.compile(r"\b(fail(ed|ure|s)?|cannot|could not|unable|refused|exception)\b", re.IGNORECASE)
_HARMLESS_MESSAGE = re.compile(
    r"PostgresDdlTable\W+Assertion with exception!|Leadership was not gained|Failed to (teach learner|report feedback)"
)
"""Log messages that look like failures and are harmless.

AtlasDB 0.905.0 logs the first at each start on PostgreSQL 15, and healthy nodes log the others under load.
"""
_REQUEST_ERROR = re.compile(r"Error handling a request")
_STARTING_LINE = re.compile(r"ServerFactory\W+Starting |HikariDataSource\W.* - Starting\.\.\.")
_JETTY_STARTED = re.compile(r"\bServer\W+Started\b")
_STARTED_LINE = re.compile(rf"now returning a transaction manager|{_JETTY_STARTED.pattern}")
_SHUTDOWN_LINE = re.compile(r"\b([Ss]topped|Shutdown (initiated|completed))\b")
INITIALIZER_STEP = re.compile(r"\b(Attempting to initialize|Failed to initialize|Initialized) (\S+) on the attempt ")
"""The messages of AtlasDB's AsyncInitializer, which are all INFO. A JSON log names the part in a parameter."""
_INITIALIZED_PART = re.compile(r"\bclassName=(\S+)")
_RETRIED_CALL = re.compile(r"Retrying call after failure")
"""The INFO message with which a client repeats a call to TimeLock. It fills the log for a minute before any other."""
_SURVIVED_SECONDS = 120
"""How long a process must go on logging after an error for that error not to count as the cause of its end."""


def find_cause_entry(entries: list[LogEntry], is_running: bool, is_restarted: bool) -> LogEntry | None:
    """Return the last logged error that the service has not recovered from, or else the last warning of a failure.

    If it ``is_restarted`` over and over, its last start may not have come to the error yet, so the one before counts.
    What a waiting client fails at comes first, since all else fails because of it.
    """
    failures = [entry for entry in find_unfinished_initializations(entries) if entry.lines[1:]] if is_running else []
    if first_hand := [entry for entry in failures if not _is_consequence(entry)]:
        return first_hand[-1]
    bounds = [_STARTED_LINE] if is_restarted else [_STARTED_LINE, _STARTING_LINE]
    passed = [
        at
        for at, entry in enumerate(entries)
        if _is_below_warning(entry) and any(b.search(entry.lines[0]) for b in bounds)
    ]
    recent = [entry for entry in entries[max(passed, default=0) :] if not _HARMLESS_MESSAGE.search(entry.lines[0])]
    recent = recent if is_running else _drop_nonfatal_entries(recent)
    errors = [
        entry
        for entry in recent
        if entry.level == ERROR or (not entry.level and any(map(_mentions_error, entry.lines)))
    ]
    warnings = [entry for entry in recent if entry.level == WARN and any(map(_mentions_error_or_failure, entry.lines))]
    cause = next(reversed(errors or warnings or failures), None)
    if is_running and (cause is None or _is_consequence(cause)):
        return next((entry for entry in reversed(recent) if _RETRIED_CALL.search(entry.lines[0])), cause)
    return cause


def _is_consequence(entry: LogEntry) -> bool:
    """Return whether the ``entry`` only says that something else is not ready."""
    return any("NotInitializedException" in line for line in entry.lines)


def find_unfinished_initializations(entries: list[LogEntry]) -> list[LogEntry]:
    """Return an entry for each part of an AtlasDB client that is not ready yet: its last failure, or its attempt."""
    unfinished: dict[str, LogEntry] = {}
    for entry in entries:
        if step := INITIALIZER_STEP.search(entry.lines[0]):
            named = _INITIALIZED_PART.search(entry.lines[0])
            part = named[1] if named else step[2]
            if step[1] == "Initialized":
                unfinished.pop(part, None)
            elif step[1] == "Failed to initialize" or part not in unfinished:
                unfinished[part] = entry
    return list(unfinished.values())


def _drop_nonfatal_entries(entries: list[LogEntry]) -> list[LogEntry]:
    """Return the log entries that may explain a process's exit, dropping those after which it kept working.

    It has survived all before a request that it has served, or before any request with which its log ends. Once it
    serves, it does not end of a warning or of one request's error.
    """
    own = [entry for entry in entries if not entry.is_systemd_message]
    if own and own[-1].status:
        return []
    end = max((entry.at or 0.0 for entry in entries), default=0.0)
    suspects: list[LogEntry] = []
    serves = False
    for entry in own:
        head = entry.lines[0]
        serves = bool(entry.status or _JETTY_STARTED.search(head) or (serves and not _STARTING_LINE.search(head)))
        is_old = entry.at is not None and entry.at < end - _SURVIVED_SECONDS
        if entry.is_successful_request:
            suspects.clear()
        elif not (is_old or _REQUEST_ERROR.search(head) or (serves and entry.level == WARN)):
            suspects.append(entry)
    return suspects


def find_trailing_output(entries: list[LogEntry]) -> LogEntry | None:
    """Return the plain output of a script or the JVM that follows the last log entry; None if it is a normal stop.

    In logback's layout a trace that is printed past the log looks like a part of the entry before it.
    """
    last = next((entry for entry in reversed(entries) if not entry.is_systemd_message), None)
    if last and last.level == INFO and not _mentions_error_or_failure(last.lines[0]):
        return last if any(map(_mentions_error, last.lines[1:2])) else None
    return last if last and not last.level and not _SHUTDOWN_LINE.search(last.lines[-1]) else None


def count_crashes(began: float, entries: list[LogEntry]) -> int:
    """Count a service's crashes in its log: the starts after its last clean shutdown and before the time ``began``."""
    starts: list[str] = []
    for entry in entries:
        if entry.at is not None and entry.at < began and _is_below_warning(entry):
            head = entry.lines[0]
            if _SHUTDOWN_LINE.search(head):
                starts.clear()
            elif _STARTED_LINE.search(head):
                starts.append(head)
    # AtlasDB and Jetty each log the same start.
    jetty_starts = sum(1 for line in starts if _JETTY_STARTED.search(line))
    return max(jetty_starts, len(starts) - jetty_starts)


def _is_below_warning(entry: LogEntry) -> bool:
    return entry.level not in (ERROR, WARN)


def _mentions_error(line: str) -> bool:
    return bool(ERROR_KEYWORD.search(line) or CONFIG_ERROR_HEADING.search(line))


def _mentions_error_or_failure(line: str) -> bool:
    return bool(ERROR_KEYWORD.search(line) or _FAILURE_KEYWORD.search(line))
