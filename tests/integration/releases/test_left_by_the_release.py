# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services that a release has migrated, taken back or left in the middle are gone on with.

`left-by-VERSION.json` has what that version left of services of the lab: timestamp row, record, and the files of the
nodes. Two runs were killed, before the fast-forward and after the invalidation. From 0.2.0 on there are also the plan
that these runs applied, journals and reports, and a node that server_list.yml held; from 0.3.0 on a killed rehearsal;
from 0.6.0 on a closed store, a killed run with a clean-up file, and a service that a failed run has restored.
What belongs to one lab or machine is a placeholder there, and so are the hashes of files that hold one. `record.py`
writes these files, and those of a TimeLock server and of workloads.
"""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Iterable
from pathlib import Path
from string import Template
from urllib.parse import urlsplit

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes import workload
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.server import record
from packaging.version import Version

from lab import by_hand
from lab.lab import Lab
from lab.service import Node, Service
from support.fleets.fleet import Fleet, fleet, lab
from unit.plugins.module_utils.kubernetes.cluster import NEW, OLD, SPEC, Cluster, Run

__all__ = ["lab"]


def _by_version(name: str) -> dict[str, dict]:
    paths = sorted(Path(__file__).parent.glob(f"{name}-*.json"))
    return {path.stem.removeprefix(f"{name}-"): json.loads(path.read_text()) for path in paths}


def mark_older_releases_long(versions: Iterable[str]) -> list:
    """Return the ``versions`` as parameters, of which CI runs the newest two. The oldest has a story of its own."""
    ordered = sorted(versions, key=Version)
    return [pytest.param(version, marks=pytest.mark.long("faults")) for version in ordered[:-2]] + ordered[-2:]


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


def test_what_0_1_0_left_is_migrated_and_goes_back_to_the_files_that_it_kept(lab, tmp_path):
    states = LEFT["0.1.0"].values()
    with fleet(lab, tmp_path, *[1] * len(states)) as services:
        services.set(timelock_waves=[len(states)], timelock_quiet_seconds=1)
        first = {node: node.config_path.read_text() for node in services.nodes}
        for service, left in zip(services.services, states, strict=True):
            _leave(services, service, _as_later(left))
        migrated = services.nodes[0]
        assert migrated.name not in services.migrate().changed
        _assert_migrated_and_back(services, first)


@pytest.mark.parametrize("version", mark_older_releases_long(LEFT.keys() - {"0.1.0"}))
def test_what_a_later_release_left_is_reported_migrated_by_its_plan_and_goes_back(lab, tmp_path, version):
    states = LEFT[version]
    with fleet(lab, tmp_path, *(len(left["nodes"]) for left in states.values()), rate=2) as services:
        services.set(timelock_waves=[len(states)], timelock_quiet_seconds=1)
        first = {node: node.config_path.read_text() for node in services.nodes}
        named = dict(zip(states, services.services, strict=True))
        # One node was left with a list that lacks the third server, so that one must not lead.
        lab.timelock.kill(2)
        plan = _leave_on_controller(services, {service: states[state] for state, service in named.items()})
        lab.timelock.start_node(2)

        status = services.play("status.yml")
        assert status.ok, status.tail
        killed = [json.loads(path.read_text())["services"] for path in services.reports.glob("*.json")]
        failed = {name for report in killed for name, one in report.items() if one["end"]["outcome"] == "failed"}
        assert failed >= {named["held"].name, named["invalidated"].name}, status.tail

        held, serving = named["held_for_a_list"].nodes
        listed = services.play("resume.yml", "--limit", held.service.name)
        assert listed.ok, listed.tail
        texts = [node.config_path.read_text() for node in (held, serving)]
        assert all(url in text for text in texts for url in lab.settings.timelock_urls)

        if rehearsed := named.get("held_in_a_rehearsal"):
            ended = services.play("rehearse.yml", "--limit", rehearsed.name)
            assert ended.ok and rehearsed.nodes[0].health() is None, ended.tail

        changed = services.migrate("-e", f"timelock_plan_file={plan}").changed
        assert not {named["migrated"].nodes[0].name, held.name} & set(changed)
        notes = services.report()[0]["services"][named["invalidated"].name]["notes"]
        assert any(CLEANUP in note for note in notes) == (CLEANUP in states["invalidated"]["record"]), notes
        _assert_migrated_and_back(services, first)


@pytest.mark.long("kills")
@pytest.mark.parametrize("playbook", ["resume.yml", "abort.yml"])
@pytest.mark.parametrize("version", LEFT)
def test_resume_and_abort_end_each_run_that_a_release_left_unfinished(lab, tmp_path, version, playbook):
    states = LEFT[version]
    if version == "0.1.0":
        states = {state: _as_later(left) for state, left in states.items()}
    with fleet(lab, tmp_path, *(len(left["nodes"]) for left in states.values()), rate=2) as services:
        services.set(timelock_waves=[len(states)], timelock_quiet_seconds=1)
        named = dict(zip(states, services.services, strict=True))
        # One node was left with a list that lacks the third server, so that one must not lead.
        lab.timelock.kill(2)
        for state, service in named.items():
            _leave(services, service, states[state])
        lab.timelock.start_node(2)

        run = services.play(playbook, "-e", f"{CLEANUP}=")

        assert run.ok, run.tail
        moved = ("migrated", "held_for_a_list", *(("held", "invalidated") if playbook == "resume.yml" else ()))
        Fleet(lab, tmp_path / "moved", [named[state] for state in named if state in moved]).assert_migrated()
        Fleet(lab, tmp_path / "embedded", [named[state] for state in named if state not in moved]).assert_as_before()


@pytest.mark.parametrize("version", SERVERS)
def test_the_record_of_a_server_says_that_it_serves_with_the_files_that_it_has(tmp_path, monkeypatch, version):
    monkeypatch.chdir(tmp_path)
    Path(SERVER_FILE).write_text(SERVER_FILE)
    Path("cluster.json").write_text(json.dumps(SERVERS[version]))
    found = record.read(".")
    assert (found["state"], found["fresh"], record.changed(found, [SERVER_FILE])) == (record.SERVING, "7", [])


@pytest.mark.parametrize(("version", "state"), [(version, one) for version in WORKLOADS for one in WORKLOADS[version]])
def test_a_workload_that_a_release_left_is_migrated_and_goes_back(monkeypatch, version, state):
    cluster = Cluster()
    monkeypatch.setattr(workload, "Kubectl", cluster)
    cluster.objects = WORKLOADS[version][state]
    cluster.workload = cluster.objects["deployment/orders"]
    there, back = Run(2), Run(3)
    assert not any(result.get("failed") for result in there.migrate())
    assert [pod["read"] for pod in cluster.pods] == [NEW] * 2
    results = [back.stage(OLD, embedded=True, from_timelock=True), back.stop(), back.start()]
    assert not any(result.get("failed") for result in results)
    assert [pod["read"] for pod in cluster.pods] == [OLD] * 2 and cluster.workload["spec"]["template"]["spec"] == SPEC


def _as_later(left: dict) -> dict:
    """What 0.1.0 ``left``, in the shape in which it is recorded of later releases."""
    return {**left, "nodes": [left["files"]], "timelock": ABOVE_0_1_0}


def _assert_migrated_and_back(services: Fleet, first: dict[Node, str]) -> None:
    services.assert_migrated()
    run = services.play("reverse.yml")
    assert run.ok, run.tail
    services.assert_as_before()
    assert {node: node.config_path.read_text() for node in services.nodes} == first


def _leave_on_controller(services: Fleet, states: dict[Service, dict]) -> Path:
    """Make each service as it was left, and the folder of reports too. Returns the file with the plan of them all."""
    services.reports.mkdir()
    plans = []
    for service, left in states.items():
        own = _leave(services, service, left)
        plans.append(json.loads(Template(left["plan"]).substitute(own)))
        for name, text in left["reports"].items():
            (services.reports / Template(name).substitute(own)).write_text(Template(text).substitute(own))
    path = services.reports.with_name("plan.json")
    whole = {name: one for plan in plans for name, one in plan["services"].items()}
    path.write_text(json.dumps({**plans[0], "services": whole}))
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
            session.execute(f"ALTER TABLE _timestamp ADD COLUMN {by_hand.BACKUP} int8")
    for node, files in zip(service.nodes, left["nodes"], strict=True):
        _write(node, files, dict(own))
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


def _write(node: Node, files: dict, own: dict) -> None:
    """The node's ``files``, of which each may name the hashes of those before it."""
    for what, file in files.items():
        text = Template(file["text"]).substitute(own)
        own |= {f"sha256_{what}": _sha256(text), f"short_{what}": _sha256(text)[:16]}
        path = node.config_path.with_name(Template(file["name"]).substitute(own))
        path.write_text(text)
        path.chmod(0o600)


def _sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()
