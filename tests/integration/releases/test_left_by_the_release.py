# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Services that a release has migrated, taken back or left in the middle are gone on with.

`left-by-VERSION.json` has what that version left of services of the lab: timestamp row, record, and the files of the
nodes. Two runs were killed, before the fast-forward and after the invalidation. Of 0.2.0 there are also the plan that
these runs applied, journals and a report, and a node that its server_list.yml held. What belongs to one lab or machine
is a placeholder there, and so are the hashes of files that hold one.
"""

from __future__ import annotations

import hashlib
import json
import os
from pathlib import Path
from string import Template
from urllib.parse import urlsplit

from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_of

from lab import by_hand
from lab.service import Node, Service
from support.fleet import Fleet, fleet, lab

__all__ = ["lab"]

LEFT = {
    version: json.loads(Path(__file__).with_name(f"left-by-{version}.json").read_text())
    for version in ("0.1.0", "0.2.0")
}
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
            _leave(services, service, {**left, "nodes": [left["files"]], "timelock": ABOVE_0_1_0})
        migrated = services.nodes[0]
        assert migrated.name not in services.migrate().changed
        _assert_migrated_and_back(services, first)


def test_what_0_2_0_left_is_reported_migrated_by_its_plan_and_goes_back(lab, tmp_path):
    states = LEFT["0.2.0"]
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
        listed = services.play("server_list.yml", "--limit", held.service.name)
        assert listed.ok, listed.tail
        texts = [node.config_path.read_text() for node in (held, serving)]
        assert all(url in text for text in texts for url in lab.settings.timelock_urls)

        changed = services.migrate("-e", f"timelock_plan_file={plan}").changed
        assert not {named["migrated"].nodes[0].name, held.name} & set(changed)
        _assert_migrated_and_back(services, first)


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
            (services.reports / name).write_text(Template(text).substitute(own))
    path = services.reports.with_name("plan.json")
    whole = {name: one for plan in plans for name, one in plan["services"].items()}
    path.write_text(json.dumps({**plans[0], "services": whole}))
    return path


def _leave(services: Fleet, service: Service, left: dict) -> dict:
    """Make the service as it was left. Returns the values of the placeholders."""
    lab = services.lab
    service.stop()
    own = _placeholders(services, service)
    with lab.postgres.connect(service.name) as session:
        identity = session.execute(IDENTITY).fetchone()
        own.update(zip(("system_identifier", "database_oid", "table_oid", "position"), identity, strict=True))
        session.execute(f"SET ROLE {service.name}; {Template(left['record']).substitute(own)}")
    ((column, bound),) = left["timestamp"].items()
    store = by_hand.store(lab, service.name)
    # A plan's service has not been touched, and keeps the bound that it has.
    if left["record"]:
        store.write_bound(bound)
        by_hand.fast_forward(lab, service.name, left["timelock"])
    if column == by_hand.BACKUP:
        store.invalidate()
    for node, files in zip(service.nodes, left["nodes"], strict=True):
        _write(node, files, dict(own))
        if "held" not in files:
            node.start()
            node.wait_healthy()
    return own


def _placeholders(services: Fleet, service: Service) -> dict:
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
