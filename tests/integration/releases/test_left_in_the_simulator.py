# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each service that each release has left, with each playbook that goes on with it, in the simulator."""

from __future__ import annotations

import json
import re
from string import Template

import pytest
from ansible_collections.atlasdb.timelock.plugins.filter import fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.record import HandoverRecord

from histories.controller import simulating
from histories.history import History
from histories.simulation import Simulation
from histories.world import CLOSED, CONFIG, INVALIDATED, OPEN, PORT, SERVERS, SERVICE
from lab.by_hand import BACKUP, LIVE
from releases.test_left_by_the_release import CLEANUP, LEFT, fill_in

PLACEHOLDERS = {
    "service": SERVICE, "password": "of-the-simulator", "store_port": 5432, "system_identifier": 7, "position": 1,
    "database_oid": 1, "table_oid": 1, "uid": 0, "gid": 0, "port": PORT, "port_0": PORT, "port_1": PORT + 1,
    **dict.fromkeys(("lab", "folder", "user", "boot_id", "pid_namespace"), "of-the-lab"), "host": "controller-1",
    **{f"timelock_{number}": url for number, url in enumerate(SERVERS)},
    **{f"timelock_address_{number}": url.removeprefix("https://") for number, url in enumerate(SERVERS)},
}  # fmt: skip
FOLDER, _slash, NAME = CONFIG.rpartition("/")
ROW = re.compile(r"VALUES \('public._timestamp', (\d+), (?:NULL|'(.*)'), '(.*)'\);")


def _moved_here(left: dict) -> dict:
    """Return what was ``left``, with the paths and addresses of the simulator in place of the lab's."""
    text = re.sub(r"\$\{lab}/services/\S+?/var/conf", FOLDER, json.dumps(left)).replace("install.yml", NAME)
    text = text.replace("${lab}/security/ca.pem", f"{FOLDER}/trust.jks")
    text = re.sub(r"127\.0\.0\.1:\$\{port_(\d)}", lambda found: f"127.0.1.{int(found[1]) + 1}:{PORT}", text)
    return json.loads(re.sub(r"127\.0\.0\.1(?=(:|\\n +port: )\$\{store_port)", "127.0.8.1", text))


def _leave(left: dict) -> Simulation:
    """Return a simulation whose service is as it was ``left``."""
    simulation, row = Simulation(History((), nodes=len(left["nodes"]))), left["timestamp"]
    world = simulation.world
    world.store = INVALIDATED if LIVE not in row else CLOSED if BACKUP in row else OPEN
    world.bound = row.get(LIVE) or row[BACKUP]
    world.namespaces = {SERVICE: left["timelock"]} if left["timelock"] else {}
    world.highest = left["timelock"] if world.store == INVALIDATED else world.bound
    if found := ROW.search(Template(left["record"]).substitute(PLACEHOLDERS)):
        world.record = HandoverRecord(int(found[1]), json.loads(found[2] or "null"), json.loads(found[3]))
    for host, files in zip(world.hosts, left["nodes"], strict=True):
        host.client = None
        for name, text in fill_in(files, PLACEHOLDERS).items():
            world.write(host, f"{FOLDER}/{name}", text.encode())
    for host in world.hosts:
        world.start(host)
    world.pass_time(600)
    return simulation


def _list_cases():
    """Yield each state of each release. CI has its oldest and its newest form."""
    for state in dict.fromkeys(state for left in LEFT.values() for state in left):
        versions = sorted(version for version in LEFT if state in LEFT[version])
        for version in versions:
            is_in_ci = version in (versions[0], versions[-1])
            yield pytest.param(version, state, marks=() if is_in_ci else pytest.mark.long("draws"))


@pytest.mark.parametrize(("version", "state"), list(_list_cases()))
def test_a_service_is_resumed_aborted_or_migrated_and_goes_back_to_its_old_file(monkeypatch, version, state):
    def sources_after(playbook: str) -> set[str | None]:
        simulation.type(f"{playbook} -e {CLEANUP}=")
        assert not simulation.screen.refused and all(map(world.serves, world.hosts)), simulation.screen.text
        return {host.client.configuration.namespace for host in world.hosts}

    monkeypatch.setattr(fleet, "load_extra_vars", lambda _loader: {CLEANUP: ""})
    left = _moved_here(LEFT[version][state])
    is_migrated = state in ("migrated", "held_for_a_list")
    with simulating():
        for playbook in ("abort.yml", "resume.yml") if "held" in left["nodes"][0] else ("resume.yml",):
            simulation = _leave(left)
            world = simulation.world
            moves = playbook == "resume.yml" and state in ("held", "invalidated")
            assert sources_after(playbook) == {SERVICE if is_migrated or moves else None}
        assert sources_after("migrate.yml") == {SERVICE}
        assert sources_after("reverse.yml") == {None}
    for host, files in zip(world.hosts, left["nodes"], strict=True):
        embedded = next(text for text in fill_in(files, PLACEHOLDERS).values() if "timelock" not in text)
        assert host.content.decode() == embedded
