# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two services move to TimeLock under load, one through a killed run, and a checker judges every timestamp.

Each command is shown as it is typed, with what it answers.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from lab import clusters, playbooks, processes
from lab.checker import check_folder
from lab.kubernetes import programs
from lab.kubernetes.cluster import cluster_for_a_while
from lab.kubernetes.lab import beside, write_inventory
from lab.kubernetes.shape import DEPLOYMENT, STATEFUL_SET, Shape
from lab.kubernetes.workload import Workload
from lab.lab import Lab, services_named, take_down
from lab.layout import DEFAULT_VERSION, MANAGERS, POSTGRES

LOAD_SECONDS = 3
CALLBACK = {"ANSIBLE_STDOUT_CALLBACK": "atlasdb.timelock.progress"}
SETTINGS = {"ANSIBLE_HOME": "home", "ANSIBLE_REMOTE_TMP": "remote_tmp", "ANSIBLE_COLLECTIONS_PATH": "collections_path"}
# With the service in front, a line says that the step has ended, and not that it is waited for.
POINT_OF_NO_RETURN = r"users  \d+/\d+ Invalidate "
FIRST_STEP = r" 1/\d+ Prepare "
MIXED = "mixed"
KUBERNETES = "kubernetes"


class DemoFailed(Exception):
    """A part of the demonstration did not do what it shows."""


def demonstrate(folder: Path, store: str) -> int:
    """Run the demonstration in ``folder``; 0 where all of it did what it shows.

    ``store``: of both services, or MIXED for one of each kind. Raises RuntimeError when it cannot be had here.
    """
    stores = [POSTGRES, clusters.DEFAULT] if store == MIXED else [store]
    clusters.require([name for name in stores if name != POSTGRES])
    return _exit_code(folder, lambda: _on_hosts(folder, stores))


def demonstrate_on_kubernetes(folder: Path, store: str) -> int:
    """The same with a StatefulSet and a Deployment. Raises NotAvailable and RuntimeError when it cannot be had here."""
    if store != POSTGRES:
        raise RuntimeError("The demo on Kubernetes has PostgreSQL alone: leave out STORE.")
    return _exit_code(folder, lambda: _on_kubernetes(folder))


def _exit_code(folder: Path, demonstration: Callable[[], None]) -> int:
    try:
        demonstration()
    except DemoFailed as error:
        print(f"\nFAILED: {error}\nThe lab's logs are in {folder}.", file=sys.stderr)
        return 1
    finally:
        take_down(folder)
    return 0


def _on_hosts(folder: Path, stores: list[str]) -> None:
    orders, users = services_named(["orders", "users"], 3, list(MANAGERS), DEFAULT_VERSION, stores=stores)
    _say(
        f"Making three TimeLock servers, and two services under load: orders (three nodes, "
        f"{clusters.described(orders.store)}) and users (one node, {clusters.described(users.store)})"
    )
    _tell_the_story(Lab.up(folder, [orders, replace(users, leader=False, nodes=users.nodes[:1])]))


def _on_kubernetes(folder: Path) -> None:
    _say(f"Starting Kubernetes {programs.VERSION} in namespaces of its own. The first time downloads its programs")
    with cluster_for_a_while(folder / "cluster") as cluster:
        _say("Making three TimeLock servers, PostgreSQL, the StatefulSet orders and the Deployment users")
        lab = beside(cluster, folder)
        os.environ.update(cluster.environment())
        cluster.make_namespace("demo")
        shapes = {"orders": Shape(STATEFUL_SET, 3), "users": Shape(DEPLOYMENT, 1)}
        workloads = [Workload(cluster, lab, "demo", name, shape) for name, shape in shapes.items()]
        for workload in workloads:
            lab.services[workload.name] = workload
            workload.start()
        for workload in workloads:
            workload.wait_healthy()
        write_inventory(lab.layout.inventory, lab, workloads)
        _tell_the_story(lab)


def _tell_the_story(lab: Lab) -> None:
    # In the environment, these would stand before each printed command.
    lines = [f"{key} = {os.environ[name]}" for name, key in SETTINGS.items()]
    (lab.layout.folder / "ansible.cfg").write_text("\n".join(["[defaults]", *lines, ""]), encoding="utf-8")
    lab.load_on()
    time.sleep(LOAD_SECONDS)
    _say(f"\n$ cd {os.path.relpath(lab.layout.folder)}")
    for name, value in CALLBACK.items():
        _say(f"$ export {name}={value}")
    # With --limit, only a plan of all services tells whose the other connections to a shared Cassandra are.
    saved = ["-e", "timelock_plan_file=plan.json"] if lab.cassandra else []
    _play(lab, "plan", *saved)
    _say("")
    _play(lab, "migrate", "--limit", "orders", *saved)
    _say("")
    _play(lab, "migrate", "--limit", "users", *saved, kill_at=POINT_OF_NO_RETURN)
    _say("Killed by the demo (kill -9), past the point of no return. users is down.\n")
    _play(lab, "resume", "--limit", "users", *saved)
    lab.load_off()
    _say("\nThe checker reads every timestamp that a node took:")
    _judge(lab)
    _say(f"\nThe report of the migration: {os.path.relpath(min(lab.layout.reports.glob('*.html')))}")


def _say(text: str) -> None:
    print(text, flush=True)


def _play(lab: Lab, playbook: str, *options: str, kill_at: str | None = None) -> None:
    """Type a command, and show its answer. With ``kill_at``, kill it as soon as it prints that."""
    words = ["ansible-playbook", "-i", lab.layout.inventory.name, f"atlasdb.timelock.{playbook}", *options]
    _say(f"$ {shlex.join(words)}")
    # The lab ends whatever has its id, and so the workers of a killed run.
    settings = playbooks.environment(**CALLBACK, **{processes.LAB_VARIABLE: lab.settings.lab_id})
    settings = {name: value for name, value in settings.items() if name not in (*SETTINGS, "ANSIBLE_CONFIG")}
    with subprocess.Popen(
        words, cwd=lab.layout.folder, env=settings, text=True,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    ) as run:  # fmt: skip
        for line in run.stdout if playbook == "plan" else _without_the_plan(run.stdout):
            _say(line.rstrip())
            if kill_at and re.search(kill_at, line):
                run.kill()
                return
    if run.returncode or kill_at:
        raise DemoFailed(f"{playbook} has ended with the status {run.returncode}{', unkilled' if kill_at else ''}.")


def _without_the_plan(lines: Iterable[str]) -> Iterator[str]:
    """Every playbook plans first. That is shown again only if the run takes no step."""
    yield "          (plans again)"
    plan, rest = [], iter(lines)
    for line in rest:
        if re.search(FIRST_STEP, line):
            yield line
            yield from rest
            return
        plan.append(line)
    yield from plan


def _judge(lab: Lab) -> None:
    reports = lab.check()
    bounds = _bounds(lab)
    for report in reports:
        if not report.ok or report.first_after is None or report.first_after <= bounds[report.service]:
            raise DemoFailed("\n".join(["Timestamps are not what they must be.", *report.lines()]))
        _say(f"  {report.service}: {report.timestamps} timestamps, none twice and none after a larger one")
    if {report.service for report in reports} != set(lab.services):
        raise DemoFailed("The checker has not seen every service.")
    _control(lab)


def _bounds(lab: Lab) -> dict[str, int]:
    """The final bound of each service, by the reports of the runs."""
    reports = [json.loads(path.read_text(encoding="utf-8")) for path in sorted(lab.layout.reports.glob("*.json"))]
    ends = [(name, service["end"]) for report in reports for name, service in report["services"].items()]
    return {name: int(end["ts"]) for name, end in ends if end["ts"]}


def _control(lab: Lab) -> None:
    """The same history with one timestamp lowered must not pass: a checker that cannot fail proves nothing."""
    with tempfile.TemporaryDirectory() as place:
        copy = Path(place) / "journal"
        shutil.copytree(lab.layout.journal, copy)
        falsified = max(copy.rglob("*.journal"), key=lambda path: path.stat().st_size)
        lines = falsified.read_text(encoding="utf-8").splitlines()
        start, end, _lower, _upper = lines[-1].split()
        lines[-1] = f"{start} {end} 1 1"
        falsified.write_text("\n".join(lines) + "\n", encoding="utf-8")
        caught = [report for report in check_folder(copy) if not report.ok]
    if not caught:
        raise DemoFailed("The checker passes a history in which a timestamp went back.")
    _say("  With one of them falsified, the same check fails")
