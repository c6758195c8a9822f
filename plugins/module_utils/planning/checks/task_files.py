# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a run which continues an unfinished one has the same hook and clean-up task files.

The record only names their files. No run takes them from there: whoever can write to a service's database could then
have the controller run any task file.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Mapping, Sequence
from typing import cast

from ...findings import FindingData, build_note
from ...printable import printable
from ...refusal import Refusal
from ...stores.record import TaskFiles
from ..action_plan import RUN_ACTIONS
from ..grouping import abbreviate_names
from ..nodes import FleetNode, config_of
from ..service_plan import ServicePlan
from ..service_record import StoredRunHistory

_CLEANUP_OPTION = "timelock_cleanup_tasks"
TASK_FILE_OPTIONS = ("atlasdb_before_stop_tasks", "atlasdb_after_start_tasks", _CLEANUP_OPTION)

_PLAIN_PATH = re.compile(r"[\w@%+:,./-]+")


def collect_task_files(nodes: Sequence[FleetNode]) -> TaskFiles:
    """Return the paths of this run's hook and clean-up task files, by option and node."""
    files: TaskFiles = {}
    for node in nodes:
        for option, path in node.get("task_files", {}).items():
            if path:
                files.setdefault(option, {})[node["name"]] = path
    return files


def format_task_file_options(nodes: Sequence[FleetNode], record: StoredRunHistory) -> str:
    """Return the -e options that pass this run's and the unfinished run's task files to a printed command."""
    given, lacking = collect_task_files(nodes), _find_missing_task_files(nodes, record)
    of_playbook = {option for node in nodes for option in node.get("set_by_playbook", ())}
    needed = [option for option in TASK_FILE_OPTIONS if option in lacking or option in of_playbook]
    return "".join(_format_extra_var(name, {**given.get(name, {}), **lacking.get(name, {})}, nodes) for name in needed)


def check_no_task_file_missing(plan: ServicePlan, nodes: Sequence[FleetNode], is_resume_or_abort: bool) -> ServicePlan:
    """Return the ``plan``, marked as refused if a resume or abort lacks a task file that the unfinished run had.

    The same goes for what a hook needs, such as a variable. Other playbooks get a note instead.
    """
    record = StoredRunHistory(plan.record or {})
    if plan.todo not in RUN_ACTIONS:
        return plan
    if lacking := _find_missing_task_files(nodes, record):
        named = (f"{option} ({abbreviate_names(sorted({*paths.values()}))})" for option, paths in lacking.items())
        found = f"unfinished run had task files that this run lacks: {'; '.join(named)}"
        options = [_format_extra_var(option, paths, nodes) for option, paths in lacking.items()]
        added = f", or add{''.join(options)}" if all(options) else ""
    elif fault := _find_failing_hook_task(nodes, record):
        found, added = f"unfinished run had a hook that would fail in this run: {fault}", ", or pass them with -e"
    else:
        return plan
    if not is_resume_or_abort:
        do = f"This run is not refused. If you need those tasks, give it the variables of the unfinished run{added}"
        return plan.copy_with_notes([*plan.notes_as_findings, build_note(printable(f"its {found}. {do}"))])
    without = " ".join(
        f"-e {option}=" for option in lacking or sorted({*_get_recorded_files(record)} - {_CLEANUP_OPTION})
    )
    do = f"Import this playbook with the variables of that run{added}. To continue without the tasks, add {without}"
    return plan.copy_as_refused([cast(FindingData, Refusal("hook-missing", f"The {found}.", do).result())])


def _get_recorded_files(record: StoredRunHistory) -> TaskFiles:
    """Return the task files on record for the unfinished run, which may be a change of TimeLock's server list."""
    is_unfinished = record.has_unfinished_run or record.document.get("new_list")
    return (record.document.get("task_files") or {}) if is_unfinished else {}


def _find_missing_task_files(nodes: Sequence[FleetNode], record: StoredRunHistory) -> TaskFiles:
    """Return the task files that the unfinished run had and this run was not given.

    An option that is set to nothing counts as given.
    """
    recorded = _get_recorded_files(record)
    missing: TaskFiles = {}
    for option in TASK_FILE_OPTIONS:
        for node in nodes:
            if (path := recorded.get(option, {}).get(node["name"])) and option not in node.get("task_files", {}):
                missing.setdefault(option, {})[node["name"]] = path
    return missing


def _find_failing_hook_task(nodes: Sequence[FleetNode], record: StoredRunHistory) -> str | None:
    """Return why a hook would fail in this run, such as for a missing variable; None if none would.

    Only nodes that had a hook in the unfinished run count.
    """
    hooked = {
        name for option, paths in _get_recorded_files(record).items() if option != _CLEANUP_OPTION for name in paths
    }
    # A node that is lost has no facts, and runs no hook.
    snapshots = (node["look"] for node in nodes if node["name"] in hooked and config_of(node))
    return next((fault for snapshot in snapshots if snapshot for fault in snapshot.get("hook_faults", ())), None)


def _format_extra_var(option: str, paths: Mapping[str, str], nodes: Sequence[FleetNode]) -> str:
    """Return the command-line argument ``-e option=path``, if ``paths`` has the same path for every node.

    It is empty if the nodes differ in their paths, or Ansible would take the path for a template.
    """
    path, *others = {paths.get(node["name"], "") for node in nodes}
    if others or not path.isprintable() or "{" in path:
        return ""
    return f" -e {option}={path}" if _PLAIN_PATH.fullmatch(path) else f" -e {shlex.quote(json.dumps({option: path}))}"
