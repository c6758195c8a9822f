# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`releases.record`: writes down what this version offers and leaves on machines, for the tests of later versions."""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from unittest.mock import patch

import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes import workload
from ansible_collections.atlasdb.timelock.plugins.module_utils.server import record

from lab import by_hand, playbooks
from lab.callback.breakpoints import moment_of
from lab.service import Node, Service
from releases.test_left_by_the_release import CLEANUP, SERVER_FILE, identity_of, placeholders_of
from support.faults.kills import kill_at
from support.fleets.fleet import Fleet, dump, fleet, new_lab
from unit.plugins.module_utils.kubernetes.cluster import Cluster, Run
from unit.test_offered import RELEASED, offered, text_of_news

HERE = Path(__file__).parent
NODES = {
    "migrated": 1, "taken_back": 1, "held": 1, "invalidated": 1, "planned": 1, "held_in_a_rehearsal": 1,
    "held_for_a_list": 2, "restored": 1,
}  # fmt: skip
FIRST_NODE_STOPPED = moment_of("past", "node_by_node", "Hold and stop the node, and prove it offline")
BY_KEY = ("uid", "gid", "host", "user", "boot_id", "pid_namespace", "database_oid", "table_oid")
"""Placeholders whose values are so short or common that they are known only by their key in JSON."""
NOT_KEPT = ("run_id", "pid", "start", "since", "position", "port")
"""Values of the tests' own process, and those that another placeholder has too."""
ENVIRONMENT = re.compile(r'"environment": \{(\s*"(\\.|[^"\\])*"[:,]?)*\s*\}')
"""The variables with which a node ran are those of whoever records."""


def services_left(folder: Path) -> dict:
    """Takes a service of a new lab into each state, and returns what is left of each."""
    with new_lab(folder / "lab") as lab, fleet(lab, folder / "fleet", *NODES.values(), rate=2) as services:
        services.set(timelock_quiet_seconds=1)
        named = dict(zip(NODES, services.services, strict=True))
        values = {state: placeholders_of(services, one) | identity_of(lab, one) for state, one in named.items()}
        _play(services, "plan.yml", "-e", f"timelock_plan_file={folder / 'plan.json'}")
        plan = json.loads((folder / "plan.json").read_text())
        left = {}
        for state, service in named.items():
            last_run = _prepare(services, state, service, ("-e", f"timelock_plan_file={folder / 'plan.json'}"))
            earlier = set(services.reports.glob("*"))
            last_run()
            written = set(services.reports.glob("*")) - earlier
            reports = sorted(path for path in written if path.suffix not in (".html", ".patch"))
            own = {**plan, "services": {service.name: plan["services"][service.name]}}
            left[state] = _left(services, service, values[state], own, reports)
        return left


def _prepare(services: Fleet, state: str, service: Service, by_plan: tuple[str, ...]) -> Callable[[], object]:
    """Runs all but the last of the playbooks that lead to the state, and returns the last."""
    only, timelock = ("--limit", service.name), services.lab.timelock
    if state == "taken_back":
        services.migrate(*only, *by_plan)
    elif state == "held_for_a_list":
        timelock.kill(2)
        services.migrate(*only, "-e", json.dumps({"timelock_server_urls": services.lab.settings.timelock_urls[:2]}))
        timelock.start_node(2)
    cleanup = services.reports.with_name("cleanup.yml")
    cleanup.write_text(yaml.safe_dump([{"name": "Clean up", "ansible.builtin.debug": {"msg": "done"}}]))
    with_cleanup = ("-e", f"{CLEANUP}={cleanup}")
    return {
        "migrated": lambda: services.migrate(*only, *by_plan),
        "taken_back": lambda: _play(services, "reverse.yml", *only),
        "held": lambda: kill_at(services, "migrate.yml", "begin-fast_forward", *only, *by_plan),
        "invalidated": lambda: kill_at(services, "migrate.yml", "end-invalidate", *only, *by_plan, *with_cleanup),
        "planned": lambda: None,
        "held_in_a_rehearsal": lambda: kill_at(services, "rehearse.yml", "begin-try_hold", *only),
        "held_for_a_list": lambda: kill_at(services, "server_list.yml", FIRST_NODE_STOPPED, *only),
        "restored": lambda: _fail_before_the_invalidation(services, *only),
    }[state]


def _play(services: Fleet, playbook: str, *arguments: str) -> None:
    run = services.play(playbook, *arguments)
    assert run.ok, run.tail


def _fail_before_the_invalidation(services: Fleet, *arguments: str) -> None:
    run = services.play("migrate.yml", *arguments, "-e", json.dumps({"timelock_window_limit": 0.01}))
    assert run.codes == ["window-too-long"], run.tail


def _left(services: Fleet, service: Service, values: dict, plan: dict, reports: list[Path]) -> dict:
    lab = services.lab

    def statements(*options: str) -> str:
        lines = dump("pg_dump", lab.postgres, "--no-owner", *options, service.name).splitlines()
        return "\n".join(line for line in lines if line and not line.startswith(("--", "SET ", "SELECT ")))

    (row,) = by_hand.read_store(lab, service.name)
    fresh = by_hand.fresh_timestamp(lab, service.name)
    return {
        "timestamp": row,
        "timelock": fresh if fresh > 1 else None,  # a namespace that was not there begins with 1
        "closing": statements("--schema-only", "--table=_timestamp").partition(");")[2],  # all but CREATE TABLE
        "record": _template(statements("--inserts", "--exclude-schema=public"), values),
        "nodes": [_files(node, values) for node in service.nodes],
        "plan": _template(json.dumps(plan), values),
        "reports": {_template(path.name, values): _template(path.read_text(), values) for path in reports},
    }


def _files(node: Node, values: dict) -> dict:
    """The configuration and the files beside it, each before those that name its hash."""
    beside = sorted(node.config_path.parent.glob(f".{node.config_path.name}.timelock-*"))
    named = {path.name.rpartition("timelock-")[2].replace(".", "_").replace("-", "_"): path for path in beside}
    kept = [named.pop(name) for name in list(named) if name.startswith("kept_")]
    first = {f"kept_{number}": path for number, path in enumerate(kept)}
    first |= {"staged": named.pop("staged")} if "staged" in named else {}
    files, values = {}, dict(values)
    for what, path in {**first, "install": node.config_path, **named}.items():
        text = path.read_text().replace(values["boot_id"], "an earlier boot")
        text = ENVIRONMENT.sub('"environment": {"PATH": "/usr/bin:/bin"}', text)
        digest, template = hashlib.sha256(path.read_bytes()).hexdigest(), _template(text, values)
        values |= {f"sha256_{what}": digest, f"short_{what}": digest[:16]}
        files[what] = {"name": _template(path.name, values), "text": template}
    return files


def _template(text: str, values: dict) -> str:
    """The text with a placeholder for each of the values, and with nothing else of this machine."""
    text = text.replace("$", "$$").replace(f"{values['user']}@{values['host']}", "ops@controller")
    text = re.sub(r'("position": ?)\d+', r"\1${position}", text)
    for name in BY_KEY:
        text = re.sub(rf'("{name}": ?"?){re.escape(str(values[name]))}(?![\w.-])', rf"\1${{{name}}}", text)
    others = {name: str(value) for name, value in values.items() if name not in (*BY_KEY, *NOT_KEPT)}
    for name, value in sorted(others.items(), key=lambda one: -len(one[1])):
        text = re.sub(rf"(?<![a-zA-Z\d]){re.escape(value)}(?![a-zA-Z\d])", f"${{{name}}}", text)
    return text.replace(sys.prefix, "/opt/python").replace(str(playbooks.ROOT), "/opt/checkout")


def workloads_left() -> dict:
    """The objects of a Deployment in memory, after each call of a migration."""
    cluster, run, left = Cluster(), Run(1), {}
    with patch.object(workload, "Kubectl", cluster):
        for state, call in (("staged", run.stage), ("held", run.stop), ("migrated", run.start)):
            assert not call().get("failed")
            left[state] = json.loads(json.dumps(cluster.objects))
    return left


def server_left(folder: Path) -> dict:
    """The record of a TimeLock server that serves."""
    wanted = {"state": record.SERVING, "cluster": "c1", "members": ["a:1"], "version": "0.1175.0", "fresh": "7"}
    with contextlib.chdir(folder):
        Path(SERVER_FILE).write_text(SERVER_FILE)
        record.write(".", record.renewed(None, {**wanted, "files": [SERVER_FILE]}))
        return json.loads(Path(record.NAME).read_text())


def main() -> None:
    version = yaml.safe_load((playbooks.ROOT / "galaxy.yml").read_text())["version"]
    if (HERE / f"left-by-{version}.json").exists():
        sys.exit(f"The data of {version} are there, and never change. Set the next version in galaxy.yml.")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        folder.chmod(0o755)  # PostgreSQL does not run as root
        data = {
            HERE / f"server-left-by-{version}.json": server_left(folder),
            HERE / f"workloads-left-by-{version}.json": workloads_left(),
            HERE / f"left-by-{version}.json": services_left(folder),
        }
    texts = {path: json.dumps(content, indent=1) + "\n" for path, content in data.items()}
    *_earlier, last = RELEASED.values()
    texts[playbooks.ROOT / f"tests/unit/offered-{version}.json"] = text_of_news(last, offered(playbooks.ROOT))
    for path, text in texts.items():
        path.write_text(text)
        print(path.relative_to(playbooks.ROOT))


if __name__ == "__main__":
    main()
