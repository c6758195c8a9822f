# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""status.yml on services that no run of the collection has ever touched: migrated by their own client, or by hand."""

from __future__ import annotations

import itertools
import json
import os
import re

import pytest

from lab import by_hand
from lab.service import Service
from support.fleets.fleet import Fleet, fleet, lab

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")


def _switch(services: Fleet, service: Service, by_hand_too: bool) -> None:
    """Restart its first node with a file for TimeLock. A further one gets that file, and runs on."""
    first = service.nodes[0]
    first.stop()
    for node in service.nodes:
        by_hand.switch_to_timelock(services.lab, node)
    if by_hand_too:
        _invalidate(services, service)
    first.start()
    first.wait_healthy()


def _invalidate(services: Fleet, service: Service) -> None:
    by_hand.fast_forward(services.lab, service.name, by_hand.bound(services.lab, service.name))
    by_hand.store(services.lab, service.name).invalidate()


def _rows(run) -> dict[str, dict[str, str]]:
    """The table: for each service its cells, by their heads."""
    heads, *below = run.said("Show the state of every service")
    lines = list(itertools.takewhile(lambda line: re.match(r"[^\s:]+  ", line), below))
    starts = [found.start() for found in re.finditer(r"(?<!\S)\S+( \S+)*", heads)]
    ends = [*starts[1:], None]
    names = [heads[start:end].strip() for start, end in zip(starts, ends, strict=True)]
    cells = [[line[start:end].strip() for start, end in zip(starts, ends, strict=True)] for line in lines]
    return {row[0]: dict(zip(names, row, strict=True)) for row in cells}


def _ours(look: dict) -> list[str]:
    """The calls for a namespace that none of the services makes: they ask for timestamps otherwise."""
    return [target for target in look["namespaced calls"] if target.endswith("/timestamp/fresh-timestamp")]


def _without_calls(look: dict) -> dict:
    return {key: value for key, value in look.items() if key != "namespaced calls"}


@pytest.mark.refuses("node-on-old-service")
def test_status_knows_what_others_have_migrated_alarms_of_nodes_that_they_forgot_and_changes_nothing(lab, tmp_path):
    with fleet(lab, tmp_path, 1, 1, 1, 2, rate=3) as services:
        *migrated, embedded, half = services.services
        for service, by_hand_too in zip(migrated, (False, True), strict=True):
            _switch(services, service, by_hand_too)
        Fleet(lab, tmp_path / "migrated", migrated).assert_migrated()
        services.rest()
        before, file = services.look(), tmp_path / "status.json"
        settings = ("-e", f"timelock_status_file={os.path.relpath(file)}")

        check = services.play("status.yml", *settings, "--check")
        after = services.look()
        assert check.ok and _without_calls(after) == _without_calls(before) and _ours(after) == [], check.tail
        for service in migrated:
            row = _rows(check)[service.name]
            assert row["STATE"] == "migrated" and row["CONFIGURATION"] == "1 timelock" and row["DO"] == "nothing"
            assert row["STORE"] == f"invalidated {services.store(service)[1]}"
            assert row["LAST RUN"] == "none"
            assert (row["TIMELOCK"], row["CONSISTENT"]) == ("not checked", "?")

        fresh = services.play("status.yml", *settings)
        assert fresh.ok and fresh.changed == {}, fresh.tail
        # A server that does not lead is asked as well.
        assert {target.split("/")[1] for target in _ours(services.look())} == {service.name for service in migrated}
        assert _rows(fresh)[embedded.name]["TIMELOCK"] == "no namespace"
        told = json.loads(file.read_text())
        for service in migrated:
            row, found = _rows(fresh)[service.name], told["services"][service.name]
            assert (row["CONSISTENT"], row["UP"], found["status"]["state"]) == ("yes", "1/1", "migrated")
            assert row["TIMELOCK"] == found["status"]["timelock"] == found["fresh_timestamp"]
            assert told["kind"] == "status" and int(found["fresh_timestamp"]) > int(found["backup"])

        # Such a node gives out the rest of its block while TimeLock could give out larger ones to others.
        _invalidate(services, embedded)
        _switch(services, half, by_hand_too=True)
        before = services.look()
        alarms = services.play("status.yml", "-e", "timelock_fresh=false")
        after = services.look()
        assert not alarms.ok and _without_calls(after) == _without_calls(before) and _ours(after) == _ours(before)
        said = f"{embedded.name}: node-on-old-service: "
        assert any(line.startswith(said) and embedded.nodes[0].name in line for line in alarms.said()), alarms.tail
        restarted, forgotten = half.nodes
        (line,) = [line for line in alarms.said() if line.startswith(f"{half.name}: node-on-old-service: ")]
        assert forgotten.name in line and restarted.name not in line
        assert _rows(alarms)[half.name]["DO"] == "see node-on-old-service"
