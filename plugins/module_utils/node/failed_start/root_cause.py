# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Picks the one line of a log entry that says what went wrong."""

from __future__ import annotations

import os
import re

from . import kinds
from .kinds import Reason
from .story import REFUSED_FILE, TELLING

_LINE_LENGTH = 100
"""A longer line loses the package of its exception, or whatever stands before its first telling word."""
_SCANNED_LENGTH = 800
_THROWABLE = re.compile(
    r'(?:(?P<link>Caused by|Causing|Wrapped by): |Exception in thread ".*?" )?'
    r"(?P<name>(?:[a-z_]\w*\.)+[A-Z][\w$]*)(?:: (?P<message>.*))?"
)
"""A line that begins an exception. Those of suppressed exceptions are indented, and do not match."""
_JACKSONS_PREAMBLE = re.compile(r"Cannot construct instance of `[^`]*`, problem: | as a subtype of `.*")
_OF_THE_JVM = re.compile(r"Could not find or load main class .*|There is insufficient memory for the Java Runtime.*")
_SAYS_NOTHING = re.compile(r"Error: (Could not create the Java Virtual Machine|A fatal exception has occurred)")
_HEAD = re.compile(
    r"\b(?P<level>ERROR|FATAL|SEVERE|WARN|WARNING)\b(?: +(?:\[[^\]]*\]|\d[\d.,TZ+-]*:[\d:.,TZ+-]+))*"
    r"(?: +(?:[\w$]+\.)+[A-Z][\w$]*(?<!Exception)(?<!Error)(?::| +(?:--?|:))(?= ))?(?P<message>.*)"
)
"""The level and the message of an entry's first line, without the time, thread and logger around the level."""
_KINDS = (
    (re.compile(r"No space left on device|Disk quota exceeded"), kinds.DISK_FULL),
    (re.compile(r"Address (already )?in use"), kinds.PORT_TAKEN),
)


def find_root_cause(entry: list[str]) -> Reason:
    """Return the cause in the lines of an ``entry``, which come with their indentation and without stack frames."""
    lines = [re.sub("^! ", "", line[:_SCANNED_LENGTH].rstrip()) for line in entry]
    if refusal := _describe_refused_file(lines):
        return Reason(kinds.CONFIGURATION, refusal)
    of_the_jvm = next(filter(None, map(_OF_THE_JVM.search, lines)), None)
    line = of_the_jvm[0] if of_the_jvm else _describe_root(_join_messages(lines)) or _find_message(lines)
    return Reason(next((kind for pattern, kind in _KINDS if pattern.search(line)), kinds.LOGGED_ERROR), line)


def _describe_refused_file(lines: list[str]) -> str:
    """Return Dropwizard's objections to a configuration file. They name the key, which their root cause may not."""
    for at in reversed(range(len(lines))):
        if heading := REFUSED_FILE.search(lines[at]):
            objections = [line.strip()[2:] for line in lines[at:] if line.lstrip().startswith("* ")]
            said = "; ".join(_JACKSONS_PREAMBLE.sub("", objection) for objection in objections)
            return said and f"{os.path.basename(heading[1])}: {said}"
        if (thrown := _THROWABLE.fullmatch(lines[at])) and not thrown["link"]:
            break  # a later start has failed of something else
    return ""


def _join_messages(lines: list[str]) -> list[str]:
    """Return the ``lines`` with each message that begins with a line break moved up beside its exception."""
    joined = []
    for line, following in zip(lines, [*lines[1:], ""]):
        if line.endswith(":") and _THROWABLE.fullmatch(line[:-1]):
            is_message = following and not _THROWABLE.fullmatch(following.rstrip(":"))
            joined.append(f"{line} {following.strip()}" if is_message else line[:-1])
        else:
            joined.append(line)
    return joined


def _describe_root(lines: list[str]) -> str:
    """Return the root of the last stack trace. One without a message gets that of the nearest exception around it."""
    chain: list[re.Match[str]] = []  # the root first
    for thrown in filter(None, map(_THROWABLE.fullmatch, lines)):
        if thrown["link"] == "Caused by":
            chain.insert(0, thrown)
        else:
            chain = [*chain, thrown] if thrown["link"] else [thrown]
    if not chain:
        return ""
    root = chain[0]
    messages = (one["message"] for one in chain if one["message"] not in (None, "null", root["name"]))
    message = next(messages, None)
    line = root["name"] + ("" if not message else f": {message}" if message == root["message"] else f" ({message})")
    return line if len(line) <= _LINE_LENGTH else line[root["name"].rindex(".") + 1 :]


def _find_message(lines: list[str]) -> str:
    """Return the last line that tells of an error, or else the last line, without its time and logger."""
    lines = [line.strip() for line in lines if not _SAYS_NOTHING.match(line)] or lines
    line = next((one for one in reversed(lines) if TELLING.search(one) or _HEAD.search(one)), "".join(lines[-1:]))
    if head := _HEAD.search(line):
        return head["level"] + head["message"]
    telling = TELLING.search(line)
    return line[telling.start() :] if telling and len(line) > _LINE_LENGTH else line
