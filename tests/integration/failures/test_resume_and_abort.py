# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""resume.yml and abort.yml take each service its own way, from wherever a run was killed."""

from __future__ import annotations

import json
import os
import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.action_plan import describe_outcome

from lab.callback.breakpoints import moment_of
from lab.service import Service
from support.databases import fence_logins
from support.faults.kills import kill_at
from support.fleets.fleet import Fleet, Run, fleet, lab

__all__ = ["lab"]

QUICK = {"timelock_quiet_seconds": 1, "timelock_session_wait": 2}
IS_ODD = int(os.environ["FIRST_SEED"]) % 2
"""It decides which of the two playbooks works side by side, and which in waves."""


def outcomes(services: Fleet, run: Run) -> list[str]:
    said = [found.groups() for line in reversed(run.verdict) if (found := re.match(r"(\S+): ([\w ]+)", line))]
    return [dict(said)[service.name] for service in services.services]


def namespaces(service: Service) -> set[str]:
    return {name for node in service.nodes for name in re.findall(r"\bnew-\w+", node.config_path.read_text())}


WOULD = {
    "abort.yml": ["would be restored", "would roll back", "would be restored", "left alone", "left alone"],
    "resume.yml": ["would migrate", "would migrate", "would be renamed", "would be started", "left alone"],
}
DID = {
    "abort.yml": ["put back", "reversed", "put back", "left alone", "left alone"],
    "resume.yml": ["migrated", "migrated", "renamed", "started", "left alone"],
}


@pytest.mark.long("kills")
@pytest.mark.parametrize(("playbook", "at_once"), [("abort.yml", 1 + IS_ODD), ("resume.yml", 2 - IS_ODD)])
def test_one_run_takes_each_service_its_own_way_and_begins_nothing(lab, tmp_path, playbook, at_once):
    would, did, waves = WOULD[playbook], DID[playbook], [2, 3] if at_once == 1 else [5]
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
        assert checked.ok and checked.changed == {} and outcomes(services, checked) == would, checked.tail
        left_down = [f"These nodes would stay down: {down.nodes[0].name}."] if playbook == "abort.yml" else []
        assert [line for line in checked.verdict if "would stay down" in line] == left_down, checked.tail
        run = services.play(playbook, "-e", f"timelock_side_by_side={at_once}")
        assert run.ok and outcomes(services, run) == list(map(describe_outcome, did)), run.tail
        report, page = services.report()
        assert report["playbook"] == playbook and "left alone" in page
        assert [report["services"][one.name]["end"]["outcome"] for one in services.services] == did
        assert f"{untouched.name}: note: it has no unfinished run" in run.output
        assert untouched.nodes[0].process() == process

        if playbook == "abort.yml":
            assert re.search(rf"{down.name}: note: .*reverse.yml rolls it back", run.output)
            (command,) = re.findall(r"type: (.*)", "\n".join(run.verdict))[:1]
            assert "resume.yml" in command and command.endswith(f"--limit {down.name}")
            started = services.type(command)
            assert started.ok, started.tail
        embedded = [held, invalidated, untouched] if playbook == "abort.yml" else [untouched]
        Fleet(lab, tmp_path / "embedded", embedded).assert_as_before()
        Fleet(lab, tmp_path / "moved", [one for one in services.services if one not in embedded]).assert_migrated()
        assert namespaces(renaming) == (set() if playbook == "abort.yml" else {new})
        again = services.play(playbook)
        assert again.ok and again.changed == {} and set(outcomes(services, again)) == {"left alone"}, again.tail


@pytest.mark.long("kills")
def test_an_abort_that_is_killed_too_lets_a_login_in_undoes_a_rollback_and_a_list_and_renames_back(lab, tmp_path):
    with fleet(lab, tmp_path, 1, 1, 2, 2, rate=2) as services:
        fenced, reversing, renaming, listing = services.services
        fence, (first, *others) = fence_logins.for_a_fence(lab, fenced), lab.timelock.urls
        new_list = json.dumps({"timelock_server_urls": [first.replace("127.0.0.1", "localhost"), *others]})

        def change(everything: dict) -> None:
            everything["vars"].update(QUICK, timelock_waves=[4])
            everything["children"]["atlasdb_services"]["children"][fenced.name]["vars"].update(fence)

        services.write(change)
        services.migrate("--limit", f"!{fenced.name}")
        # A rename back writes the namespace out, where the file had it by default.
        put_back = [node for node in services.nodes if node not in renaming.nodes]
        paths = [path for node in put_back for path in (node.config_path, node.runtime_path) if path]
        files = {path: path.read_bytes() for path in paths}
        kill_at(services, "migrate.yml", "end-fast_forward", "--limit", fenced.name)
        assert not fence_logins.old_may_log_in(lab, fenced)
        kill_at(services, "reverse.yml", "end-quiet_stop", "--limit", reversing.name)
        rename = ("--limit", renaming.name, "-e", f"timelock_rename_to=new-{renaming.name}")
        kill_at(services, "rename_namespace.yml", "begin-restart_others", *rename)
        stop = moment_of("after", "node_by_node", "Hold and stop the node, and prove it offline")
        kill_at(services, "server_list.yml", stop, "--limit", listing.name, "-e", new_list)
        serving = listing.nodes[1].process()

        kill_at(services, "abort.yml", "begin-go_back", "--limit", fenced.name)
        run = services.play("abort.yml")
        assert run.ok and outcomes(services, run) == ["restored", "restored", "renamed", "restored"], run.tail
        assert {path: path.read_bytes() for path in paths} == files and not namespaces(renaming)
        assert fence_logins.old_may_log_in(lab, fenced) and listing.nodes[1].process() == serving
        Fleet(lab, tmp_path / "embedded", [fenced]).assert_as_before()
        Fleet(lab, tmp_path / "moved", services.services[1:]).assert_migrated()
