# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A workload's notes outlive the release that wrote them."""

from __future__ import annotations

import base64
import json
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.kubernetes.saved_state import SavedState

from unit.plugins.module_utils.kubernetes.cluster import NEW, OLD, Cluster, Run

SECRET = "secret/atlasdb-timelock-deployment-orders"
LEFT = json.loads((Path(__file__).parents[4] / "integration/releases/workloads-left-by-0.4.0.json").read_text())
UNKNOWN_FILE = "kept-" + "0" * 64


def notes_in(cluster):
    return json.loads(base64.b64decode(cluster.objects[SECRET]["data"]["notes.json"]))


def write(cluster, key, text):
    cluster.objects[SECRET]["data"][key] = base64.b64encode(text.encode()).decode()


@pytest.mark.parametrize("state", LEFT)
def test_what_0_4_0_wrote_opens_whole_and_is_written_back_byte_for_byte(state):
    secret = LEFT[state][SECRET]
    notes = SavedState.from_secret(secret)
    assert not any(one.later for one in (notes, notes.hold, notes.staged, notes.switch) if one)
    assert notes.encode_secret_data({}) == secret["data"]


def test_what_a_later_release_wrote_survives_a_run_for_as_long_as_its_record_does(monkeypatch):
    cluster, first = Cluster().stand_in(monkeypatch), Run(1)
    assert not any(result.get("failed") for result in (first.stage(), first.stop()))
    later = notes_in(cluster)
    later["mesh"] = {"Mesh": {"file": UNKNOWN_FILE.removeprefix("kept-")}}
    later["hold"]["Hold"]["zone"] = "north"
    later["staged"]["Staged"]["checked"] = True
    later["staged"]["Staged"]["new"]["Files"]["third"] = "abc"
    others = {UNKNOWN_FILE: "a file", "more.json": "{}"}
    for key, text in {**others, "notes.json": json.dumps(later)}.items():
        write(cluster, key, text)

    second = Run(2)
    assert "zone" not in second.info()["hold"]
    assert not any(result.get("failed") for result in (second.stage(), second.stop()))
    assert notes_in(cluster) == {**later, "epoch": {"service": "orders", **second.lock}}

    assert not second.start().get("failed")
    assert [pod["read"] for pod in cluster.pods] == [NEW] * 2
    notes = notes_in(cluster)
    assert (notes["mesh"], notes["hold"], notes["switch"]["Switch"]["hold"]) == (later["mesh"], None, later["hold"])

    back = Run(3)
    results = [back.stage(OLD, embedded=True, from_timelock=True), back.stop()]
    assert not any(result.get("failed") for result in results)
    assert "zone" not in notes_in(cluster)["hold"]["Hold"]
    assert others.keys() <= cluster.objects[SECRET]["data"].keys()


@pytest.mark.parametrize("text", ["", "[]", '{"hold": {"Hold": {"since": ""}}}', '{"hold": 1}'])
def test_notes_that_no_release_wrote_are_refused(monkeypatch, text):
    cluster, run = Cluster().stand_in(monkeypatch), Run(1)
    run.stage()
    write(cluster, "notes.json", text)
    assert run.info()["code"] == "config-changed"
