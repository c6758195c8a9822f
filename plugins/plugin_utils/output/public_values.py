# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which values of a command line are safe to print. Any value not known to be public may be a secret."""

from __future__ import annotations

import os
import re
import shlex
from functools import cache

from ...module_utils.masking import is_secret_name, redact
from ..inventory.internal_variables import COLLECTION, read_yaml

_PUBLIC_ANSIBLE_VARIABLE = re.compile(
    r"ansible_((ssh_)?(user|host|port|timeout|private_key_file|pipelining|retries|host_key_checking)"
    r"|become(_method|_user)?|connection|remote_tmp|shell_type)"
)
_PROGRAM_VARIABLES = ("ansible_become_exe", "ansible_python_interpreter")
"""Ansible's variables that name a program. A shell reads them, so they may have arguments."""
_SSH_ARGS_VARIABLE = re.compile(r"ansible_(ssh|ssh_common|ssh_extra|scp_extra|sftp_extra)_args")
_FREE_FORM_SUFFIXES = ("_command", "_options", "_password")
"""The name suffixes of the roles' variables that may hold a secret although they are not dictionaries."""
_URL_WITH_LOGIN_OR_QUERY = re.compile(r"://.*[@?]", re.DOTALL)
_BOOLEAN_WORDS = ("true", "false", "yes", "no")
_NON_TEXT_TYPES = ("bool", "boolean", "int", "integer", "float", "path", "pathlist", "pathspec", "tmppath")
"""The types of Ansible's settings whose values are switches, numbers or files."""
_NAMES_OR_PATHS = re.compile(r"(\w+://[\w.:-]+)?[\w@%+./~-]*(, ?[\w@%+./~-]+)*")
"""Matches names, paths or a URL. A blank may begin an argument, and a colon a password."""
_SSH_COMMAND_OPTION = re.compile(r"(?:setenv|command)\b[\s=]*(.*)", re.IGNORECASE | re.DOTALL)
_PLAIN_PROXY_COMMAND = re.compile(r"(ssh (.* )?-W ?\S+( -\S+( \S+)?)*( \S+)?|(ssh .* )?nc( -\w+( \S+)?)* %h %p)")
"""Matches an SSH ProxyCommand that only forwards: neither ssh nor nc takes a password as an argument."""


def is_variable_safe_to_print(name: str, value: object) -> bool:
    """Return whether the Ansible variable ``name`` with this ``value`` is known to hold no secret.

    A variable of the user's own may be a secret whatever its name, unless it is a boolean.
    """
    if _SSH_ARGS_VARIABLE.fullmatch(name):
        return isinstance(value, str) and are_ssh_options_safe_to_print(value)
    if name in _PROGRAM_VARIABLES:
        return isinstance(value, str) and bool(_NAMES_OR_PATHS.fullmatch(value))
    if name in _list_non_secret_role_options() or _PUBLIC_ANSIBLE_VARIABLE.fullmatch(name):
        return _is_free_of_credentials(value)
    return (
        isinstance(value, (bool, str)) and str(value).lower() in _BOOLEAN_WORDS and redact(f"{name}=x") == f"{name}=x"
    )


def is_env_variable_safe_to_print(name: str, value: str, declared_type: str | None) -> bool:
    """Return whether the environment variable ``name`` with this ``value`` is known to hold no secret.

    ``declared_type`` is None if Ansible does not define the variable.
    """
    if _URL_WITH_LOGIN_OR_QUERY.search(value):
        return False
    is_file = (os.sep in value or name.endswith("_FILE")) and os.path.exists(value)
    if (
        declared_type in _NON_TEXT_TYPES
        or is_file
        or (value.lower() in (*_BOOLEAN_WORDS, "0", "1") and not is_secret_name(name))
    ):
        return True
    if not declared_type or is_secret_name(name):
        return False
    if name.endswith("_ARGS"):
        return are_ssh_options_safe_to_print(value)
    return bool(_NAMES_OR_PATHS.fullmatch(value))


def are_ssh_options_safe_to_print(options: str) -> bool:
    """Return whether these ssh options have no command or environment variable that could contain a password."""
    try:
        words = shlex.split(options)
    except ValueError:
        return False
    commands = [found[1].strip("\"'") for found in map(_SSH_COMMAND_OPTION.search, words) if found]
    return not _URL_WITH_LOGIN_OR_QUERY.search(options) and all(
        _PLAIN_PROXY_COMMAND.fullmatch(command)
        and not re.search(r"[;|&$`]|sshpass", command)
        and are_ssh_options_safe_to_print(command)
        for command in commands
    )


def _is_free_of_credentials(value: object) -> bool:
    if isinstance(value, list):
        return all(map(_is_free_of_credentials, value))
    if isinstance(value, str):
        return redact(value) == value and not _URL_WITH_LOGIN_OR_QUERY.search(value)
    return value is None or isinstance(value, (int, float))


@cache
def _list_non_secret_role_options() -> set[str]:
    """Return the names of the roles' options that are safe to print: names, numbers, paths, reasons, or such lists."""
    specs = [read_yaml(file)["argument_specs"] for file in COLLECTION.glob("roles/*/meta/argument_specs.yml")]
    options = [option for spec in specs for entry in spec.values() for option in entry.get("options", {}).items()]
    return {
        name for name, declared in options if declared.get("type") != "dict" and not name.endswith(_FREE_FORM_SUFFIXES)
    }
