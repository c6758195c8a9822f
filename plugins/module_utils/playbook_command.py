# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A command for the operator as a value, such as ``resume.yml --limit orders``, and the one way to make text of it.

Its parts come from the record, the inventory and the nodes, and others can write to those. So each part must reach the
next run as the same text, past three readers that would otherwise obey it: the shell, Ansible's parser of ``-e``, and
Ansible's templates. stored_command.py reads the text back.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Union

NO_TEMPLATE_KEY = "__ansible_unsafe"
"""The key of a JSON object whose text Ansible never renders as a template. It is JSON's spelling of ``!unsafe``."""

_PLAIN_TEXT = re.compile(r"[\w@%+:,./-]*")
"""Matches a value that Ansible's parser of NAME=VALUE neither splits, unquotes nor unescapes."""
_TEMPLATE_SIGN = re.compile("[{#]")
"""Matches a character of which every template has one: a brace, or the start of a ``#jinja2:`` header."""


@dataclass(frozen=True)
class Template:
    """A template that the operator has given to this run, and that the next run is to render too."""

    text: str


Value = Union[str, int, float, None, Template, tuple["Value", ...]]


@dataclass(frozen=True)
class Variable:
    """The option ``-e``, which sets one variable."""

    name: str
    value: Value

    @classmethod
    def of_names(cls, name: str, names: Sequence[str]) -> Variable:
        """Build the variable that lists these ``names``: as text with commas, unless that would split one of them."""
        if any("," in one for one in names):
            return cls(name, tuple(names))
        return cls(name, ",".join(names))


@dataclass(frozen=True)
class Limit:
    """The option ``--limit``."""

    pattern: str

    @classmethod
    def of_hosts(cls, hosts: Iterable[str]) -> Limit:
        """Build the limit that selects all these ``hosts`` or groups."""
        return cls(",".join(hosts))


Option = Union[Variable, Limit, str]
"""A part of a command. Text is one further word for the shell."""


@dataclass(frozen=True)
class PlaybookCommand:
    """A call of the collection's ``playbook``, which is a file name, with ``options`` in the order of their print."""

    playbook: str
    options: tuple[Option, ...] = ()

    def with_options(self, *options: Option) -> PlaybookCommand:
        """Return the command with further ``options`` at its end."""
        return PlaybookCommand(self.playbook, (*self.options, *options))

    @property
    def has_limit(self) -> bool:
        """Whether the command selects its own hosts."""
        return any(isinstance(option, Limit) for option in self.options)

    def get_value(self, name: str) -> Value:
        """Return what the command sets the variable ``name`` to, or None. As in Ansible, the last setting counts."""
        values = {option.name: option.value for option in self.options if isinstance(option, Variable)}
        return values.get(name)

    def get_names(self, name: str) -> list[str]:
        """Return the names that the variable ``name`` lists, as ``Variable.of_names`` has taken them."""
        value = self.get_value(name)
        if isinstance(value, tuple):
            return [str(one) for one in value]
        return str(value).split(",") if value else []


class Launcher(NamedTuple):
    """What makes a whole command line of a command: the options that come ``before`` and ``after`` its own.

    The first have the program and the playbook. ``environment`` has the name and value of each variable to set for it.
    """

    before: Sequence[Option]
    after: Sequence[Option] = ()
    environment: Sequence[tuple[str, str]] = ()


def format_command(command: PlaybookCommand, launcher: Launcher | None = None) -> str:
    """Return the text of a ``command``: the line to paste, or without a ``launcher`` the short form that is stored."""
    launcher = launcher or Launcher([command.playbook])
    return format_words([*launcher.before, *command.options, *launcher.after], launcher.environment)


def format_words(options: Iterable[Option], environment: Iterable[tuple[str, str]] = ()) -> str:
    """Return the ``options`` as text for a shell, after the settings of the ``environment``.

    Every command and every option that is printed for Ansible passes through here.
    """
    settings = [f"{name}={shlex.quote(value)}" for name, value in environment]
    words = [shlex.quote(word) for option in options for word in _list_words(option)]
    return " ".join([*settings, *words])


def list_option_words(option: str, value: str) -> list[str]:
    """Return the words for an ``option`` with its ``value``.

    A value that begins with a dash is joined by ``=``, since Ansible would take it for another option.
    """
    return [f"{option}={value}"] if value.startswith("-") else [option, value]


def _list_words(option: Option) -> list[str]:
    if isinstance(option, Limit):
        return list_option_words("--limit", option.pattern)
    if isinstance(option, Variable):
        return ["-e", _format_assignment(option)]
    return [option]


def _format_assignment(variable: Variable) -> str:
    """Return the argument of ``-e``. JSON escapes each unprintable character, so no screen has to alter the text."""
    if isinstance(variable.value, str) and _PLAIN_TEXT.fullmatch(variable.value):
        return f"{variable.name}={variable.value}"
    return json.dumps({variable.name: _encode(variable.value)})


def _encode(value: Value) -> object:
    """Return a ``value`` as the data from whose JSON Ansible makes that same value."""
    if isinstance(value, Template):
        return value.text
    if isinstance(value, tuple):
        return [_encode(item) for item in value]
    if isinstance(value, str) and may_be_template(value):
        return {NO_TEMPLATE_KEY: value}
    return value


def may_be_template(text: str) -> bool:
    """Return whether Ansible might render the ``text``, if it came from the command line without a mark."""
    return bool(_TEMPLATE_SIGN.search(text))
