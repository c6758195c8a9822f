# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Picks the one line of a log entry that says what went wrong."""

from __future__ import annotations

import os
import re

from . import kinds
from .kinds import FailureCause
from .log_analysis import CONFIG_ERROR_HEADING, ERROR_KEYWORD

_MAX_LINE_LENGTH = 100
"""The length above which a cause's line loses its exception's package, or all before its first error keyword."""
_MAX_SCANNED_LENGTH = 800
_EXCEPTION_LINE = re.compile(
    r'(?:(?P<link>Caused by|Causing|Wrapped by): |Exception in thread ".*?" )?'
    r"(?P<name>(?:[a-z_]\w*\.)+[A-Z][\w$]*)(?:: (?P<message>.*))?"
)
"""A line that begins an exception. Those of suppressed exceptions are indented, and do not match."""
_JACKSONS_PREAMBLE = re.compile(r"Cannot construct instance of `[^`]*`, problem: | as a subtype of `.*")
_JVM_STARTUP_ERROR = re.compile(
    r"Could not find or load main class .*|There is insufficient memory for the Java Runtime.*"
)
_GENERIC_JVM_ERROR = re.compile(r"Error: (Could not create the Java Virtual Machine|A fatal exception has occurred)")
_LEVEL_AND_MESSAGE = re.compile(
    r"\b(?P<level>ERROR|FATAL|SEVERE|WARN|WARNING)\b(?: +(?:\[[^\]]*\]|\d[\d.,TZ+-]*:[\d:.,TZ+-]+))*"
    r"(?: +(?:[\w$]+\.)+[A-Z][\w$]*(?<!Exception)(?<!Error)(?::| +(?:--?|:))(?= ))?(?P<message>.*)"
)
"""The level and the message of an entry's first line, without the time, thread and logger around the level."""
_KIND_PATTERNS = (
    (re.compile(r"No space left on device|Disk quota exceeded"), kinds.DISK_FULL),
    (re.compile(r"Address (already )?in use"), kinds.PORT_TAKEN),
)


def cut_middle(text: str, room: int) -> str:
    """Return ``text`` in at most ``room`` characters. An error begins with its class, and ends with its reason."""
    head = room * 2 // 5
    return text if len(text) <= room else f"{text[:head]}...{text[head + 3 - room :]}"


def find_root_cause(entry: list[str]) -> FailureCause:
    """Return the root cause of the error in a log entry, as its kind and one line of text.

    The lines of ``entry`` come with their indentation, and without stack frames.
    """
    lines = [re.sub("^! ", "", cut_middle(line.rstrip(), _MAX_SCANNED_LENGTH)) for line in entry]
    if refusal := _describe_config_errors(lines):
        return FailureCause(kinds.CONFIG_REJECTED, refusal)
    jvm_error = next(filter(None, map(_JVM_STARTUP_ERROR.search, lines)), None)
    line = (
        jvm_error[0]
        if jvm_error
        else _describe_root_exception(_join_exception_messages(lines)) or _find_error_line(lines)
    )
    return FailureCause(
        next((kind for pattern, kind in _KIND_PATTERNS if pattern.search(line)), kinds.LOGGED_ERROR), line
    )


def _describe_config_errors(lines: list[str]) -> str:
    """Return the errors that Dropwizard has logged for a configuration file, in one line; empty if there are none.

    They name the key, which their root cause may not.
    """
    for at in reversed(range(len(lines))):
        if heading := CONFIG_ERROR_HEADING.search(lines[at]):
            errors = [line.strip()[2:] for line in lines[at:] if line.lstrip().startswith("* ")]
            summary = "; ".join(_JACKSONS_PREAMBLE.sub("", error) for error in errors)
            return summary and f"{os.path.basename(heading[1])}: {summary}"
        if (thrown := _EXCEPTION_LINE.fullmatch(lines[at])) and not thrown["link"]:
            break  # a later start has failed of something else
    return ""


def _join_exception_messages(lines: list[str]) -> list[str]:
    """Return a trace's ``lines``, with each message that begins on the next line moved up beside its exception."""
    joined = []
    for line, following in zip(lines, [*lines[1:], ""]):
        if line.endswith(":") and _EXCEPTION_LINE.fullmatch(line[:-1]):
            is_message = following and not _EXCEPTION_LINE.fullmatch(following.rstrip(":"))
            joined.append(f"{line} {following.strip()}" if is_message else line[:-1])
        else:
            joined.append(line)
    return joined


def _describe_root_exception(lines: list[str]) -> str:
    """Return the class and message of the innermost exception of the last Java stack trace.

    If it has no message, that of the nearest exception which wraps it is used.
    """
    chain: list[re.Match[str]] = []  # the root first
    for thrown in filter(None, map(_EXCEPTION_LINE.fullmatch, lines)):
        if thrown["link"] == "Caused by":
            chain.insert(0, thrown)
        else:
            chain = [*chain, thrown] if thrown["link"] else [thrown]
    if not chain:
        return ""
    root = chain[0]
    messages = (link["message"] for link in chain if link["message"] not in (None, "null", root["name"]))
    message = next(messages, None)
    line = root["name"] + ("" if not message else f": {message}" if message == root["message"] else f" ({message})")
    return line if len(line) <= _MAX_LINE_LENGTH else line[root["name"].rindex(".") + 1 :]


def _find_error_line(lines: list[str]) -> str:
    """Return the last log line that reports an error, or else the last line, without its time and logger."""
    lines = [line.strip() for line in lines if not _GENERIC_JVM_ERROR.match(line)] or lines
    line = next(
        (text for text in reversed(lines) if ERROR_KEYWORD.search(text) or _LEVEL_AND_MESSAGE.search(text)),
        "".join(lines[-1:]),
    )
    if head := _LEVEL_AND_MESSAGE.search(line):
        return head["level"] + head["message"]
    keyword = ERROR_KEYWORD.search(line)
    return line[keyword.start() :] if keyword and len(line) > _MAX_LINE_LENGTH else line
