# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a run which continues an unfinished one can run the same hook and clean-up task files.

The record only names their files. No run takes them from there: whoever can write to a service's database could then
have the controller run any task file. A printed command names them instead, if this controller has them: the
unfinished run may have had another workspace.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import cast

from ...findings import FindingData, build_note
from ...playbook_command import Variable, format_words
from ...printable import printable
from ...refusal import Refusal
from ...stores.record import TaskFiles
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..facts import Findings, ServiceFacts
from ..grouping import abbreviate_names, group_by_key
from ..next_advice import NextCommandAdvice
from ..nodes import FleetNode, config_of
from ..service_plan import ServicePlan
from ..service_record import StoredRunHistory

CLEANUP_OPTION = "timelock_cleanup_tasks"
TASK_FILE_OPTIONS = ("atlasdb_before_stop_tasks", "atlasdb_after_start_tasks", CLEANUP_OPTION)

IsAbsent = Callable[[str], bool]
"""Tells whether the controller is known to have no task file at a path."""


def check_after_start_hook_works_alone(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse an after-start hook that needs the before-stop hook's variables, since no later run could finish it.

    It is only a note if the run cannot wait, or the service is down: a hook must not keep it so.
    """
    if action_plan.todo not in RUN_ACTIONS:
        return []
    faults = ((fault, node.name) for node in service.nodes for fault in node.facts.get("hook_pair_faults", ()))
    is_urgent = not service.can_wait(action_plan) or service.is_down or service.request.rolls_back_without_timelock
    do = "Make the after-start hook find that value by itself, such as in the inventory or in a file."
    findings: Findings = []
    for fault, names in group_by_key(faults).items():
        found = f"hook would fail on {', '.join(names)} if a later run had to finish this one: {fault}."
        findings.append(
            build_note(f"a {found} {do}") if is_urgent else Refusal("inventory-vars-invalid", f"A {found}", do)
        )
    return findings


def collect_task_files(nodes: Sequence[FleetNode]) -> TaskFiles:
    """Return the paths of this run's hook and clean-up task files, by option and node."""
    files: TaskFiles = {}
    for node in nodes:
        for option, path in node.get("task_files", {}).items():
            if path:
                files.setdefault(option, {})[node["name"]] = path
    return files


def list_task_file_options(
    nodes: Sequence[FleetNode], record: StoredRunHistory, is_absent: IsAbsent
) -> tuple[Variable, ...]:
    """Return the options that pass this run's and the unfinished run's task files to a printed command."""
    # The command finds the files of the inventory and of -e by itself, but not those that a playbook has set.
    of_playbook = {option for node in nodes for option in node.get("set_by_playbook", ())}
    to_name = of_playbook.union(_find_missing_task_files(nodes, record))
    files = {option: paths for option, paths in _collect_needed_files(nodes, record).items() if option in to_name}
    return _build_options(files, nodes, is_absent)


def require_files_of_advice(
    advice: NextCommandAdvice, nodes: Sequence[FleetNode], record: StoredRunHistory, is_absent: IsAbsent
) -> NextCommandAdvice:
    """Return the ``advice``, with a refusal to fix first if its commands need a file that this controller lacks."""
    absent = _select_absent_files(_collect_needed_files(nodes, record), is_absent)
    if not (absent and advice.has_command):
        return advice
    found = f"The next run needs task files that are not on this controller: {_describe_files(absent)}."
    refusal = Refusal("hook-missing", found, advise_on_absent_files(absent))
    return advice._replace(refusals=[*advice.refusals, refusal.result()])


def advise_on_absent_files(options: Iterable[str]) -> str:
    """Return what to do if the files that these ``options`` name are not on this controller."""
    names = list(options)
    return (
        f"To the command, add {_format_each(names, 'FILE')}, where FILE is the file's absolute path on this"
        f" controller. {_advise_to_skip(names)}"
    )


def check_no_task_file_missing(
    plan: ServicePlan, nodes: Sequence[FleetNode], is_resume_or_abort: bool, is_absent: IsAbsent
) -> ServicePlan:
    """Return the ``plan``, marked as refused if a resume or abort lacks a task file that the unfinished run had.

    The same goes for what a hook needs, such as a variable. Other playbooks get a note instead.
    """
    record = StoredRunHistory(plan.record or {})
    if plan.todo not in RUN_ACTIONS:
        return plan
    if lacking := _find_missing_task_files(nodes, record):
        found = f"unfinished run had task files that this run lacks: {_describe_files(lacking)}"
        added = _advise_to_add(lacking, nodes, is_absent)
    elif fault := _find_failing_hook_task(nodes, record):
        found = f"unfinished run had a hook that would fail in this run: {fault}"
        added = ", or pass them with -e"
    else:
        return plan
    if not is_resume_or_abort:
        do = f"This run is not refused. If you need those tasks, give it the variables of the unfinished run{added}"
        return plan.copy_with_notes([*plan.notes_as_findings, build_note(printable(f"its {found}. {do}"))])
    to_skip = list(lacking) or sorted({*_get_recorded_files(record)} - {CLEANUP_OPTION})
    do = f"Import this playbook with the variables of that run{added}. {_advise_to_skip(to_skip)}"
    return plan.copy_as_refused([cast(FindingData, Refusal("hook-missing", f"The {found}.", do).result())])


def _advise_to_add(lacking: TaskFiles, nodes: Sequence[FleetNode], is_absent: IsAbsent) -> str:
    """Return the end of a sentence, with the options that give a run the ``lacking`` files, if options can."""
    absent = _select_absent_files(lacking, is_absent)
    present = _build_options(lacking, nodes, is_absent)
    if len(absent) + len(present) < len(lacking):
        return ""  # The nodes had different files, and -e gives the same to all.
    if not absent:
        return f", or add {format_words(present)}"
    options = format_words([*present, *(Variable(option, "FILE") for option in absent)])
    return f", or add {options}, where FILE is the file's absolute path on this controller, which lacks the old one"


def _advise_to_skip(options: Sequence[str]) -> str:
    return f"To continue without the tasks, add {_format_each(options, '')}"


def _format_each(options: Sequence[str], value: str) -> str:
    return format_words(Variable(option, value) for option in options)


def _describe_files(files: TaskFiles) -> str:
    return "; ".join(f"{option} ({abbreviate_names(sorted({*paths.values()}))})" for option, paths in files.items())


def _collect_needed_files(nodes: Sequence[FleetNode], record: StoredRunHistory) -> TaskFiles:
    """Return the task files that the next run needs: those of this run, and else those of the unfinished one."""
    given = collect_task_files(nodes)
    lacking = _find_missing_task_files(nodes, record)
    files = {option: {**given.get(option, {}), **lacking.get(option, {})} for option in TASK_FILE_OPTIONS}
    return {option: paths for option, paths in files.items() if paths}


def _select_absent_files(files: TaskFiles, is_absent: IsAbsent) -> TaskFiles:
    """Return those of the ``files`` that this controller lacks."""
    absent: TaskFiles = {}
    for option, paths in files.items():
        for node, path in paths.items():
            if is_absent(path):
                absent.setdefault(option, {})[node] = path
    return absent


def _build_options(files: TaskFiles, nodes: Sequence[FleetNode], is_absent: IsAbsent) -> tuple[Variable, ...]:
    """Return an option for each of the ``files`` that is here and the same for all nodes, since -e sets it for all."""
    options = []
    for option, paths in files.items():
        path, *others = {paths.get(node["name"], "") for node in nodes}
        if not others and not is_absent(path):
            options.append(Variable(option, path))
    return tuple(options)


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
        name for option, paths in _get_recorded_files(record).items() if option != CLEANUP_OPTION for name in paths
    }
    # A node that is lost has no facts, and runs no hook.
    snapshots = (node["look"] for node in nodes if node["name"] in hooked and config_of(node))
    return next((fault for snapshot in snapshots if snapshot for fault in snapshot.get("hook_faults", ())), None)
