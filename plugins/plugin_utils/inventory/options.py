# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the values of the roles' options at the plan, since most are first used while the service is down."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Callable, Mapping
from pathlib import Path

from ansible.errors import AnsibleError, AnsibleValueOmittedError
from jinja2 import UndefinedError

from ...module_utils.findings import Finding
from ...module_utils.planning.ansible_errors import find_advice_for_error
from ...module_utils.printable import printable
from ...module_utils.refusal import Refusal
from .option_kinds import KINDS_BY_OPTION
from .variable_origins import VariableOrigin, is_ignored_in_inventory

_NOT_NULL = (
    "atlasdb_after_start_tasks", "atlasdb_before_stop_tasks", "atlasdb_config_path", "atlasdb_version",
    "timelock_migration", "timelock_plan_file", "timelock_server_version", "timelock_cleanup_tasks",
)  # fmt: skip
"""Options that make a task fail if they are null."""

_MAY_BE_FALSE = (
    "atlasdb_config_root", "atlasdb_config_template", "atlasdb_runtime_config_path", "atlasdb_runtime_config_root",
    "timelock_ca_path", "timelock_client_cert", "timelock_client_key", "timelock_rename_to", "timelock_status_file",
    "timelock_take_over_run", "timelock_via",
)  # fmt: skip
_MAY_BE_EMPTY = (*_MAY_BE_FALSE, "atlasdb_after_start_tasks", "atlasdb_before_stop_tasks")
"""Text options that count as unset if they are false, or an empty list."""

_WRITTEN = ("timelock_plan_file", "timelock_report_dir", "timelock_status_file")

_INVALID = "inventory-vars-invalid"
_DO = "Correct it where it is set: in the inventory, or after -e."
_AS_INVENTORY = "which Ansible would read as part of the inventory"
_ELSEWHERE = "Name a place outside the inventory's folder, or begin the name with a dot."
_AS_JSON = """Correct it. A list or a dictionary is given with -e as JSON: -e '{"NAME": [...]}'."""


OF_THE_PLAN = (
    "timelock_fresh", "timelock_history_hours", "timelock_lost", "timelock_repair", "timelock_skip_refused",
    "timelock_timeout", "timelock_validate_certs", "timelock_ca_path", "timelock_client_cert", "timelock_client_key",
    "timelock_rename_to", "timelock_server_version", "timelock_take_over_run", "timelock_waves",
    "timelock_side_by_side", "timelock_protocol", "timelock_rehearse_rolling", "timelock_via_kubernetes", *_WRITTEN,
    "timelock_repair_action", "timelock_rehearse_closes_store",
)  # fmt: skip
"""The options that the plan of the whole fleet uses itself."""


def unread(error: Exception) -> str:
    """Why a variable cannot be read. Inside a template, the reason is the cause of an UndefinedError."""
    said = error.__cause__ if isinstance(error, UndefinedError) and error.__cause__ else error
    return printable(" ".join(str(said).split())).rstrip(".")


def refuse_options(variables: Mapping, value_of: Callable, only: tuple[str, ...] | None = None) -> None:
    """Raise Refusal ``inventory-vars-invalid`` if an option among ``variables`` cannot be used.

    ``value_of`` resolves a variable. With ``only``, no other options are checked.
    """
    wrong = []
    for name in KINDS_BY_OPTION if only is None else only:
        try:
            if name in variables and (fault := _fault(name, variables, value_of)):
                wrong.append(fault)
        except (AnsibleError, UndefinedError) as error:
            # The modules have defaults for a node's options.
            if not (isinstance(error, AnsibleValueOmittedError) and name.startswith("atlasdb_")):
                said = unread(error)
                do = find_advice_for_error({"msg": f"template: {said}"})
                wrong.append(Finding(_INVALID, f"{name} cannot be read: {said}", do))
    if wrong:
        wrong.sort(key=lambda fault: fault.found)
        do = " ".join(dict.fromkeys(fault.do for fault in wrong if fault.do))
        raise Refusal(_INVALID, f"{'; '.join(fault.found for fault in wrong)}.", do or _DO)


def _fault(name: str, variables: Mapping, value_of: Callable) -> Finding | None:
    """What is wrong with the option ``name``, and what to do."""
    value, kind = value_of(variables[name]), KINDS_BY_OPTION[name]
    if value is None and _needs_value(name, variables, value_of):
        return Finding(_INVALID, f"{name} has no value", "Write a value after the colon, or remove that line.")
    if (value is False and name in _MAY_BE_FALSE) or (value == [] and name in _MAY_BE_EMPTY):
        return None
    if not kind.accepts(value):
        shown = f"{value!r}, which is " if kind.may_show_value and "password" not in repr(value).lower() else ""
        return Finding(_INVALID, f"{name} is {shown}not {kind.description}", _AS_JSON if kind.is_nested else None)
    if name in _WRITTEN and value and _is_inventory(str(value), variables, value_of):
        return Finding(_INVALID, f"{name} is {value}, which is the inventory itself", "Name another file.")
    # A killed run's journal could keep the next run from starting, with a service down.
    if name == "timelock_report_dir" and _becomes_inventory(str(value), variables, value_of):
        return Finding(_INVALID, f"{name} is {value}, {_AS_INVENTORY}", _ELSEWHERE)
    return None


def file_warnings(variables: Mapping, value_of: Callable) -> list[str]:
    """A line for each plan file or status file that would become part of the inventory."""
    files = {name: value_of(variables[name]) for name in _WRITTEN if name.endswith("_file") and name in variables}
    return [
        printable(f"Warning: {name} is {path}, {_AS_INVENTORY}. {_ELSEWHERE}")
        for name, path in files.items()
        if path and _becomes_inventory(str(path), variables, value_of)
    ]


def report_warnings(variables: Mapping, value_of: Callable) -> list[str]:
    """A line if the run could not write its journal and report. The trial leaves no file and no folder."""
    if "timelock_report_dir" not in variables:
        return []
    folder = Path(os.path.expanduser(os.path.expandvars(str(value_of(variables["timelock_report_dir"]))))).absolute()
    nearest = next(one for one in (folder, *folder.parents) if os.path.lexists(one))
    try:
        with tempfile.TemporaryFile(dir=nearest, buffering=0) as trial:
            trial.write(b"\n")
    except OSError as error:
        return [
            printable(
                f"Warning: a run will have no journal and no report, since {folder} cannot be written ({nearest}:"
                f" {error.strerror}). Set timelock_report_dir to a folder that you can write."
            )
        ]
    return []


def version_warnings(places: list[VariableOrigin]) -> list[str]:
    """A line for each atlasdb_version that may have lost a zero: YAML reads 0.910 as 0.91, which is a version too."""
    given = [(place.where, place.variables.get("atlasdb_version")) for place in places]
    return [
        printable(
            f"Warning: atlasdb_version ({where}) is read as {version}, but YAML may have dropped a 0."
            " Write all three parts of the version, such as 0.910.0."
        )
        for where, version in given
        # No version has a second part of 2000 or more.
        if isinstance(version, float) and re.fullmatch(r"0\.1?[0-9]{1,2}", str(version))
    ]


def _needs_value(name: str, variables: Mapping, value_of: Callable) -> bool:
    if name == "timelock_client_log":
        return "timelock_migration" in variables and value_of(variables["timelock_migration"]) == "automated"
    return name in _NOT_NULL


def _is_inventory(path: str, variables: Mapping, value_of: Callable) -> bool:
    sources = value_of(variables["ansible_inventory_sources"]) if "ansible_inventory_sources" in variables else []
    files = [os.path.realpath(source) for source in sources if os.path.isfile(source)]
    return os.path.realpath(os.path.expanduser(path)) in files


def _becomes_inventory(path: str, variables: Mapping, value_of: Callable) -> bool:
    """Whether Ansible would read ``path`` as inventory once created. An existing path passes: this run could start."""
    written = Path(os.path.realpath(os.path.expanduser(path)))
    if "ansible_inventory_sources" not in variables or os.path.exists(written):
        return False
    folders = [os.path.realpath(one) for one in value_of(variables["ansible_inventory_sources"]) if os.path.isdir(one)]
    inside = [written.relative_to(folder).parts for folder in folders if written.is_relative_to(folder)]
    return any(not any(map(is_ignored_in_inventory, names)) for names in inside)
