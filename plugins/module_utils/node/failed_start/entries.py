# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The entries of a log, each with its level, its time and its stack trace.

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
_LEVELS = {
    **dict.fromkeys((ERROR, "FATAL", "SEVERE"), ERROR),
    **dict.fromkeys((WARN, "WARNING"), WARN),
    **dict.fromkeys((INFO, "DEBUG", "TRACE"), INFO),
}
_LEVEL = re.compile(rf"(?:\W*|(?:\S+ +\| |\[[^\]]*\] *)+|.{{0,60}}?\d\d:\d\d:\d\d.{{0,120}}?)\b({'|'.join(_LEVELS)})\b")
_TIME = re.compile(r".{0,80}?(?:(\d{4}-\d\d-\d\d)[T ])?(?<![\d:])(\d\d:\d\d:\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:?\d\d)?")
_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_OF_A_COLLECTOR = re.compile(
    r"[a-z][\w.-]* +\| |@[0-9a-f]{24} |\d{4}-\d\d-\d\d_\S+ |\d{4}-\S+ std(?:out|err) [FP] "
    r"|(?:[A-Z][a-z]{2} [ \d]\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) \S+ [\w.@-]+\[\d+\]: "
)
"""What Docker Compose, multilog, svlogd, a container runtime and syslog put before each line."""
_GOES_ON = re.compile(r"\s|!|Caused by")
_OF_A_PLAIN_TRACE = re.compile(r"\t|Caused by")
_THROWN = re.compile(r"(?!java\.lang\.OutOfMemoryError)(\w+\.)+[\w$]*(Exception|Error|Throwable)(:|$)")
_DROPWIZARD = re.compile(r"[A-Z]+ +\[\d{4}-")
_OF_SYSTEMD = re.compile(r"(Start|Stopp)(ing|ed) |Failed to start \S+\.service|\S+\.service: (?!Failed (at|to) )")
_REQUEST = re.compile(r'"[A-Z]{3,7} \S+(?: HTTP/[\d.]+)?" (\d{3})\b')
_PLACEHOLDER = re.compile(r"\{(throwable\w+)\}")
_DAY = 86400
_ZONE_STEP, _FARTHEST_ZONE = 900, 14 * 3600
_FLUSH_SECONDS = 5


@dataclass(frozen=True)
class Entry:
    """``level`` is ERROR, WARN, INFO or empty. ``at`` is the Unix time; None if it tells none.

    ``status`` is that of the answer, if the entry is one of a request log.
    """

    level: str
    at: float | None
    lines: list[str]
    status: int | None = None

    @property
    def is_of_systemd(self) -> bool:
        return bool(_OF_SYSTEMD.match(self.lines[0]))

    @property
    def is_served(self) -> bool:
        """Whether it is a request that has succeeded."""
        return self.status is not None and self.status < 400


@dataclass(frozen=True)
class _Stamp:
    """A time as it is written, in ``seconds`` as if that were UTC. Without a date it is less than a day."""

    seconds: float
    has_zone: bool


@dataclass
class _Draft:
    """An entry while it is read. ``end`` is the number of its last line.

    ``has_plain_traces`` is False for Dropwizard's layouts, where a trace as Java prints it is no part of the entry.
    """

    end: int
    level: str
    stamp: _Stamp | None
    lines: list[str]
    status: int | None = None
    has_plain_traces: bool = False


def entries_of(text: str, written_at: float | None = None) -> list[Entry]:
    """The entries of ``text``. ``written_at``, the time of its last line, tells the zone and the date of its times."""
    drafts = sorted(_split(text), key=lambda one: one.end)
    times = _times([one.stamp for one in drafts], written_at)
    return [Entry(one.level, at, one.lines, one.status) for one, at in zip(drafts, times)]


def _read_lines(text: str) -> Iterator[tuple[str, _Stamp | None]]:
    """Yield each line that is not blank, as the service has written it, and the time that a collector has given it."""
    for line in _COLOUR.sub("", text).splitlines():
        prefix = _OF_A_COLLECTOR.match(line)
        own = line[prefix.end() :].replace("#011", "\t") if prefix else line  # as rsyslog writes a tab
        if own.strip():
            yield own, prefix and _stamp(prefix[0])


def _split(text: str) -> list[_Draft]:
    """Group the lines. Other threads write requests and entries, also into the middle of a trace that is printed."""
    drafts: list[_Draft] = []
    last = printed = None  # the last entry that is no request, and the last one without a level
    in_key = False
    for number, (line, collected_at) in enumerate(_read_lines(text)):
        record = _record(line)
        if status := _read_status(line, record):
            drafts.append(_Draft(number, INFO, None, [line], status))
        elif record:
            drafts.append(last := _Draft(number, *_of_json(record)))
        else:
            level, stamp = _level(line), _stamp(line)
            owner = None
            if last and not level:
                # A private key is masked only as a whole.
                owner = last if in_key else _find_owner(line, bool(stamp or drafts[-1].status), last, printed)
            if owner:
                owner.lines.append(line)
                owner.end = number
            else:
                has_plain_traces = bool(level and stamp and not _DROPWIZARD.match(line))
                drafts.append(last := _Draft(number, level, collected_at or stamp, [line], None, has_plain_traces))
                printed = printed if level else last
            in_key = "-----END" not in line and (in_key or "-----BEGIN" in line)
    return drafts


def _find_owner(line: str, may_be_new: bool, last: _Draft, printed: _Draft | None) -> _Draft | None:
    """Return the entry that a ``line`` without a level continues, or None if it begins one."""
    if _OF_A_PLAIN_TRACE.match(line):
        return printed if printed and not last.has_plain_traces else last
    is_its_trace = last.has_plain_traces and len(last.lines) == 1 and _THROWN.match(line)
    return last if is_its_trace or _GOES_ON.match(line) or not (may_be_new or last.level) else None


def _read_status(line: str, record: dict[str, Any] | None) -> int | None:
    """Return the HTTP status of a line of a request log, in text or as the JSON ``record``; None for any other line."""
    if record:
        status = record.get("status")
        return status if isinstance(status, int) and "method" in record and "level" not in record else None
    found = _REQUEST.search(line)
    if not found or _GOES_ON.match(line) or _THROWN.match(line) or _level(line[: found.start()]) in (ERROR, WARN):
        return None  # an error may quote a request
    return int(found[1])


def _level(line: str) -> str:
    if _OF_SYSTEMD.match(line):
        return INFO
    found = None if line.startswith(("!", "\t", "Caused by")) else _LEVEL.match(line)
    return _LEVELS[found[1]] if found else ""


def _record(line: str) -> dict[str, Any] | None:
    with contextlib.suppress(ValueError, RecursionError):  # it is text
        if line.startswith("{"):
            record = json.loads(line)
            payload = record.get("payload")  # Palantir's wrapped.1
            inner = payload.get("serviceLogV1") if isinstance(payload, dict) else None
            return inner if isinstance(inner, dict) else record
    return None


def _of_json(record: dict[str, Any]) -> tuple[str, _Stamp | None, list[str]]:
    """A record without a level is a metric or the like. Of ``unsafeParams`` only a trace's messages are told."""

    def first(*keys: str) -> Any:
        return next((record[key] for key in keys if record.get(key)), "")

    level = str(first("level", "log.level", "severity") or INFO).upper()
    safe, unsafe = (one if isinstance(one, dict) else {} for one in (first("params"), first("unsafeParams")))
    trace = str(first("exception", "stacktrace", "stack_trace", "error.stack_trace"))
    trace = _PLACEHOLDER.sub(lambda name: str({**safe, **unsafe}.get(name[1], name[0])), trace)
    said = [first("message", "type"), *(f"{key}={safe[key]}" for key in safe if not key.startswith("throwable"))]
    logger = first("logger", "origin", "logger_name")
    head = f"{level} {f'{logger}: ' if logger else ''}{' '.join(map(str, said))}"
    moment = first("timestamp", "time", "@timestamp")
    stamp = _Stamp(moment / 1000, True) if isinstance(moment, int) else _stamp(str(moment))
    return _LEVELS.get(level, INFO), stamp, f"{head}\n{trace}".splitlines()


def _stamp(line: str) -> _Stamp | None:
    if found := _TIME.match(line):
        day, clock, fraction, zone = found.groups()
        with contextlib.suppress(ValueError, OverflowError):  # it is no time
            moment = datetime.strptime(f"{day or '1970-01-01'} {clock}{zone or 'Z'}", "%Y-%m-%d %H:%M:%S%z")
            return _Stamp(moment.timestamp() + float(f"0.{fraction or 0}"), bool(zone))
    return None


def _times(stamps: list[_Stamp | None], written_at: float | None) -> list[float | None]:
    end = (written_at or time.time()) + _FLUSH_SECONDS
    last = next(filter(None, reversed(stamps)), None)
    zones = _zones(last, written_at) if last else []
    times: list[float | None] = []
    for stamp in stamps:
        if stamp is None:
            times.append(None)
        else:
            moments = [stamp.seconds - zone for zone in ([0.0] if stamp.has_zone else zones)]
            times.append(max(one if stamp.seconds >= _DAY else end - (end - one) % _DAY for one in moments))
    return times


def _zones(last: _Stamp, written_at: float | None) -> list[float]:
    """By how many seconds the log's clock may be ahead: as its ``last`` time shows, else as UTC's or the host's."""
    if written_at is not None:
        ahead = last.seconds - written_at if last.seconds >= _DAY else (last.seconds - written_at) % _DAY - _DAY
        zone = round(ahead / _ZONE_STEP) * _ZONE_STEP
        if abs(ahead - zone) <= _FLUSH_SECONDS and (abs(zone) <= _FARTHEST_ZONE or last.seconds < _DAY):
            return [zone]
    local = datetime.now(timezone.utc).astimezone().utcoffset()
    return [0.0, local.total_seconds() if local else 0.0]
