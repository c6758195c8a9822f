# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the command lines that a run suggests to the operator, with the options that the run itself was given."""

from __future__ import annotations

import os
import re
import shutil
import sys
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any, NamedTuple, cast

from ansible import constants, context
from ansible.errors import AnsibleError
from ansible.module_utils.secrets import mask_secrets
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.splitter import parse_kv
from ansible.template import is_trusted_as_template, trust_as_template

from ...module_utils.planning.outputs.instructions import ToType, format_to_type
from ...module_utils.playbook_command import (
    Launcher,
    Limit,
    Option,
    PlaybookCommand,
    Template,
    Value,
    Variable,
    format_command,
    format_words,
    list_option_words,
    may_be_template,
)
from ..ansible_insides.objects import find_playbook_options
from ..inventory.internal_variables import COLLECTION
from .call_environment import find_ansible_environment
from .public_values import are_ssh_options_safe_to_print, is_variable_safe_to_print

COLLECTION_NAME = "atlasdb.timelock"
_PER_PLAYBOOK_VARIABLES = (
    "timelock_rename_to", "timelock_lost", "timelock_highest_issued", "timelock_rehearse_rolling", "timelock_repair",
    "timelock_release_lock", "timelock_status_file", "timelock_fresh", "timelock_confirmed_down",
    "timelock_repair_action",
)  # fmt: skip
"""The extra variables that belong to one playbook, and are not copied into a suggested command.

Such a command names those that it needs.
"""
_PLAN_FILE_VARIABLE = "timelock_plan_file"
_PLAYBOOKS_KEEPING_PLAN_FILE = ("resume", "abort")
"""The playbooks whose suggested command keeps the run's plan file, since they only read addresses from it.

The others would find it stale, or write over it.
"""
_ONE_OFF_OPTIONS = ("check", "diff", "verbosity", "step", "start_at_task", "flush_cache")
"""The options that a suggested command leaves out, since they set how one run proceeds, and not where it acts."""
_REWRITTEN_OPTIONS = ("inventory", "extra_vars", "subset", "tags", "skip_tags")
_SSH_OPTIONS = ("ssh_common_args", "ssh_extra_args", "scp_extra_args", "sftp_extra_args")
_TUNING_OPTIONS = (*_SSH_OPTIONS, "timeout", "forks", "module_path", "force_handlers")
"""The options that come last in a suggested command, so that playbook and service are near its beginning."""
_CATCH_ALL_TAGS = {"all", "untagged"}
"""The values of --skip-tags that would skip every task of a suggested playbook.

Only tags on an import let a run go on despite these, and the suggested playbook has none.
"""
_PROCESS_LOCAL_PATH = re.compile(r"(^|@)/(dev/(fd/|stdin)|proc/)")
"""Matches a path that is valid only in this process, such as a shell makes of ``<(pass show vault)``."""
_read_playbook_options = cache(find_playbook_options)


class _KeptAndOmittedOptions(NamedTuple):
    """Options for a command suggested to the operator: those to print, and the names of those left out."""

    words: list[Option]
    omitted: list[str]


class _Environment(NamedTuple):
    """The environment of a suggested command: the ``settings`` to print, and the names of those left out."""

    settings: list[tuple[str, str]]
    omitted: list[str]


def build_playbook_command(command: PlaybookCommand) -> str:
    """Return the whole ansible-playbook line for a ``command``, with the options of the current run."""
    return build_command_from_cli_args(command, context.CLIARGS)


def format_command_hint(do: ToType, purpose: str) -> list[str]:
    """Return two lines that tell the operator what to type for a ``purpose``: a lead-in, and the command."""
    missing = describe_options_to_add() if isinstance(do, PlaybookCommand) else ""
    lead_in = f"{purpose}, type this, and add {missing}:" if missing else f"{purpose}, type:"
    return [lead_in, format_to_type(do, build_playbook_command)]


def mark_hidden_words(text: str) -> str:
    """Return the ``text`` with a mark that no shell accepts wherever Ansible hides a word of an ansible-playbook line.

    With Ansible's own mark, the command would run. If ANSIBLE_CONFIG then named no file, it would use the default
    settings, and maybe another inventory.
    """
    if "ansible-playbook" not in text:
        return text
    lines = mask_secrets(text).split("\n")
    return "\n".join(
        line.replace("$REDACTED$", "<hidden-by-ansible>") if "ansible-playbook" in line else line for line in lines
    )


def list_plan_file_options(playbook: str) -> list[Variable]:
    """Return this run's option timelock_plan_file, if it has one and the suggested ``playbook`` is migrate.yml.

    Use it only for a plan that no run has begun to carry out.
    """
    paths = [
        (_parse_extra_vars(given) or {}).get(_PLAN_FILE_VARIABLE)
        for given in context.CLIARGS.get("extra_vars") or ()
        if given
    ]
    path = next((path for path in reversed(paths) if path is not None), None)
    return [Variable(_PLAN_FILE_VARIABLE, _as_given(path))] if path and playbook == "migrate.yml" else []


def describe_options_to_add() -> str:
    """Return a phrase that names this run's options that the operator must add by hand to a suggested command."""
    return describe_omitted_options(context.CLIARGS)


def add_omitted_options_field(document: Mapping[str, object]) -> dict[str, object]:
    """Add the key ``options_to_add`` to a copy of a JSON ``document``: the options that its suggested commands omit."""
    return {**document, "options_to_add": describe_options_to_add() or None}


def find_invoked_playbook() -> str | None:
    """Return which of the collection's playbooks the command line names, such as ``migrate.yml``; None if none."""
    invoked = set(map(os.path.basename, context.CLIARGS.get("args") or ()))
    playbooks = (COLLECTION / "playbooks").glob("*.yml")
    return next((file.name for file in playbooks if invoked & {file.name, f"{COLLECTION_NAME}.{file.stem}"}), None)


def describe_omitted_options(cli_args: Mapping[str, Any]) -> str:
    """Return a phrase that names the run's options that suggested commands omit; empty if there are none.

    Their values may be secret, or cannot be written down.
    """
    variables = _build_extra_vars_options(cli_args, (*_PER_PLAYBOOK_VARIABLES, _PLAN_FILE_VARIABLE))
    parts = (
        _build_inventory_options(cli_args),
        *_build_non_default_options(cli_args),
        variables,
        _build_environment(cli_args),
    )
    names = dict.fromkeys(name for part in parts for name in part.omitted)
    return f"{', '.join(names)} as before" if names else ""


def find_possibly_secret_variables(cli_args: Mapping[str, Any]) -> Iterator[tuple[str, object]]:
    """Yield name and value of each extra variable (-e) and environment variable of the run that may hold a secret."""
    for given in cli_args.get("extra_vars") or ():
        if given and not given.startswith("@"):
            variables = _parse_extra_vars(given) or {"": given}
            yield from (
                (name, value) for name, value in variables.items() if not is_variable_safe_to_print(name, value)
            )
    yield from ((name, value) for name, value, is_public in find_ansible_environment(()) if not is_public)


def build_command_from_cli_args(command: PlaybookCommand, cli_args: Mapping[str, Any]) -> str:
    """Return the whole ansible-playbook line for a ``command``, repeating the options in ``cli_args``.

    Options that ``describe_omitted_options`` names are left out.
    """
    name = command.playbook.removesuffix(".yml")
    playbook = _locate_playbook(name, cli_args)
    access, tuning = _build_non_default_options(cli_args)
    excluded = _PER_PLAYBOOK_VARIABLES + (() if name in _PLAYBOOKS_KEEPING_PLAN_FILE else (_PLAN_FILE_VARIABLE,))
    # The command's own variables come after these, and so outrank them.
    before = [
        _locate_ansible_program("ansible-playbook"),
        *_build_inventory_options(cli_args).words,
        *access.words,
        playbook,
        *_build_extra_vars_options(cli_args, excluded).words,
    ]
    if cli_args.get("subset") and not command.has_limit:
        before.append(Limit(cli_args["subset"]))
    after = [*_build_tag_options(cli_args, playbook), *tuning.words]
    return format_command(command, Launcher(before, after, _build_environment(cli_args, playbook).settings))


def build_ad_hoc_command(host: str, command: str) -> str:
    """Return the ad hoc ``ansible`` command line that runs the shell ``command`` on an inventory ``host``."""
    cli_args = context.CLIARGS
    parts = (_build_inventory_options(cli_args), *_build_non_default_options({**cli_args, "force_handlers": False}))
    options = [
        word for part in (*parts, _build_extra_vars_options(cli_args, _PER_PLAYBOOK_VARIABLES)) for word in part.words
    ]
    words = [_locate_ansible_program("ansible"), *options, host, "-m", "ansible.builtin.raw", "-a", command]
    return format_words(words, _build_environment(cli_args).settings)


def _locate_ansible_program(name: str) -> str:
    """Return the Ansible executable ``name`` for a suggested command: bare, or as a path if this run bypassed PATH."""
    folder, invoked = os.path.split(sys.argv[0])
    if invoked != "ansible-playbook" or os.path.realpath(shutil.which(invoked) or "") == os.path.realpath(sys.argv[0]):
        return name
    return os.path.join(_shorten_path(folder), name)


def _build_environment(cli_args: Mapping[str, Any], playbook: str = "") -> _Environment:
    """Return the environment variables that precede a command for ``playbook``."""
    folders = [os.path.dirname(path) for path in cli_args.get("args") or () if os.path.isfile(path)]
    if os.path.isfile(playbook):
        folders = [folder for folder in folders if folder != os.path.dirname(playbook)]
    found = _Environment([], [])
    for name, value, is_public in find_ansible_environment(folders):
        if is_public and _is_reusable_in_new_shell(value):
            found.settings.append((name, value))
        else:
            found.omitted.append(name)
    return found


def _build_inventory_options(cli_args: Mapping[str, Any]) -> _KeptAndOmittedOptions:
    sources = list(cli_args.get("inventory") or ())
    if sources == list(constants.DEFAULT_HOST_LIST):
        return _KeptAndOmittedOptions([], [])
    words: list[Option] = [
        word
        for source in filter(_is_reusable_in_new_shell, sources)
        for word in list_option_words("-i", _shorten_path(source))
    ]
    return _KeptAndOmittedOptions(words, [] if all(map(_is_reusable_in_new_shell, sources)) else ["-i"])


def _tags_skip_untagged_tasks(cli_args: Mapping[str, Any]) -> bool:
    """Return whether the run's --tags leave out all untagged tasks, such as those of the collection's playbooks."""
    return {"all", "untagged"}.isdisjoint(cli_args.get("tags") or ["all"])


def _build_tag_options(cli_args: Mapping[str, Any], playbook: str) -> list[str]:
    """Return a suggested command's --tags and --skip-tags, which run all of ``playbook`` and this run's hook tasks."""
    selected, skipped = set(cli_args.get("tags") or ["all"]), set(cli_args.get("skip_tags") or ())
    if _tags_skip_untagged_tasks(cli_args) and playbook not in cli_args["args"]:
        # The tasks have inherited a tag from the import. That has selected each, even one with the tag never.
        selected = {"all", *selected} if "tagged" in selected else {"all", "never"}
    skipped -= _CATCH_ALL_TAGS
    words = list_option_words("--tags", ",".join(sorted(selected))) if selected != {"all"} else []
    return words + (list_option_words("--skip-tags", ",".join(sorted(skipped))) if skipped else [])


def _build_non_default_options(cli_args: Mapping[str, Any]) -> tuple[_KeptAndOmittedOptions, _KeptAndOmittedOptions]:
    """Return this run's non-default command-line options in two groups: access to hosts and vaults, and tuning."""
    access, tuning = _KeptAndOmittedOptions([], []), _KeptAndOmittedOptions([], [])
    options = _read_playbook_options()
    if options is None:
        return _KeptAndOmittedOptions([], ["the call's other options"]), tuning
    for key, (option, default) in options.items():
        given, found = cli_args.get(key), tuning if key in _TUNING_OPTIONS else access
        if given is None or given == default or key in (*_ONE_OFF_OPTIONS, *_REWRITTEN_OPTIONS):
            continue
        if key == "module_path":
            given = os.pathsep.join(given)
        for value in given if isinstance(given, (list, tuple)) else [given]:
            if isinstance(value, bool):
                found.words.extend([option] if value else [])
            elif _is_reusable_in_new_shell(str(value)) and (
                key not in _SSH_OPTIONS or are_ssh_options_safe_to_print(value)
            ):
                found.words.extend(list_option_words(option, _shorten_path(str(value))))
            else:
                found.omitted.append(option)
    return access, tuning


def _is_reusable_in_new_shell(value: str) -> bool:
    return value.isprintable() and not _PROCESS_LOCAL_PATH.search(value)


def _build_extra_vars_options(cli_args: Mapping[str, Any], excluded: tuple[str, ...]) -> _KeptAndOmittedOptions:
    """Return the run's -e options for a suggested command, without possible secrets and the ``excluded`` variables.

    They keep their order, since the last one counts.
    """
    found = _KeptAndOmittedOptions([], [])
    for given in filter(None, cli_args.get("extra_vars") or ()):
        if given.startswith("@") and _is_reusable_in_new_shell(given):
            found.words.extend(["-e", f"@{_shorten_path(given[1:])}"])
            continue
        variables = _parse_extra_vars(given)
        if variables is None:
            found.omitted.append("-e")
        for name, value in (variables or {}).items():
            if name in excluded:
                continue
            if is_variable_safe_to_print(name, value):
                found.words.append(Variable(name, _as_given(value)))
            else:
                found.omitted.append(f"-e {name}")
    return found


def _as_given(value: Any) -> Value:
    """Return the ``value`` of one of this run's variables, so that the next run renders just what this one does.

    This run may have been typed from a printed command, whose text must not become a template by being repeated.
    """
    if isinstance(value, list):
        return tuple(_as_given(item) for item in value)
    if isinstance(value, str) and is_trusted_as_template(value) and may_be_template(value):
        return Template(value)
    return cast(Value, value)


def _parse_extra_vars(given: str) -> Mapping[str, Any] | None:
    """Parse the value of one -e option into its variables; return None if it has anything but variables.

    That may be a file, or the second word of a password.
    """
    # Ansible trusts its command line. The mark shows which values it would render; nothing is rendered here.
    trusted = trust_as_template(given)
    try:
        variables = DataLoader().load(trusted) if given[0] in "[{" else parse_kv(trusted)
    except AnsibleError:
        return None
    is_whole = isinstance(variables, Mapping) and "_raw_params" not in variables and given[0] != "@"
    return variables if is_whole and all(str(name).isidentifier() for name in variables) else None


def _shorten_path(path: str) -> str:
    """Return ``path`` relative to the working directory if it is inside it, and otherwise unchanged."""
    if not os.path.isabs(path):
        return path
    relative = os.path.relpath(path)
    return path if relative.startswith(("..", "~", "-")) else relative


def _locate_playbook(name: str, cli_args: Mapping[str, Any]) -> str:
    """Return how a command names the collection's playbook ``name``: by path, or by fully qualified name.

    The path is used if the file is beside the collection's playbook that this run was called with.
    """
    for playbook in cli_args.get("args") or ():
        sibling = os.path.join(os.path.dirname(playbook), f"{name}.yml")
        if _tags_skip_untagged_tasks(cli_args) and sibling != playbook:
            continue  # a playbook of the team's, in which these tags may select anything
        if (COLLECTION / "playbooks" / os.path.basename(playbook)).is_file() and os.path.isfile(sibling):
            return sibling
    return f"{COLLECTION_NAME}.{name}"
