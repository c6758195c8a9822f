# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses a service's log into entries, each with its level, its time and its stack trace.

The layouts are Dropwizard's (text and JSON), Palantir's JSON service log, and logback's, with the level before or after
the time. What a script or the JVM prints between them has no level. A request log may share their file.
"""

from __future__ import annotations

import contextlib
import json
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any

ERROR, WARN, INFO = "ERROR", "WARN", "INFO"
_LEVELS_BY_NAME = {
    **dict.fromkeys((ERROR, "FATAL", "SEVERE"), ERROR),
    **dict.fromkeys((WARN, "WARNING"), WARN),
    **dict.fromkeys((INFO, "DEBUG", "TRACE"), INFO),
}
_LEVEL_PATTERN = re.compile(
    rf"(?:\W*|(?:\S+ +\| |\[[^\]]*\] *)+|.{{0,60}}?\d\d:\d\d:\d\d.{{0,120}}?)\b({'|'.join(_LEVELS_BY_NAME)})\b"
)
_TIME_PATTERN = re.compile(
    r".{0,80}?(?:(\d{4}-\d\d-\d\d)[T ])?(?<![\d:])(\d\d:\d\d:\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:?\d\d)?"
)
_ANSI_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_COLLECTOR_PREFIX = re.compile(
    r"[a-z][\w.-]* +\| |@[0-9a-f]{24} |\d{4}-\d\d-\d\d_\S+ |\d{4}-\S+ std(?:out|err) [FP] "
    r"|(?:[A-Z][a-z]{2} [ \d]\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) \S+ [\w.@-]+\[\d+\]: "
)
"""The prefix that Docker Compose, multilog, svlogd, a container runtime or syslog puts before each log line."""
_CONTINUATION = re.compile(r"\s|!|Caused by")
_PLAIN_TRACE_LINE = re.compile(r"\t|Caused by")
_EXCEPTION_LINE = re.compile(r"(?!java\.lang\.OutOfMemoryError)(\w+\.)+[\w$]*(Exception|Error|Throwable)(:|$)")
_DROPWIZARD_LINE = re.compile(r"[A-Z]+ +\[\d{4}-")
_SYSTEMD_MESSAGE = re.compile(r"(Start|Stopp)(ing|ed) |Failed to start \S+\.service|\S+\.service: (?!Failed (at|to) )")
_HTTP_REQUEST = re.compile(r'"[A-Z]{3,7} \S+(?: HTTP/[\d.]+)?" (\d{3})\b')
_THROWABLE_PLACEHOLDER = re.compile(r"\{(throwable\w+)\}")
_FIELD_PATTERNS = (
    ("level", re.compile(rf"({'|'.join(_LEVELS_BY_NAME)})\Z")),
    ("timestamp", re.compile(r"\d{13}\Z|\d{4}-\d\d-\d\d[T ]\S+\Z")),
    ("exception", re.compile(r"(?s).*\n\tat ")),
    ("logger", re.compile(r"(\w+\.)+[A-Z][\w$]*\Z")),
)
_MESSAGE_KEY = re.compile("message|msg", re.IGNORECASE)
_DAY_SECONDS = 86400
_ZONE_STEP_SECONDS, _MAX_ZONE_SECONDS = 900, 14 * 3600
_FLUSH_SECONDS = 5


@dataclass(frozen=True)
class LogEntry:
    """One entry of a service's log, with the lines of its stack trace.

    ``level`` is ERROR, WARN, INFO or empty. ``at`` is the Unix time; None if the entry has none. ``status`` is the HTTP
    status, if the entry is one of a request log.
    """

    level: str
    at: float | None
    lines: list[str]
    status: int | None = None

    @property
    def is_systemd_message(self) -> bool:
        return bool(_SYSTEMD_MESSAGE.match(self.lines[0]))

    @property
    def is_successful_request(self) -> bool:
        """Whether the log entry is an HTTP request that has succeeded."""
        return self.status is not None and self.status < 400


@dataclass(frozen=True)
class _LogTime:
    """A log line's timestamp in ``seconds`` since 1970, read as UTC if it names no time zone.

    A timestamp without a date counts from midnight.
    """

    seconds: float
    has_zone: bool


@dataclass
class _PartialLogEntry:
    """A log entry whose lines are still being collected. ``end`` is the number of its last line.

    ``has_plain_traces`` is False for Dropwizard's layouts, where a trace as Java prints it is no part of the entry.
    """

    end: int
    level: str
    stamp: _LogTime | None
    lines: list[str]
    status: int | None = None
    has_plain_traces: bool = False


def parse_log(text: str, written_at: float | None = None) -> list[LogEntry]:
    """Parse a log's ``text`` into entries, each with its level, time and stack trace.

    ``written_at`` is the Unix time of the last line. It supplies the time zone and date that the lines lack.
    """
    drafts = sorted(_group_lines(text), key=lambda draft: draft.end)
    times = _convert_to_unix_times([draft.stamp for draft in drafts], written_at)
    return [LogEntry(draft.level, at, draft.lines, draft.status) for draft, at in zip(drafts, times)]


def _read_lines(text: str) -> Iterator[tuple[str, _LogTime | None]]:
    """Yield each non-blank log line without a log collector's prefix, and the time in that prefix, if any."""
    for line in _ANSI_COLOUR.sub("", text).splitlines():
        prefix = _COLLECTOR_PREFIX.match(line)
        own = line[prefix.end() :].replace("#011", "\t") if prefix else line  # as rsyslog writes a tab
        if own.strip():
            yield own, prefix and _parse_time(prefix[0])


def _group_lines(text: str) -> list[_PartialLogEntry]:
    """Group a log's lines into entries.

    Other threads write requests and entries, also into the middle of a stack trace that is printed.
    """
    drafts: list[_PartialLogEntry] = []
    last = printed = None  # the last entry that is no request, and the last one without a level
    in_key = False
    for number, (line, collected_at) in enumerate(_read_lines(text)):
        record = _parse_json_line(line)
        if status := _parse_http_status(line, record):
            drafts.append(_PartialLogEntry(number, INFO, None, [line], status))
        elif record:
            drafts.append(last := _PartialLogEntry(number, *_unpack_json_record(record)))
        else:
            level, stamp = _parse_level(line), _parse_time(line)
            owner = None
            if last and not level:
                # A private key is masked only as a whole.
                owner = last if in_key else _find_continued_entry(line, bool(stamp or drafts[-1].status), last, printed)
            if owner:
                owner.lines.append(line)
                owner.end = number
            else:
                has_plain_traces = bool(level and stamp and not _DROPWIZARD_LINE.match(line))
                drafts.append(
                    last := _PartialLogEntry(number, level, collected_at or stamp, [line], None, has_plain_traces)
                )
                printed = printed if level else last
            in_key = "-----END" not in line and (in_key or "-----BEGIN" in line)
    return drafts


def _find_continued_entry(
    line: str, may_be_new: bool, last: _PartialLogEntry, printed: _PartialLogEntry | None
) -> _PartialLogEntry | None:
    """Return the log entry that a ``line`` without a level continues, or None if the line begins a new one."""
    if _PLAIN_TRACE_LINE.match(line):
        return printed if printed and not last.has_plain_traces else last
    begins_trace = last.has_plain_traces and len(last.lines) == 1 and _EXCEPTION_LINE.match(line)
    return last if begins_trace or _CONTINUATION.match(line) or not (may_be_new or last.level) else None


def _parse_http_status(line: str, record: dict[str, Any] | None) -> int | None:
    """Return the HTTP status of a line of a request log, in text or as the JSON ``record``; None for any other line."""
    if record:
        status = record.get("status")
        return status if isinstance(status, int) and "method" in record and "level" not in record else None
    found = _HTTP_REQUEST.search(line)
    if (
        not found
        or _CONTINUATION.match(line)
        or _EXCEPTION_LINE.match(line)
        or _parse_level(line[: found.start()]) in (ERROR, WARN)
    ):
        return None  # an error may quote a request
    return int(found[1])


def _parse_level(line: str) -> str:
    if _SYSTEMD_MESSAGE.match(line):
        return INFO
    found = None if line.startswith(("!", "\t", "Caused by")) else _LEVEL_PATTERN.match(line)
    return _LEVELS_BY_NAME[found[1]] if found else ""


def _parse_json_line(line: str) -> dict[str, Any] | None:
    with contextlib.suppress(ValueError, RecursionError):  # it is text
        if line.startswith("{"):
            record = json.loads(line)
            payload = record.get("payload")  # Palantir's wrapped.1
            inner = payload.get("serviceLogV1") if isinstance(payload, dict) else None
            return inner if isinstance(inner, dict) else record
    return None


def _unpack_json_record(record: dict[str, Any]) -> tuple[str, _LogTime | None, list[str]]:
    """Return the level, the time and the text lines of a JSON log record.

    A record without a level is a metric or the like. Of ``unsafeParams`` only a trace's messages are shown.
    """
    record = record if "origin" in record else {**_recognize_renamed_fields(record), **record}

    def get_first_value(*keys: str) -> Any:
        return next((record[key] for key in keys if record.get(key)), "")

    level = str(get_first_value("level", "log.level", "severity") or INFO).upper()
    safe, unsafe = (
        params if isinstance(params, dict) else {}
        for params in (get_first_value("params"), get_first_value("unsafeParams"))
    )
    trace = str(get_first_value("exception", "stacktrace", "stack_trace", "error.stack_trace"))
    trace = _THROWABLE_PLACEHOLDER.sub(lambda name: str({**safe, **unsafe}.get(name[1], name[0])), trace)
    parts = [
        get_first_value("message", "type"),
        *(f"{key}={safe[key]}" for key in safe if not key.startswith("throwable")),
    ]
    logger = get_first_value("logger", "origin", "logger_name")
    head = f"{level} {f'{logger}: ' if logger else ''}{' '.join(map(str, parts))}"
    moment = get_first_value("timestamp", "time", "@timestamp")
    stamp = _LogTime(moment / 1000, True) if isinstance(moment, int) else _parse_time(str(moment))
    return _LEVELS_BY_NAME.get(level, INFO), stamp, f"{head}\n{trace}".splitlines()


def _recognize_renamed_fields(record: dict[str, Any]) -> dict[str, Any]:
    """Return the fields of a JSON log record under Dropwizard's own names, whatever its customFieldNames call them."""
    found: dict[str, Any] = {}
    texts = {}
    for key, value in record.items():
        name = next((name for name, pattern in _FIELD_PATTERNS if pattern.match(str(value))), None)
        if name and not _MESSAGE_KEY.search(key):
            found.setdefault(name, value)
        elif isinstance(value, str) and "thread" not in key.lower():
            texts[key] = value
    key = max(texts, key=lambda key: (bool(_MESSAGE_KEY.search(key)), " " in texts[key], len(texts[key])), default="")
    return {**found, "message": texts.get(key)} if "level" in found else {}


def _parse_time(line: str) -> _LogTime | None:
    if found := _TIME_PATTERN.match(line):
        day, clock, fraction, zone = found.groups()
        with contextlib.suppress(ValueError, OverflowError):  # it is no time
            moment = datetime.strptime(f"{day or '1970-01-01'} {clock}{zone or 'Z'}", "%Y-%m-%d %H:%M:%S%z")
            return _LogTime(moment.timestamp() + float(f"0.{fraction or 0}"), bool(zone))
    return None


def _convert_to_unix_times(stamps: list[_LogTime | None], written_at: float | None) -> list[float | None]:
    end = (written_at or time.time()) + _FLUSH_SECONDS
    last = next(filter(None, reversed(stamps)), None)
    zones = _guess_utc_offsets(last, written_at) if last else []
    times: list[float | None] = []
    for stamp in stamps:
        if stamp is None:
            times.append(None)
        else:
            moments = [stamp.seconds - zone for zone in ([0.0] if stamp.has_zone else zones)]
            times.append(
                max(
                    moment if stamp.seconds >= _DAY_SECONDS else end - (end - moment) % _DAY_SECONDS
                    for moment in moments
                )
            )
    return times


def _guess_utc_offsets(last: _LogTime, written_at: float | None) -> list[float]:
    """Guess a log's time zone, as a list of possible UTC offsets in seconds.

    That is the offset between its ``last`` timestamp and ``written_at`` if it is plausible, and else 0 and the host's.
    """
    if written_at is not None:
        ahead = (
            last.seconds - written_at
            if last.seconds >= _DAY_SECONDS
            else (last.seconds - written_at) % _DAY_SECONDS - _DAY_SECONDS
        )
        zone = round(ahead / _ZONE_STEP_SECONDS) * _ZONE_STEP_SECONDS
        if abs(ahead - zone) <= _FLUSH_SECONDS and (abs(zone) <= _MAX_ZONE_SECONDS or last.seconds < _DAY_SECONDS):
            return [zone]
    local = datetime.now(timezone.utc).astimezone().utcoffset()
    return [0.0, local.total_seconds() if local else 0.0]
