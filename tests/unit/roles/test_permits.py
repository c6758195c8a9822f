# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No task of the role timelock gives a node a file, or starts it, without the gate's permit."""

from __future__ import annotations

import re

from ansible.module_utils.common.yaml import yaml_load
from ansible_collections.atlasdb.timelock.tests.unit.sources import ROOT

TASKS = ROOT / "roles/timelock/tasks"
FILES = {str(path.relative_to(TASKS)): yaml_load(path.read_text(encoding="utf-8")) for path in TASKS.rglob("*.yml")}
ONLINE = "atlasdb.timelock.node_online"
STARTING = {path.name for path in (ROOT / "roles/atlasdb/tasks").glob("*.yml") if ONLINE in path.read_text("utf-8")}
PERMIT = re.compile(r"{{ (timelock_permit|\w+\.permits\[inventory_hostname\]) }}")


def walk(tasks, handover=""):
    """Yield each task, with the atlasdb_handover that it or a block around it sets."""
    for task in tasks or ():
        own = task.get("vars", {}).get("atlasdb_handover", handover)
        yield task, own
        for part in ("block", "rescue", "always"):
            yield from walk(task.get(part), own)


def get_imported(task, kind):
    return task.get(f"ansible.builtin.import_{kind}") or task.get(f"ansible.builtin.include_{kind}") or {}


def has_permit(file, handover):
    """Whether that is a permit. If a task sets none, each task that imports its ``file`` must have one."""
    if handover:
        return bool(PERMIT.fullmatch(handover))
    callers = [(name, own) for name in FILES for task, own in walk(FILES[name]) if get_imported(task, "tasks") == file]
    return bool(callers) and all(has_permit(*caller) for caller in callers)


def test_each_start_and_each_switch_of_a_file_gets_a_permit():
    tasks = [(file, task, handover) for file in FILES for task, handover in walk(FILES[file])]
    starts = [(file, own) for file, task, own in tasks if get_imported(task, "role").get("tasks_from") in STARTING]
    assert {"start.yml", "configure.yml", "put_back.yml"} == STARTING and len(starts) >= len(STARTING)
    assert [file for file, handover in starts if not has_permit(file, handover)] == []
    assert [file for file, task, _handover in tasks if ONLINE in task] == []


def test_each_of_those_tasks_hands_the_permit_to_the_node():
    for name in STARTING:
        tasks = yaml_load((ROOT / "roles/atlasdb/tasks" / name).read_text(encoding="utf-8"))
        assert all("atlasdb_handover" in task[ONLINE]["handover"] for task, _own in walk(tasks) if ONLINE in task), name
