# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the command line for another playbook of the collection, with the settings of the current call."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import sys
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any, NamedTuple

from ansible import constants, context
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.splitter import parse_kv

from ...module_utils.playbook_command import PlaybookCommand
from ...module_utils.printable import limit_to
from ..ansible_insides.objects import find_playbook_options
from ..inventory.internal_variables import COLLECTION
from .call_environment import find_variables
from .public_values import are_public_ssh_options, is_public_variable

NAME = "atlasdb.timelock"
_OF_ONE_PLAYBOOK = (
    "timelock_rename_to", "timelock_lost", "timelock_highest_issued", "timelock_rehearse_rolling", "timelock_repair",
    "timelock_release_lock", "timelock_status_file", "timelock_fresh", "timelock_confirmed_down",
)  # fmt: skip
"""The extra variables that belong to one playbook. A printed command has those that it needs."""
_PLAN_FILE = "timelock_plan_file"
_HELD_TO_NO_PLAN = ("resume", "abort")
"""These playbooks only read addresses from a plan file. The others would find it stale, or write over it."""
_OF_THIS_CALL = ("check", "diff", "verbosity", "step", "start_at_task", "flush_cache")
"""The options that say how to go through one call, and not where it acts."""
_REWRITTEN = ("inventory", "extra_vars", "subset", "tags", "skip_tags")
_SSH = ("ssh_common_args", "ssh_extra_args", "scp_extra_args", "sftp_extra_args")
_TUNING = (*_SSH, "timeout", "forks", "module_path", "force_handlers")
"""These options come last, so that playbook and service are near the beginning of a long line."""
_SKIPS_EVERY_TASK = {"all", "untagged"}
"""Only tags on an import let a run go on despite these, and the printed playbook has none."""
_OF_THIS_PROCESS = re.compile(r"(^|@)/(dev/(fd/|stdin)|proc/)")
"""A file that ends with the call, such as a shell makes of ``<(pass show vault)``."""
_BARE = re.compile(r"[\w@%+:,./-]+")
_read_playbook_options = cache(find_playbook_options)


class _Options(NamedTuple):
    """Options of the call: the ``words`` that a command can have, and the names of those ``to_add`` by hand."""

    words: list[str]
    to_add: list[str]


def command_for(do: str) -> str | None:
    """The command for ``do``, such as ``migrate.yml --limit orders-1``; None where that names no playbook."""
    return command_as_called(do, context.CLIARGS)


def to_type(playbook: str, purpose: str) -> list[str]:
    """Two lines: one that begins with the ``purpose``, and the command for ``playbook``."""
    command, missing = command_for(playbook), lacking_options()
    return [f"{purpose}, type{f' this, and add {missing}' if command and missing else ''}:", command or playbook]


def with_plan_file(do: str) -> str:
    """``do``, with the call's plan file if it is a migration. That is for one which no run has begun to carry out."""
    named = [(_variables_in(given) or {}).get(_PLAN_FILE) for given in context.CLIARGS.get("extra_vars") or () if given]
    path = next((path for path in reversed(named) if path is not None), None)
    return f"{do} -e {shlex.quote(_assignment(_PLAN_FILE, path))}" if path and do == "migrate.yml" else do


def lacking_options() -> str:
    """Return ``options_to_add`` for the present call."""
    return options_to_add(context.CLIARGS)


def noting_options_to_add(document: Mapping[str, object]) -> dict[str, object]:
    """The JSON ``document``, with the options that its commands lack."""
    return {**document, "options_to_add": lacking_options() or None}


def called_playbook() -> str | None:
    """The collection's playbook that this run was called with, such as ``migrate.yml``; None for any other."""
    called = set(map(os.path.basename, context.CLIARGS.get("args") or ()))
    own = (COLLECTION / "playbooks").glob("*.yml")
    return next((one.name for one in own if called & {one.name, f"{NAME}.{one.stem}"}), None)


def options_to_add(called: Mapping[str, Any]) -> str:
    """The options of a call that its commands lack, in words; empty if there are none.

    Their values may be secret, or cannot be written down.
    """
    variables = _extra_variables(called, (*_OF_ONE_PLAYBOOK, _PLAN_FILE))
    parts = (_inventories(called), *_options(called), variables, _environment(called))
    names = dict.fromkeys(name for part in parts for name in part.to_add)
    return f"{', '.join(names)} as before" if names else ""


def find_withheld(called: Mapping[str, Any]) -> Iterator[tuple[str, object]]:
    """Yield name and value of each extra variable and environment variable of a call that may be a secret."""
    for given in called.get("extra_vars") or ():
        if given and not given.startswith("@"):
            variables = _variables_in(given) or {"": given}
            yield from ((name, value) for name, value in variables.items() if not is_public_variable(name, value))
    yield from ((name, value) for name, value, is_public in find_variables(()) if not is_public)


def command_as_called(do: str, called: Mapping[str, Any]) -> str | None:
    """Like ``command_for``, for a run that was ``called`` with these options of ansible-playbook.

    It has that call's options, but for ``options_to_add``. The options in ``do`` must be quoted for a shell already.
    """
    file, options = PlaybookCommand.parse(do)
    if not file:
        return None
    name = file.removesuffix(".yml")
    playbook, (access, tuning) = _playbook(name, called), _options(called)
    words = [_program("ansible-playbook"), *_inventories(called).words, *access.words, playbook]
    words += _extra_variables(called, _OF_ONE_PLAYBOOK + (() if name in _HELD_TO_NO_PLAN else (_PLAN_FILE,))).words
    if called.get("subset") and "--limit" not in options:
        options = f" {limit_to([called['subset']])}{options}"
    last = shlex.join([*_tags(called, playbook), *tuning.words])
    return " ".join([*_environment(called, playbook).words, shlex.join(words) + options, last]).rstrip()


def command_on(host: str, command: str) -> str:
    """The command line that runs ``command`` on an inventory ``host``."""
    called = context.CLIARGS
    parts = (_inventories(called), *_options({**called, "force_handlers": False}))
    options = [word for part in (*parts, _extra_variables(called, _OF_ONE_PLAYBOOK)) for word in part.words]
    words = [_program("ansible"), *options, host, "-m", "ansible.builtin.raw", "-a", command]
    return " ".join([*_environment(called).words, shlex.join(words)])


def _program(name: str) -> str:
    """Return Ansible's program ``name``, with its folder if the call has passed over the one in PATH."""
    folder, called = os.path.split(sys.argv[0])
    if called != "ansible-playbook" or os.path.realpath(shutil.which(called) or "") == os.path.realpath(sys.argv[0]):
        return name
    return os.path.join(_short(folder), name)


def _environment(called: Mapping[str, Any], playbook: str = "") -> _Options:
    """Return the assignments that precede a command for ``playbook``. They are quoted for a shell."""
    folders = [os.path.dirname(path) for path in called.get("args") or () if os.path.isfile(path)]
    if os.path.isfile(playbook):
        folders = [folder for folder in folders if folder != os.path.dirname(playbook)]
    found = _Options([], [])
    for name, value, is_public in find_variables(folders):
        if is_public and _can_be_repeated(value):
            found.words.append(f"{name}={shlex.quote(value)}")
        else:
            found.to_add.append(name)
    return found


def _inventories(called: Mapping[str, Any]) -> _Options:
    named = list(called.get("inventory") or ())
    if named == list(constants.DEFAULT_HOST_LIST):
        return _Options([], [])
    words = [word for one in filter(_can_be_repeated, named) for word in _with_value("-i", _short(one))]
    return _Options(words, [] if all(map(_can_be_repeated, named)) else ["-i"])


def _selects_an_import(called: Mapping[str, Any]) -> bool:
    """Whether the call's tags leave out every task that has none, such as those of the collection's playbooks."""
    return {"all", "untagged"}.isdisjoint(called.get("tags") or ["all"])


def _tags(called: Mapping[str, Any], playbook: str) -> list[str]:
    """Return the options that select the whole of ``playbook``, and the same tasks of a hook as the call."""
    selected, skipped = set(called.get("tags") or ["all"]), set(called.get("skip_tags") or ())
    if _selects_an_import(called) and playbook not in called["args"]:
        # The tasks have inherited a tag from the import. That has selected each, even one with the tag never.
        selected = {"all", *selected} if "tagged" in selected else {"all", "never"}
    skipped -= _SKIPS_EVERY_TASK
    words = _with_value("--tags", ",".join(sorted(selected))) if selected != {"all"} else []
    return words + (_with_value("--skip-tags", ",".join(sorted(skipped))) if skipped else [])


def _options(called: Mapping[str, Any]) -> tuple[_Options, _Options]:
    """Return the options that differ from their defaults: those for access to hosts and vaults, and _TUNING."""
    access, tuning = _Options([], []), _Options([], [])
    options = _read_playbook_options()
    if options is None:
        return _Options([], ["the call's other options"]), tuning
    for key, (option, default) in options.items():
        given, found = called.get(key), tuning if key in _TUNING else access
        if given is None or given == default or key in (*_OF_THIS_CALL, *_REWRITTEN):
            continue
        if key == "module_path":
            given = os.pathsep.join(given)
        for value in given if isinstance(given, (list, tuple)) else [given]:
            if isinstance(value, bool):
                found.words.extend([option] if value else [])
            elif _can_be_repeated(str(value)) and (key not in _SSH or are_public_ssh_options(value)):
                found.words.extend(_with_value(option, _short(str(value))))
            else:
                found.to_add.append(option)
    return access, tuning


def _with_value(option: str, value: str) -> list[str]:
    """Ansible would take a word that begins with a dash for another option."""
    return [f"{option}={value}"] if value.startswith("-") else [option, value]


def _can_be_repeated(value: str) -> bool:
    return value.isprintable() and not _OF_THIS_PROCESS.search(value)


def _extra_variables(called: Mapping[str, Any], without: tuple[str, ...]) -> _Options:
    """The call's -e in their order, since the last one counts."""
    found = _Options([], [])
    for given in filter(None, called.get("extra_vars") or ()):
        if given.startswith("@") and _can_be_repeated(given):
            found.words.extend(["-e", f"@{_short(given[1:])}"])
            continue
        variables = _variables_in(given)
        if variables is None:
            found.to_add.append("-e")
        for name, value in (variables or {}).items():
            if name in without:
                continue
            if is_public_variable(name, value):
                found.words.extend(["-e", _assignment(name, value)])
            else:
                found.to_add.append(f"-e {name}")
    return found


def _assignment(name: str, value: object) -> str:
    return f"{name}={value}" if isinstance(value, str) and _BARE.fullmatch(value) else json.dumps({name: value})


def _variables_in(given: str) -> Mapping[str, Any] | None:
    """The variables of one -e; None if it has anything else, such as the second word of a password."""
    try:
        variables = DataLoader().load(given) if given[0] in "[{" else parse_kv(given)
    except AnsibleError:
        return None
    is_whole = isinstance(variables, Mapping) and "_raw_params" not in variables and given[0] != "@"
    return variables if is_whole and all(str(name).isidentifier() for name in variables) else None


def _short(path: str) -> str:
    """``path`` relative to the working folder, if it is inside it."""
    if not os.path.isabs(path):
        return path
    relative = os.path.relpath(path)
    return path if relative.startswith(("..", "~", "-")) else relative


def _playbook(name: str, called: Mapping[str, Any]) -> str:
    """The path of playbook ``name`` beside the collection's playbook that was called, else its fully qualified name."""
    for playbook in called.get("args") or ():
        beside = os.path.join(os.path.dirname(playbook), f"{name}.yml")
        if _selects_an_import(called) and beside != playbook:
            continue  # a playbook of the team's, in which these tags may select anything
        if (COLLECTION / "playbooks" / os.path.basename(playbook)).is_file() and os.path.isfile(beside):
            return beside
    return f"{NAME}.{name}"
