# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Masks the secrets of a run's options in all that it shows and writes, also where ssh, sudo or a hook echoes them.

Each action notes the secrets that it knows before it connects, in memory that the run's processes share. They are
hidden in all that Ansible displays, and in the messages that go into plan, journal, record and report.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any, cast

from ansible import constants, context
from ansible.plugins.connection import ConnectionBase
from ansible.utils.display import Display

from ...module_utils.masking import mask_known_secrets
from ...module_utils.playbook_command import PlaybookCommand
from ..ansible_insides.patches import install_display_filter
from ..memory_files import append_json_line, open_memory_file, read_json_lines
from .command_line import build_playbook_command, find_possibly_secret_variables, mark_hidden_words
from .public_values import are_ssh_options_safe_to_print
from .secret_words import SecretLikelihood, find_secret_words

_MESSAGE_KEYS = (
    "msg", "found", "error", "failed", "detail", "cause", "line", "evidence", "warnings", "hook_warnings",
    "module_stdout", "module_stderr", "manager_state", "why_not_startable", "start_command", "stop_command",
    "hook_faults", "hook_pair_faults", "accept_unproven", "unchecked",
)  # fmt: skip
"""The keys of a result in which secrets are masked, since their text may come from another program or an option.

Any other value stays as it is.
"""
_SSH_ARGUMENT_OPTIONS = ("ssh_args", "ssh_common_args", "ssh_extra_args", "scp_extra_args", "sftp_extra_args")
_BECOME_COMMAND_OPTIONS = ("become_exe", "become_flags")
_CANNOT_MASK_WARNING = (
    "This ansible-core does not let atlasdb.timelock mask its output. Its errors, and -v, may show a password"
    " that is part of an option. Plan, journal, record and report still hide it."
)
_SECRETS_FILE = open_memory_file()
"""The in-memory file in which a run's processes share the secrets to mask.

Ansible loads this module in its main process, together with the first action.
"""


@cache
def install_display_masking() -> None:
    """Patch Ansible to mask the registered secrets in all that it displays and logs. Call it in the main process."""
    # Only a run has workers: a linter imports actions too.
    if context.CLIARGS.get("forks"):
        _find_command_line_secrets()  # once, and not in each worker
        if not install_display_filter(_mask_displayed_message):
            Display().warning(_CANNOT_MASK_WARNING)


def register_secrets(connection: ConnectionBase, variables: Mapping[str, Any]) -> None:
    """Register for masking the secrets in the run's -e and environment, and in the SSH and become options."""
    found = dict(_find_command_line_secrets())
    for command in _read_ssh_and_become_options(connection):
        found.update(find_secret_words("ansible_command", command))
    registered = _read_registered_secrets()
    if new := {word: secrecy for word, secrecy in found.items() if word not in registered}:
        # A word that the run prints anyway cannot be hidden, and its commands must stay whole.
        groups = variables.get("groups", {})
        names = [*groups, *groups.get("all", ()), variables.get("atlasdb_service_name"), os.getcwd()]
        command = build_playbook_command(PlaybookCommand("resume.yml"))
        public = " ".join(map(str, [*names, command, "abort status migrate"]))
        new.update(
            (word, SecretLikelihood.PUBLIC) for word in list(new) if mask_known_secrets(public, [word]) != public
        )
        append_json_line(_SECRETS_FILE, new)


def mask_secrets_in_result[Value](result: Value) -> Value:
    """Return a task's ``result`` with the registered secrets masked in its message fields, at any depth."""
    secrets = _list_secrets_to_mask(SecretLikelihood.POSSIBLE)
    return cast(Value, _mask_nested_messages(result, secrets, is_message=False)) if secrets else result


def _mask_nested_messages(value: object, secrets: list[str], is_message: bool) -> object:
    if isinstance(value, Mapping):
        return {key: _mask_nested_messages(inner, secrets, key in _MESSAGE_KEYS) for key, inner in value.items()}
    if isinstance(value, list):
        return [_mask_nested_messages(inner, secrets, is_message) for inner in value]
    return mask_known_secrets(value, secrets) if is_message and isinstance(value, str) else value


def _mask_displayed_message(message: str, color: str | None) -> str:
    """Mask secrets in a ``message`` that Ansible displays: sure ones always, suspected ones in errors and with -v.

    The messages of the team's other plays go through here too.
    """
    is_error = color in (constants.COLOR_ERROR, constants.COLOR_UNREACHABLE, constants.COLOR_VERBOSE)
    secrets = _list_secrets_to_mask(SecretLikelihood.POSSIBLE if is_error else SecretLikelihood.SURE)
    return mark_hidden_words(mask_known_secrets(message, secrets))


@cache
def _find_command_line_secrets() -> dict[str, SecretLikelihood]:
    per_variable = (find_secret_words(name, value) for name, value in find_possibly_secret_variables(context.CLIARGS))
    return dict(sorted((pair for words in per_variable for pair in words.items()), key=lambda pair: pair[1]))


def _read_ssh_and_become_options(connection: ConnectionBase) -> Iterator[str]:
    """Yield the values of the connection's SSH and become options that may contain a password.

    They may come from the command line, the inventory or a file.
    """
    options = (connection.get_option(option) for option in _SSH_ARGUMENT_OPTIONS if connection.has_option(option))
    yield from (str(given) for given in options if given and not are_ssh_options_safe_to_print(str(given)))
    if become := connection.become:
        words = [
            str(become.get_option(option) or "") for option in _BECOME_COMMAND_OPTIONS if become.has_option(option)
        ]
        yield from (given for given in words if " " in given or given.startswith("-"))


def _list_secrets_to_mask(min_secrecy: SecretLikelihood) -> list[str]:
    return [word for word, secrecy in _read_registered_secrets().items() if secrecy >= min_secrecy]


def _read_registered_secrets() -> dict[str, int]:
    """Return each word that was registered for masking, with how certain it is to be a secret."""
    return {word: secrecy for entry in read_json_lines(_SECRETS_FILE) for word, secrecy in entry.items()}
