# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""resume.yml and abort.yml take each service its own way, from wherever a run was killed."""

from __future__ import annotations

import itertools
import re

import pytest

from lab.service import Service
from support.faults.kills import kill_at
from support.faults.samples import some
from support.fleets.fleet import Fleet, fleet, lab

__all__ = ["lab"]

QUICK = {"timelock_quiet_seconds": 1, "timelock_session_wait": 2}


def namespaces(service: Service) -> set[str]:
    return {name for node in service.nodes for name in re.findall(r"\bnew-\w+", node.config_path.read_text())}


DID = {
    "abort.yml": ["put back", "reversed", "put back", "left alone", "left alone"],
    "resume.yml": ["migrated", "migrated", "renamed", "started", "left alone"],
}


@pytest.mark.long("kills")
@pytest.mark.parametrize(("playbook", "at_once"), some([*itertools.product(["resume.yml", "abort.yml"], [2, 1])]))
def test_one_run_takes_each_service_its_own_way_and_begins_nothing(lab, tmp_path, playbook, at_once):
    did, waves = DID[playbook], [2, 3] if at_once == 1 else [5]
    with fleet(lab, tmp_path, 2, 1, 1, 1, 1, rate=2) as services:
        held, invalidated, renaming, down, untouched = services.services
        services.set(timelock_waves=[5], **QUICK)
        services.migrate("--limit", f"{renaming.name},{down.name}")
        kill_at(services, "migrate.yml", "end-stop", "--limit", held.name)
        kill_at(services, "migrate.yml", "end-invalidate", "--limit", invalidated.name)
        new = f"new-{renaming.name}"
        rename = ("--limit", renaming.name, "-e", f"timelock_rename_to={new}")
        kill_at(services, "rename_namespace.yml", "begin-rename_read_back", *rename)
        down.nodes[0].kill()
        process = untouched.nodes[0].process()

        services.set(timelock_waves=waves, **QUICK)
        checked = services.play(playbook, "--check")
        assert checked.ok and checked.changed == {}, checked.tail
        assert (down.nodes[0].name in checked.verdict[-1]) == (playbook == "abort.yml"), checked.tail
        run = services.play(playbook, "-e", f"timelock_side_by_side={at_once}")
        assert run.ok and list(run.outcomes.values()) == did, run.tail
        assert services.report()[0]["playbook"] == playbook
        assert untouched.nodes[0].process() == process

        if playbook == "abort.yml":
            assert re.search(rf"{down.name}: note: .*reverse.yml", run.output)
            command = re.search(r"ansible-playbook .*", "\n".join(run.verdict))[0]
            assert "resume.yml" in command and command.endswith(f"--limit {down.name}")
            started = services.type(command)
            assert started.ok, started.tail
        embedded = [held, invalidated, untouched] if playbook == "abort.yml" else [untouched]
        Fleet(lab, tmp_path / "embedded", embedded).assert_as_before()
        Fleet(lab, tmp_path / "moved", [one for one in services.services if one not in embedded]).assert_migrated()
        assert namespaces(renaming) == (set() if playbook == "abort.yml" else {new})
        again = services.play(playbook)
        assert again.ok and again.changed == {} and set(again.outcomes.values()) == {"left alone"}, again.tail
