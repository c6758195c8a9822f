# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which values of a command line may be printed. Any that is not known to be public may be a secret."""

from __future__ import annotations

import os
import re
import shlex
from functools import cache

from ...module_utils.masking import is_secret, redact
from ..inventory.internal_variables import COLLECTION, read_yaml

_OF_ANSIBLE = re.compile(
    r"ansible_((ssh_)?(user|host|port|timeout|private_key_file|pipelining|retries|host_key_checking)"
    r"|become(_method|_user)?|connection|remote_tmp|shell_type)"
)
_PROGRAMS = ("ansible_become_exe", "ansible_python_interpreter")
"""A shell reads these, so they may have arguments."""
_SSH_OPTIONS = re.compile(r"ansible_(ssh|ssh_common|ssh_extra|scp_extra|sftp_extra)_args")
_FREE_FORM = ("_command", "_options", "_password")
"""The ends of the names of the roles' variables that are no dictionary, and may hold a secret all the same."""
_LOGIN_OR_QUERY = re.compile(r"://.*[@?]", re.DOTALL)
_SWITCH = ("true", "false", "yes", "no")
_NO_TEXT = ("bool", "boolean", "int", "integer", "float", "path", "pathlist", "pathspec", "tmppath")
"""The types of Ansible's settings whose values are switches, numbers or files."""
_NAMES = re.compile(r"(\w+://[\w.:-]+)?[\w@%+./~-]*(, ?[\w@%+./~-]+)*")
"""Matches names, paths or a URL. A blank may begin an argument, and a colon a password."""
_SSH_FREE_FORM = re.compile(r"(?:setenv|command)\b[\s=]*(.*)", re.IGNORECASE | re.DOTALL)
_PLAIN_PROXY = re.compile(r"(ssh (.* )?-W ?\S+( -\S+( \S+)?)*( \S+)?|(ssh .* )?nc( -\w+( \S+)?)* %h %p)")
"""A ProxyCommand that only forwards: neither ssh nor nc takes a password as an argument."""


def is_public_variable(name: str, value: object) -> bool:
    """Whether ``value`` is no secret. A variable of the user's own may be one whatever its name, unless a switch."""
    if _SSH_OPTIONS.fullmatch(name):
        return isinstance(value, str) and are_public_ssh_options(value)
    if name in _PROGRAMS:
        return isinstance(value, str) and bool(_NAMES.fullmatch(value))
    if name in _public_options() or _OF_ANSIBLE.fullmatch(name):
        return _is_plain(value)
    return isinstance(value, (bool, str)) and str(value).lower() in _SWITCH and redact(f"{name}=x") == f"{name}=x"


def is_public_setting(name: str, value: str, declared_type: str | None) -> bool:
    """Whether the environment variable ``name`` holds no secret. It has no type if Ansible does not define it."""
    if _LOGIN_OR_QUERY.search(value):
        return False
    is_file = (os.sep in value or name.endswith("_FILE")) and os.path.exists(value)
    if declared_type in _NO_TEXT or is_file or (value.lower() in (*_SWITCH, "0", "1") and not is_secret(name)):
        return True
    if not declared_type or is_secret(name):
        return False
    if name.endswith("_ARGS"):
        return are_public_ssh_options(value)
    return bool(_NAMES.fullmatch(value))


def are_public_ssh_options(options: str) -> bool:
    """Whether these options of ssh have no command or environment variable in which a password could stand."""
    try:
        words = shlex.split(options)
    except ValueError:
        return False
    commands = [found[1].strip("\"'") for found in map(_SSH_FREE_FORM.search, words) if found]
    return not _LOGIN_OR_QUERY.search(options) and all(
        _PLAIN_PROXY.fullmatch(one) and not re.search(r"[;|&$`]|sshpass", one) and are_public_ssh_options(one)
        for one in commands
    )


def _is_plain(value: object) -> bool:
    if isinstance(value, list):
        return all(map(_is_plain, value))
    if isinstance(value, str):
        return redact(value) == value and not _LOGIN_OR_QUERY.search(value)
    return value is None or isinstance(value, (int, float))


@cache
def _public_options() -> set[str]:
    """The roles' variables that are names, numbers, paths and reasons, or lists of them."""
    specs = [read_yaml(file)["argument_specs"] for file in COLLECTION.glob("roles/*/meta/argument_specs.yml")]
    options = [option for spec in specs for entry in spec.values() for option in entry.get("options", {}).items()]
    return {name for name, one in options if one.get("type") != "dict" and not name.endswith(_FREE_FORM)}
