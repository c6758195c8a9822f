# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services that a release has migrated, taken back or left in the middle are gone on with.

`left-by-VERSION.json` has what that version left of services of the lab: timestamp row, record, and the files of the
nodes. Two runs were killed, before the fast-forward and after the invalidation. From 0.2.0 on there are also the plan
that these runs applied, journals and reports, and a node that server_list.yml held; from 0.3.0 on a killed rehearsal;
from 0.6.0 on a closed store, a killed run with a clean-up file, and a service that a failed run has restored; from
1.0.0 on the key and the comment of a closed table. What belongs to one lab or machine is a placeholder there, and so
are the hashes of files that hold one. `record.py` writes these files, and those of a TimeLock server and of workloads.
"""

from __future__ import annotations

import copy
import hashlib
import json
import os
from pathlib import Path
from string import Template
from urllib.parse import urlsplit

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes import workload
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.server import record
from packaging.version import Version

from lab import by_hand
from lab.lab import Lab
from lab.playbooks import ROOT
from lab.service import Service
from support.fleets.fleet import Fleet, fleet, lab
from unit.plugins.module_utils.kubernetes.cluster import NEW, OLD, SPEC, Cluster, Run

__all__ = ["lab"]


def _by_version(name: str) -> dict[str, dict]:
    paths = sorted(Path(__file__).parent.glob(f"{name}-*.json"))
    return {path.stem.removeprefix(f"{name}-"): json.loads(path.read_text()) for path in paths}


LEFT, SERVERS, WORKLOADS = map(_by_version, ("left-by", "server-left-by", "workloads-left-by"))
SERVER_FILE = "timelock.yml"
"""The one file of the recorded server, which holds its own name."""
CLEANUP = "timelock_cleanup_tasks"
IDENTITY = """
SELECT system_identifier, oid, '_timestamp'::regclass::oid, pg_current_wal_lsn() - '0/0'
FROM pg_control_system(), pg_database WHERE datname = current_database()
"""
ABOVE_0_1_0 = LEFT["0.1.0"]["migrated"]["timestamp"][by_hand.BACKUP] + 1000
"""Each run of 0.1.0 has made the namespace. This is above every timestamp of it that is on record."""
LEFT["0.1.0"] = {
    state: {**left, "nodes": [left["files"]], "timelock": ABOVE_0_1_0, "plan": None, "reports": {}}
    for state, left in LEFT["0.1.0"].items()
}

EARLIER = sorted(LEFT.keys() - {yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]}, key=Version)
"""Every other test of the lab goes on with what this version leaves."""
OF_THE_LAST = {EARLIER[-1]: ["invalidated", "migrated", "planned"]}
OF_THE_OTHERS = {version: ["invalidated"] for version in EARLIER[:-1]} | {"0.1.0": ["invalidated", "migrated"]}
"""The states that real nodes and a real store get. test_left_in_the_simulator.py has every state."""

LONG = pytest.mark.long("faults")
ALL_OF_ONE = [
    pytest.param({one: list(LEFT[one])}, id=one, marks=LONG)
    for one in (LEFT if os.environ.get("ALL_CASES") else EARLIER[-1:])
]


@pytest.mark.parametrize(
    "wanted", [pytest.param(OF_THE_LAST, id="last"), pytest.param(OF_THE_OTHERS, id="others", marks=LONG), *ALL_OF_ONE]
)
def test_what_releases_left_is_reported_migrated_by_their_plan_and_goes_back(lab, tmp_path, wanted):
    lefts = [(state, LEFT[version][state]) for version, states in wanted.items() for state in states]
    with fleet(lab, tmp_path, *(len(left["nodes"]) for _state, left in lefts), rate=2) as services:
        services.set(timelock_waves=[len(lefts)], timelock_quiet_seconds=1)
        first = {node: node.config_path.read_text() for node in services.nodes}
        state_of = {service: state for service, (state, _left) in zip(services.services, lefts, strict=True)}
        left_of = {service: left for service, (_state, left) in zip(services.services, lefts, strict=True)}

        def those(*states: str) -> list[Service]:
            return [service for service, state in state_of.items() if state in states]

        # One node was left with a list that lacks the third server, so that one must not lead.
        lab.timelock.kill(2)
        plan = _leave_on_controller(services, left_of)
        lab.timelock.start_node(2)

        status = services.play("status.yml")
        assert status.ok, status.tail
        killed = [json.loads(path.read_text())["services"] for path in services.reports.glob("*.json")]
        failed = {name for report in killed for name, one in report.items() if one["end"]["outcome"] == "failed"}
        assert failed >= {one.name for one in those("held", "invalidated") if left_of[one]["reports"]}, status.tail

        for service in those("held_for_a_list"):
            listed = services.play("resume.yml", "--limit", service.name)
            assert listed.ok, listed.tail
            texts = [node.config_path.read_text() for node in service.nodes]
            assert all(url in text for text in texts for url in lab.settings.timelock_urls)

        for service in those("held_in_a_rehearsal"):
            ended = services.play("rehearse.yml", "--limit", service.name)
            assert ended.ok and service.nodes[0].health() is None, ended.tail

        # 0.1.0 has recorded no plan.
        for has_plan in {bool(left["plan"]) for left in left_of.values()}:
            own = [service for service, left in left_of.items() if bool(left["plan"]) == has_plan]
            changed = services.migrate(*_limit(own), "-e", f"timelock_plan_file={plan if has_plan else ''}").changed
            assert not {service.nodes[0].name for service in those("migrated", "held_for_a_list")} & set(changed)
            for service in (service for service in those("invalidated") if service in own):
                notes = services.report()[0]["services"][service.name]["notes"]
                assert any(CLEANUP in note for note in notes) == (CLEANUP in left_of[service]["record"]), notes
        services.assert_migrated()

        back = Fleet(lab, tmp_path / "back", those("migrated") if wanted == OF_THE_OTHERS else services.services)
        run = services.play("reverse.yml", *_limit(back.services))
        assert run.ok, run.tail
        back.assert_as_before()
        assert all(node.config_path.read_text() == first[node] for node in back.nodes)


@pytest.mark.parametrize("version", SERVERS)
def test_the_record_of_a_server_says_that_it_serves_with_the_files_that_it_has(tmp_path, monkeypatch, version):
    monkeypatch.chdir(tmp_path)
    Path(SERVER_FILE).write_text(SERVER_FILE)
    Path("cluster.json").write_text(json.dumps(SERVERS[version]))
    found = record.read(".")
    assert (found["state"], found["fresh"], record.changed(found, [SERVER_FILE])) == (record.SERVING, "7", [])


@pytest.mark.parametrize(("version", "state"), [(version, one) for version in WORKLOADS for one in WORKLOADS[version]])
def test_a_workload_that_a_release_left_is_restored_or_migrated_and_goes_back(monkeypatch, version, state):
    ways = [(Run.migrate, NEW), (Run.roll_back, OLD)]
    for runs in [ways] if state == "migrated" else [ways, [(lambda run: [run.put_back()], OLD), *ways]]:
        cluster = Cluster()
        monkeypatch.setattr(workload, "Kubectl", cluster)
        cluster.objects = copy.deepcopy(WORKLOADS[version][state])
        cluster.workload = cluster.objects["deployment/orders"]
        for epoch, (calls, files) in enumerate(runs, 2):
            assert not any(result.get("failed") for result in calls(Run(epoch)))
            assert [pod["read"] for pod in cluster.pods] == [files] * 2
        assert cluster.workload["spec"]["template"]["spec"] == SPEC


def _limit(services: list[Service]) -> tuple[str, str]:
    return "--limit", ",".join(service.name for service in services)


def _leave_on_controller(services: Fleet, states: dict[Service, dict]) -> Path:
    """Make each service as it was left, and the folder of reports too. Returns the file with the plan of them all."""
    services.reports.mkdir()
    plans = []
    for service, left in states.items():
        own = _leave(services, service, left)
        plans += [json.loads(Template(left["plan"]).substitute(own))] if left["plan"] else []
        for name, text in left["reports"].items():
            (services.reports / Template(name).substitute(own)).write_text(Template(text).substitute(own))
    path = services.reports.with_name("plan.json")
    whole = {name: one for plan in plans for name, one in plan["services"].items()}
    path.write_text(json.dumps({**plans[-1], "services": whole}) if plans else "")
    return path


def _leave(services: Fleet, service: Service, left: dict) -> dict:
    """Make the service as it was left. Returns the values of the placeholders."""
    lab = services.lab
    service.stop()
    own = placeholders_of(services, service) | identity_of(lab, service)
    with lab.postgres.connect(service.name) as session:
        session.execute(f"SET ROLE {service.name}; {Template(left['record']).substitute(own)}")
    row, store = left["timestamp"], by_hand.store(lab, service.name)
    column = by_hand.LIVE if by_hand.LIVE in row else by_hand.BACKUP
    # A plan's service has not been touched, and keeps the bound that it has.
    if left["record"]:
        store.write_bound(row[column])
    if left["timelock"]:
        by_hand.fast_forward(lab, service.name, left["timelock"])
    if column == by_hand.BACKUP:
        store.invalidate()
    elif by_hand.BACKUP in row:
        # A rollback has closed the store.
        with by_hand.tables(lab, service.name) as session:
            session.execute(f"ALTER TABLE _timestamp ADD COLUMN {by_hand.BACKUP} int8; {left.get('closing', '')}")
            session.execute(f"UPDATE _timestamp SET {by_hand.BACKUP} = %s", (row[by_hand.BACKUP],))
    for node, files in zip(service.nodes, left["nodes"], strict=True):
        for name, text in fill_in(files, own).items():
            node.config_path.with_name(name).write_text(text)
            node.config_path.with_name(name).chmod(0o600)
        if "held" not in files:
            node.start()
            node.wait_healthy()
    return own


def identity_of(lab: Lab, service: Service) -> dict:
    with lab.postgres.connect(service.name) as session:
        identity = session.execute(IDENTITY).fetchone()
    return dict(zip(("system_identifier", "database_oid", "table_oid", "position"), identity, strict=True))


def placeholders_of(services: Fleet, service: Service) -> dict:
    lab = services.lab
    own = {
        **holder_of("", os.getpid()), "uid": os.getuid(), "gid": os.getgid(), "lab": lab.layout.folder,
        "folder": services.reports.parent, "service": service.name, "password": service.settings.password,
        "port": service.nodes[0].port, "store_port": lab.postgres.port,
    }  # fmt: skip
    for number, url in enumerate(lab.settings.timelock_urls):
        own |= {f"timelock_{number}": url, f"timelock_address_{number}": urlsplit(url).netloc}
    for number, node in enumerate(service.nodes):
        own |= {f"port_{number}": node.port, f"digest_{number}": _sha256(repr((node.config_path.read_text(), None)))}
    return own


def fill_in(files: dict, values: dict) -> dict[str, str]:
    """The texts of a node's ``files``, by their names. Each may name the hashes of those before it."""
    texts, own = {}, dict(values)
    for what, file in files.items():
        text = Template(file["text"]).substitute(own)
        own |= {f"sha256_{what}": _sha256(text), f"short_{what}": _sha256(text)[:16]}
        texts[Template(file["name"]).substitute(own)] = text
    return texts


def _sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()
