# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""tests/run.py lab kubernetes up | add NAME | run COMMAND | check | down | install: a cluster to try things on."""

from __future__ import annotations

import argparse
import contextlib
import os
import subprocess
import sys
import time
from pathlib import Path

from lab.hosts.image import NotAvailable
from lab.journal import JournalError
from lab.kubernetes import programs
from lab.kubernetes.cluster import ADMIN, OPERATOR, Cluster
from lab.kubernetes.lab import beside, write_inventory
from lab.kubernetes.shape import CONFIG_MAP, DEPLOYMENT, ON_DELETE, PARALLEL, RECREATE, SECRET, STATEFUL_SET, Shape
from lab.kubernetes.workload import Workload
from lab.lab import Lab, NoLab, take_down
from lab.layout import Layout
from lab.verdict import judge

RATE = 5


def main(arguments: list[str]) -> int:
    """0: done; 1: not to be had here, or something does not come up, or the checker found something."""
    options = _parser().parse_args(arguments)
    try:
        return options.run(options) or 0
    except (NotAvailable, NoLab, RuntimeError, JournalError) as error:
        print(error, file=sys.stderr)
        return 1


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="tests/run.py lab kubernetes", description=__doc__)
    parser.add_argument("--dir", type=Path, default=Path(".build/kubernetes"), help="its folder (.build/kubernetes)")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    commands.add_parser("up", help="start a cluster, PostgreSQL and TimeLock").set_defaults(run=_up)
    add = commands.add_parser("add", help="a new service under load; writes the inventory NAME.yml")
    add.set_defaults(run=_add)
    add.add_argument("name")
    add.add_argument("--namespace", default="shop")
    add.add_argument("--kind", choices=(DEPLOYMENT, STATEFUL_SET), default=DEPLOYMENT)
    add.add_argument("--replicas", type=int, default=2, help="more than one have a leader block (2)")
    add.add_argument("--source", choices=(CONFIG_MAP, SECRET), default=CONFIG_MAP, help="of the configuration")
    add.add_argument("--sub-path", action="store_true", help="each file is mounted by itself")
    add.add_argument("--runtime-file", action="store_true", help="the runtime block is in a second file")
    add.add_argument("--password-variable", action="store_true", help="the password is ${DB_PASSWORD}")
    add.add_argument("--strategy", choices=(RECREATE, ON_DELETE), default="", help="in place of RollingUpdate")
    add.add_argument("--pod-policy", choices=(PARALLEL,), default="", help="in place of OrderedReady")
    run = commands.add_parser("run", help="a command in the cluster's network, with kubectl, helm and a login")
    run.set_defaults(run=_run)
    run.add_argument("--user", choices=(ADMIN, OPERATOR), default=ADMIN, help=f"{OPERATOR} has no rights at first")
    run.add_argument("command", nargs=argparse.REMAINDER)
    commands.add_parser("check", help="judge every timestamp taken so far").set_defaults(run=_check)
    commands.add_parser("down", help="end everything; journals and logs stay").set_defaults(run=_down)
    commands.add_parser("install", help="download the programs, or say why there is no cluster").set_defaults(run=_get)
    return parser


def _up(options: argparse.Namespace) -> None:
    started = time.monotonic()
    _down(options)
    beside(Cluster.up(options.dir / "cluster", owner=None), options.dir)
    print(f"Up after {time.monotonic() - started:.1f} s.")


def _add(options: argparse.Namespace) -> None:
    cluster, lab = Cluster(options.dir / "cluster"), Lab.attach(options.dir)
    if (lab.layout.services / options.name).exists():
        raise RuntimeError(f"There is a service {options.name} already.")
    shape = Shape(
        options.kind, options.replicas, options.source, options.sub_path, options.runtime_file,
        options.password_variable, strategy=options.strategy, pod_policy=options.pod_policy,
    )  # fmt: skip
    cluster.make_namespace(options.namespace)
    with cluster.inside():
        workload = Workload(cluster, lab, options.namespace, options.name, shape)
    workload.load(RATE, 10)
    workload.start()
    workload.wait_healthy()
    inventory = lab.layout.folder / f"{options.name}.yml"
    write_inventory(inventory, lab, [workload])
    command = f"uv run tests/run.py lab kubernetes --dir {options.dir}"
    print(f"{command} run ansible-playbook -i {inventory} atlasdb.timelock.plan")


def _run(options: argparse.Namespace) -> int:
    cluster = Cluster(options.dir / "cluster")
    environment = os.environ | cluster.environment(options.user)
    with cluster.inside():
        return subprocess.run(options.command, env=environment, check=False).returncode


def _check(options: argparse.Namespace) -> int:
    layout = Layout(options.dir.absolute())
    return judge(layout.journal, [service.name for service in layout.services.glob("*")], as_json=False)


def _down(options: argparse.Namespace) -> None:
    with contextlib.suppress(NoLab):
        Cluster(options.dir / "cluster").down()
    take_down(options.dir)


def _get(options: argparse.Namespace) -> None:
    if (reason := programs.why_not()) is not None:
        raise NotAvailable(reason)
