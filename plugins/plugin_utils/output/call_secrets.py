# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the secrets of a call out of what a run shows and writes, also where ssh, sudo or a hook repeats them.

Each action notes the secrets that it knows before it connects, in memory that the run's processes share. They are
hidden in all that Ansible displays, and in the messages that go into plan, journal, record and report.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any, TypeVar, cast

from ansible import constants, context
from ansible.plugins.connection import ConnectionBase
from ansible.utils.display import Display

from ...module_utils.masking import hide_words
from ..ansible_insides.patches import display_through
from ..memory_files import append_note, open_in_memory, read_notes
from .command_line import command_for, find_withheld
from .public_values import are_public_ssh_options
from .secret_words import Secrecy, find_secret_words

_PROSE = (
    "msg", "found", "error", "failed", "detail", "cause", "line", "evidence", "warnings", "hook_warnings",
    "module_stdout", "module_stderr", "manager_state", "why_not_startable", "start_command", "stop_command",
    "hook_faults", "accept_unproven", "unchecked",
)  # fmt: skip
"""The keys of a result whose text may come from another program, or from the call. Any other value stays as it is."""
_OF_SSH = ("ssh_args", "ssh_common_args", "ssh_extra_args", "scp_extra_args", "sftp_extra_args")
_OF_BECOME = ("become_exe", "become_flags")
_NOT_HIDDEN = (
    "This ansible-core does not let atlasdb.timelock edit what it displays. Its errors, and -v, may show a password"
    " that is part of an option. Plan, journal, record and report still hide it."
)
_NOTES = open_in_memory()
"""Ansible loads this file in its main process, together with the first action."""

Value = TypeVar("Value")


@cache
def hide_on_screen() -> None:
    """From now on, hide the noted secrets in what Ansible displays and logs. Call it in the run's main process."""
    # Only a run has workers: a linter imports actions too.
    if context.CLIARGS.get("forks"):
        _find_in_call()  # once, and not in each worker
        if not display_through(_hide_in_message):
            Display().warning(_NOT_HIDDEN)


def note_secrets(connection: ConnectionBase, variables: Mapping[str, Any]) -> None:
    """Note the secrets of the call, and those in the commands by which ``connection`` reaches its host."""
    found = dict(_find_in_call())
    for command in _read_commands(connection):
        found.update(find_secret_words("ansible_command", command))
    noted = _read_notes()
    if new := {word: secrecy for word, secrecy in found.items() if word not in noted}:
        # A word that the run prints anyway cannot be hidden, and its commands must stay whole.
        groups = variables.get("groups", {})
        names = [*groups, *groups.get("all", ()), variables.get("atlasdb_service_name"), os.getcwd()]
        public = " ".join(map(str, [*names, command_for("resume.yml"), "abort status migrate"]))
        new.update((word, Secrecy.PUBLIC) for word in list(new) if hide_words(public, [word]) != public)
        append_note(_NOTES, new)


def hide_in_prose(result: Value) -> Value:
    """Return ``result`` without the noted secrets in its messages, however deep they lie."""
    secrets = _select(Secrecy.POSSIBLE)
    return cast(Value, _hide(result, secrets, is_prose=False)) if secrets else result


def _hide(value: object, secrets: list[str], is_prose: bool) -> object:
    if isinstance(value, Mapping):
        return {key: _hide(inner, secrets, key in _PROSE) for key, inner in value.items()}
    if isinstance(value, list):
        return [_hide(inner, secrets, is_prose) for inner in value]
    return hide_words(value, secrets) if is_prose and isinstance(value, str) else value


def _hide_in_message(message: str, color: str | None) -> str:
    """Hide what only may be a secret in errors alone, since the team's other plays go through here too."""
    is_error = color in (constants.COLOR_ERROR, constants.COLOR_UNREACHABLE, constants.COLOR_VERBOSE)
    return hide_words(message, _select(Secrecy.POSSIBLE if is_error else Secrecy.SURE))


@cache
def _find_in_call() -> dict[str, Secrecy]:
    each = (find_secret_words(name, value) for name, value in find_withheld(context.CLIARGS))
    return dict(sorted((pair for words in each for pair in words.items()), key=lambda pair: pair[1]))


def _read_commands(connection: ConnectionBase) -> Iterator[str]:
    """Yield the settings that may hold a password, whether the call, the inventory or a file has made them."""
    options = (connection.get_option(option) for option in _OF_SSH if connection.has_option(option))
    yield from (str(given) for given in options if given and not are_public_ssh_options(str(given)))
    if become := connection.become:
        words = [str(become.get_option(option) or "") for option in _OF_BECOME if become.has_option(option)]
        yield from (given for given in words if " " in given or given.startswith("-"))


def _select(least: Secrecy) -> list[str]:
    return [word for word, secrecy in _read_notes().items() if secrecy >= least]


def _read_notes() -> dict[str, int]:
    """Return the Secrecy of each noted word."""
    return {word: secrecy for note in read_notes(_NOTES) for word, secrecy in note.items()}
