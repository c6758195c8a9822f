# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a run which goes on with an unfinished one has that run's hooks and clean-up.

The record only names their files. No run takes them from there: whoever can write to a service's database could then
have the controller run any task file.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Mapping, Sequence
from typing import cast

from ...findings import FindingData, note
from ...printable import printable
from ...refusal import Refusal
from ...stores.record import TaskFiles
from ..course import MOVES
from ..grouping import abbreviate_names
from ..nodes import FleetNode, config_of
from ..on_record import OnRecord
from ..service_plan import ServicePlan

_CLEAN_UP = "timelock_cleanup_tasks"
OPTIONS = ("atlasdb_before_stop_tasks", "atlasdb_after_start_tasks", _CLEAN_UP)

_BARE = re.compile(r"[\w@%+:,./-]+")


def given_files(nodes: Sequence[FleetNode]) -> TaskFiles:
    """Return the task files that this run has for the ``nodes``."""
    found: TaskFiles = {}
    for node in nodes:
        for option, path in node.get("task_files", {}).items():
            if path:
                found.setdefault(option, {})[node["name"]] = path
    return found


def options_for_files(nodes: Sequence[FleetNode], record: OnRecord) -> str:
    """Return the -e that give the collection's playbooks the task files of this run, and of the unfinished one."""
    given, lacking = given_files(nodes), _lacking_files(nodes, record)
    of_playbook = {option for node in nodes for option in node.get("set_by_playbook", ())}
    needed = [option for option in OPTIONS if option in lacking or option in of_playbook]
    return "".join(_as_option(one, {**given.get(one, {}), **lacking.get(one, {})}, nodes) for one in needed)


def check_nothing_is_lacking(plan: ServicePlan, nodes: Sequence[FleetNode], is_way_out: bool) -> ServicePlan:
    """Return the ``plan``, refused if resume or abort lacks a task file, or what it needs. Others get a note."""
    record = OnRecord(plan.record or {})
    if plan.todo not in MOVES:
        return plan
    if lacking := _lacking_files(nodes, record):
        named = (f"{option} ({abbreviate_names(sorted({*paths.values()}))})" for option, paths in lacking.items())
        found = f"unfinished run had task files that this one lacks: {'; '.join(named)}"
        options = [_as_option(option, paths, nodes) for option, paths in lacking.items()]
        added = f", or add{''.join(options)}" if all(options) else ""
    elif fault := _first_fault(nodes, record):
        found, added = f"unfinished run had a hook that would fail in this one: {fault}", ", or give them with -e"
    else:
        return plan
    if not is_way_out:
        return plan.with_notes([*plan.noted, note(printable(f"its {found}"))])
    without = " ".join(f"-e {option}=" for option in lacking or sorted({*_recorded_files(record)} - {_CLEAN_UP}))
    do = f"Import this playbook with the variables of that run{added}. With {without} it goes on without them."
    return plan.refused_for([cast(FindingData, Refusal("hook-missing", f"The {found}.", do).result())])


def _recorded_files(record: OnRecord) -> TaskFiles:
    """Return the task files of the unfinished run, which may be one that brings a list of servers."""
    is_unfinished = record.unfinished or record.document.get("new_list")
    return (record.document.get("task_files") or {}) if is_unfinished else {}


def _lacking_files(nodes: Sequence[FleetNode], record: OnRecord) -> TaskFiles:
    """Return the files of the unfinished run for which the operator has named neither another one, nor none."""
    recorded = _recorded_files(record)
    found: TaskFiles = {}
    for option in OPTIONS:
        for node in nodes:
            if (path := recorded.get(option, {}).get(node["name"])) and option not in node.get("task_files", {}):
                found.setdefault(option, {})[node["name"]] = path
    return found


def _first_fault(nodes: Sequence[FleetNode], record: OnRecord) -> str | None:
    """Return a task that will fail, as for a missing variable, on a node that had a hook in the unfinished run."""
    hooked = {name for option, paths in _recorded_files(record).items() if option != _CLEAN_UP for name in paths}
    # A node that is lost has no facts, and runs no hook.
    looks = (node["look"] for node in nodes if node["name"] in hooked and config_of(node))
    return next((fault for look in looks if look for fault in look.get("hook_faults", ())), None)


def _as_option(option: str, paths: Mapping[str, str], nodes: Sequence[FleetNode]) -> str:
    """Return the -e for ``paths``; empty if the nodes differ in them, or Ansible would take the path for a template."""
    path, *others = {paths.get(node["name"], "") for node in nodes}
    if others or not path.isprintable() or "{" in path:
        return ""
    return f" -e {option}={path}" if _BARE.fullmatch(path) else f" -e {shlex.quote(json.dumps({option: path}))}"
