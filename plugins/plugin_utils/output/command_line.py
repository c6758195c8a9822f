# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the command line for another playbook of the collection, with the options of the current call."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterable, Mapping
from typing import Any

from ansible import constants, context

from ...module_utils.printable import limit_to
from ..inventory.internal_variables import COLLECTION

NAME = "atlasdb.timelock"
_PLAYBOOK = re.compile(r"(\w+)\.yml\b(.*)", re.DOTALL)
_OF_A_PROCEDURE = re.compile(r"timelock_(rename_to|lost|highest_issued|rehearse_rolling|plan_file)=\S*")
"""The extra variables that belong to one procedure. A printed command has those that it needs."""
_ACCESS = {
    "remote_user": ("--user", "DEFAULT_REMOTE_USER"),
    "private_key_file": ("--private-key", "DEFAULT_PRIVATE_KEY_FILE"),
    "connection": ("--connection", "DEFAULT_TRANSPORT"),
    "ask_pass": ("--ask-pass", "DEFAULT_ASK_PASS"),
    "connection_password_file": ("--connection-password-file", "CONNECTION_PASSWORD_FILE"),
    "become": ("--become", "DEFAULT_BECOME"),
    "become_method": ("--become-method", "DEFAULT_BECOME_METHOD"),
    "become_user": ("--become-user", None),
    "become_ask_pass": ("--ask-become-pass", "DEFAULT_BECOME_ASK_PASS"),
    "become_password_file": ("--become-password-file", "BECOME_PASSWORD_FILE"),
    "ask_vault_pass": ("--ask-vault-pass", "DEFAULT_ASK_VAULT_PASS"),
    "vault_password_files": ("--vault-password-file", None),
    "vault_ids": ("--vault-id", None),
}
"""The options for access to hosts and vaults, each with the setting for its default. No option holds a secret."""


def command_for(do: str) -> str | None:
    """The command for ``do``, such as ``migrate.yml --limit orders-1``; None where that names no playbook."""
    return command_as_called(do, context.CLIARGS)


def to_type(playbook: str, purpose: str) -> list[str]:
    """Two lines: one that begins with the ``purpose``, and the command for ``playbook``."""
    values = command_for(playbook) and any(
        not (given.startswith("@") or _OF_A_PROCEDURE.fullmatch(given))
        for given in context.CLIARGS.get("extra_vars") or ()
    )
    return [f"{purpose}, type{', with the same -e as before' if values else ''}:", command_for(playbook) or playbook]


def command_as_called(do: str, called: Mapping[str, Any]) -> str | None:
    """Like ``command_for``, for a run that was ``called`` with these options of ansible-playbook.

    Inventory, limit, login, vaults and files of variables are those of that call. Values that were typed with ``-e``
    are left out, as they may be secret. The options in ``do`` must be quoted for a shell already.
    """
    found = _PLAYBOOK.fullmatch(do)
    if not found:
        return None
    name, options = found.groups()
    words = ["ansible-playbook", *_inventories(called), *_access(called)]
    words.append(_playbook(name, called.get("args") or ()))
    for given in called.get("extra_vars") or ():
        if given.startswith("@"):
            words += ["-e", f"@{_short(given[1:])}"]
    if called.get("subset") and "--limit" not in options:
        options = f" {limit_to([called['subset']])}{options}"
    return shlex.join(words) + options


def command_on(host: str, command: str) -> str:
    """The command line that runs ``command`` on an inventory ``host``."""
    called = context.CLIARGS
    words = ["ansible", *_inventories(called), *_access(called), host, "-m", "ansible.builtin.raw", "-a", command]
    return shlex.join(words)


def _inventories(called: Mapping[str, Any]) -> list[str]:
    named = list(called.get("inventory") or ())
    return [] if named == _as_configured() else [word for inventory in named for word in ("-i", _short(inventory))]


def _access(called: Mapping[str, Any]) -> list[str]:
    words = []
    for key, (option, setting) in _ACCESS.items():
        given = called.get(key)
        if not given or (setting and given == getattr(constants, setting)):
            continue
        for value in given if isinstance(given, (list, tuple)) else [given]:
            words += [option] if value is True else [option, _short(value)]
    return words


def _as_configured() -> list[str]:
    """Ansible's default inventories."""
    return [str(path) for path in constants.DEFAULT_HOST_LIST or ()]


def _short(path: str) -> str:
    """``path`` relative to the working folder, if it is inside it."""
    if not os.path.isabs(path):
        return path
    relative = os.path.relpath(path)
    return path if relative.startswith("..") else relative


def _playbook(name: str, called: Iterable[str]) -> str:
    """The path of playbook ``name`` beside the collection's playbook that was called, else its fully qualified name."""
    for playbook in called:
        beside = os.path.join(os.path.dirname(playbook), f"{name}.yml")
        if (COLLECTION / "playbooks" / os.path.basename(playbook)).is_file() and os.path.isfile(beside):
            return beside
    return f"{NAME}.{name}"
