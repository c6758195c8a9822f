# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's work on a fleet, from the inventory to the report. Each function prepares it for a size."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

import yaml
from ansible._internal._task import TaskContext
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.block import Block
from ansible.playbook.play import Play
from ansible.playbook.task import Task
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager
from ansible_collections.atlasdb.timelock.plugins.action.fleet_plan import ActionModule as PlanAction
from ansible_collections.atlasdb.timelock.plugins.filter.fleet import FilterModule
from ansible_collections.atlasdb.timelock.plugins.module_utils.run import journal
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Result
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.run_reports import (
    write_killed_runs_reports,
    write_report,
)

from bench.growth import fleets
from bench.growth.fleets import RUN_ID, Fleet
from unit.plugins.module_utils.report import runs

Work = Callable[[], object]

_FILTERS = FilterModule().filters()  # type: ignore[no-untyped-call]
_SHOWN = {"at_once": 1, "widest": 3, "forks": 5, "validate_certs": True, "is_applied": False, "with_diff": True}


def plan_and_show(fleet: Fleet, folder: Path, **options: object) -> Result:
    """Return the plan of the ``fleet``, and all that plan.yml and status.yml make of it."""
    plan = fleet.plan(**options)
    hostvars = {node["name"]: {"atlasdb_restart_seconds": 20} for node in fleet.nodes}
    waves = _FILTERS["service_waves"](plan["services"], [1])
    plan["expected"] = _FILTERS["expected_times"](plan["services"], waves, str(folder), hostvars)
    return {
        "plan": plan,
        "waves": waves,
        "procedures": _FILTERS["service_ways"](plan["services"], False),
        "lines": _FILTERS["plan_lines"](plan, **_SHOWN),
        "status": _FILTERS["fleet_status"](plan),
        "documents": [json.dumps(_FILTERS["run_document"](plan, kind)) for kind in ("plan", "status")],
    }


def planning(build: Callable[[int], Fleet], **options: object) -> Callable[[int, Path], Work]:
    """Return the preparation of a case that plans the fleet which ``build`` makes."""

    def prepare(size: int, folder: Path) -> Work:
        fleet = build(size)
        return lambda: plan_and_show(fleet, folder, **options)

    return prepare


def prepare_applying_saved_plan(services: int, folder: Path) -> Work:
    fleet = fleets.build_embedded_fleet(services)
    saved = json.loads(plan_and_show(fleet, folder)["documents"][0])
    return lambda: fleet.plan(kept=saved)


def prepare_sessions(sessions: int, folder: Path) -> Work:
    fleet = fleets.build_service_with_sessions(sessions)
    kvs = {"type": "postgres", "hosts": ["db"], "database": "service0", "user": "service0"}
    stores = [{"service": "service0", "kvs": kvs, "ignore_sessions": [{"user": "service0", "application": "monitor"}]}]
    return lambda: plan_and_show(fleet, folder, stores=stores)


def _migrate_in_journal(service: str, nodes: list[str]) -> Iterator[Result]:
    """Yield the journal's lines of a migration. Each node after the second does what the third usual one does."""
    first, second, third = runs.NODES
    stand_ins = {first: nodes[:1], second: nodes[1:2], third: nodes[2:]}
    for line in runs.lines():
        for node in stand_ins[line["node"]]:
            yield {**line, "service": service, "node": node}


def _write_journal(path: Path, lines: Iterator[Any]) -> None:
    path.write_bytes(b"".join(map(journal.as_bytes, lines)))


def reporting(build: Callable[[int], Fleet], has_failed: bool = False) -> Callable[[int, Path], Work]:
    """Return the preparation of a case that gives the verdict on a migration, and writes its report."""

    def prepare(size: int, folder: Path) -> Work:
        fleet = build(size)
        plan = plan_and_show(fleet, folder)["plan"]
        path = folder / f"{RUN_ID}.jsonl"
        stores = fleet.stores.values()
        _write_journal(path, (line for store in stores for line in _migrate_in_journal(store.name, store.nodes)))
        ended: Result = {"timelock_released": {"epoch": 1}, "timelock_lock": {"epoch": 1}}
        if has_failed:
            ended["timelock_failure"] = {"step": "report", "code": "kvs-unreachable", "msg": "No answer."}
        hostvars = {"localhost": {}, **{node["name"]: ended for node in fleet.nodes}}

        def report() -> Result:
            _FILTERS["last_reading"](plan, hostvars)
            verdict = _FILTERS["run_verdict"](plan, hostvars, str(path), False)
            settings = {"playbook": "migrate.yml", "server_version": None, "validate_certs": True}
            return write_report({"directory": str(folder), "plan": plan, "verdict": verdict, **settings})

        return report

    return prepare


def prepare_journal_summary(lines: int, folder: Path) -> Work:
    """Each write of the record has a summary of the service's effects, from the journal."""
    path = folder / "run.jsonl"
    _write_journal(path, _migrate_in_journal("orders", [f"orders-{number}" for number in range(lines // 4)]))
    return lambda: journal.short(journal.read(str(path), "orders"), "orders")


def prepare_inventory(hosts: int, folder: Path) -> Work:
    """The filters and the plan's action read each host's variables, through Ansible's own inventory."""
    fleet = fleets.build_embedded_fleet(hosts // 3)
    groups = {
        store.name: {"hosts": dict.fromkeys(store.nodes), "vars": {"atlasdb_service_name": store.name}}
        for store in fleet.stores.values()
    }
    misspelt_hook = {"atlasdb_before_stop_task": "leave.yml"}
    source = folder / "inventory.yml"
    source.write_text(yaml.safe_dump({"atlasdb_services": {"children": groups, "vars": misspelt_hook}}))

    loader = DataLoader()
    inventory = InventoryManager(loader, [str(source)])
    manager = VariableManager(loader, inventory)
    task = Task(block=Block(play=Play.load({"hosts": "atlasdb_services"}, variable_manager=manager, loader=loader)))
    hostvars = HostVars(inventory, manager, loader)
    task_vars = {
        "groups": inventory.get_groups_dict(),
        "hostvars": hostvars,
        "ansible_inventory_sources": [str(source)],
    }
    names = task_vars["groups"]["atlasdb_services"]
    action: Any = object.__new__(PlanAction)
    vars(action).update(_task=task, _loader=loader, _templar=Templar(loader))

    def read() -> object:
        with mock.patch.object(TaskContext, "current", lambda optional: SimpleNamespace(task=task)):
            task.args = {"nodes": _FILTERS["fleet_nodes"](names, hostvars), "playing": names}
            _FILTERS["fleet_stores"](names, hostvars)
            action._look_at_inventory(task_vars)
            return task.args["nodes"]

    return read


def prepare_report_folder(earlier_runs: int, folder: Path) -> Work:
    """A plan reads the earlier reports for its estimate, and the status looks for runs that have none."""
    report = reporting(fleets.build_embedded_fleet)(1, folder)()
    for number in range(earlier_runs):
        (folder / f"2025{number:06}.json").write_text(json.dumps(report))
        (folder / f"2025{number:06}.jsonl").hardlink_to(folder / f"{RUN_ID}.jsonl")
    fleet = fleets.build_embedded_fleet(1)
    return lambda: (plan_and_show(fleet, folder), write_killed_runs_reports(str(folder)))


def prepare_record(rollbacks: int, folder: Path) -> Work:
    """A record keeps only its last run, and the range of timestamps that each rollback has skipped."""
    fleet = fleets.build_migrated_fleet(1)
    fleet.stores["service0"].skipped = [[str(2 * number), str(2 * number + 1)] for number in range(rollbacks)]
    return lambda: plan_and_show(fleet, folder)
