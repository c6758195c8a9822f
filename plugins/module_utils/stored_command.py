# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The one reader of a command that a journal, a plan file or a module's result keeps as text.

Earlier releases have quoted their commands only for the shell. What they meant as text is read as text, so that it is
safe when it is printed again.
"""

from __future__ import annotations

import json
import re
import shlex
from functools import lru_cache

from .playbook_command import NO_TEMPLATE_KEY, Limit, Option, PlaybookCommand, Value, Variable

_PLAYBOOK_FILE = re.compile(r"\w+\.yml")


def read_command(text: str | None) -> PlaybookCommand | None:
    """Return the command that a stored ``text`` has in its short form, or None if it names no playbook."""
    playbook, _blank, options = (text or "").partition(" ")
    if not _PLAYBOOK_FILE.fullmatch(playbook):
        return None
    return PlaybookCommand(playbook, read_options(options))


@lru_cache(maxsize=4096)  # A run reads the plan of each service in many of its tasks.
def read_options(text: str) -> tuple[Option, ...]:
    """Return the options in a stored ``text``. A damaged one, with an open quote, is a single word."""
    try:
        words = shlex.split(text)
    except ValueError:
        return (text,)
    options: list[Option] = []
    while words:
        word = words.pop(0)
        if word == "-e" and words:
            options += _read_variables(words.pop(0))
        elif word == "--limit" and words:
            options.append(Limit(words.pop(0)))
        elif word.startswith("--limit="):
            options.append(Limit(word.partition("=")[2]))
        else:
            options.append(word)
    return tuple(options)


def _read_variables(argument: str) -> list[Option]:
    """Return the variables that one ``argument`` of -e sets. Any other argument, such as a file, stays as it is."""
    name, equals, value = argument.partition("=")
    if equals and name.isidentifier():
        return [Variable(name, value)]
    try:
        return [Variable(key, _decode(data)) for key, data in dict(json.loads(argument)).items()]
    except (TypeError, ValueError):
        return ["-e", argument]


def _decode(data: object) -> Value:
    """Return the value of a variable from its JSON ``data``. Raise ValueError for a dictionary."""
    if isinstance(data, list):
        return tuple(_decode(item) for item in data)
    if isinstance(data, dict) and NO_TEMPLATE_KEY in data:
        return str(data[NO_TEMPLATE_KEY])
    if data is None or isinstance(data, (str, int, float)):
        return data
    raise ValueError("The value is a dictionary.")
