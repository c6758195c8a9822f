# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""awx_workflow.yml with the real modules of awx.awx, and a mock of the API."""

from __future__ import annotations

import itertools
import json
import os
import threading

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.document import FORMAT

from awx_here import NODES, WORKFLOWS, Awx, collections_path
from fleet import Run
from lab import playbooks


@pytest.fixture
def awx():
    with Awx() as server:
        fit = dict.fromkeys(("ask_limit_on_launch", "ask_variables_on_launch", "allow_simultaneous"), True)
        own = server.add("organization", {"name": "Default"})["id"]
        server.add("job_template", {"name": "Migrate", "organization": own, "job_slice_count": 1, **fit})
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


@pytest.fixture
def make(awx, tmp_path):
    """Runs the playbook with a plan that is called by the letters of its services."""
    numbers = itertools.count()
    inventory, file = tmp_path / "hosts.ini", tmp_path / "plan.json"
    inventory.touch()
    settings = {
        "CONTROLLER_HOST": f"http://127.0.0.1:{awx.server_port}", "CONTROLLER_OAUTH_TOKEN": "of-the-mock",
        "no_proxy": "127.0.0.1",
        "ANSIBLE_COLLECTIONS_PATH": f"{os.environ['ANSIBLE_COLLECTIONS_PATH']}:{collections_path()}",
    }  # fmt: skip

    def run(names: str, *arguments: str, **more: str) -> Run:
        services = {name: {"todo": "migrate", "nodes": [f"{name}-1", f"{name}-2"]} for name in names}
        plan = {"format": FORMAT, "kind": "plan", "run_id": names, "refused": False, "services": services}
        file.write_text(json.dumps(plan))
        options = [f"-etimelock_workflow_{one}" for one in ("job_template=Migrate", "group_size=2", "jobs_at_once=2")]
        command = playbooks.command(inventory, "awx_workflow.yml", f"-etimelock_plan_file={file}", *options, *arguments)
        return Run(tmp_path / f"run-{next(numbers)}", command, (), settings | more).wait()

    return run


def graph(awx: Awx) -> dict:
    return {
        node["identifier"]: (node["limit"], sorted(awx.things[then]["identifier"] for then in node["success_nodes"]))
        for node in awx.all(NODES)
    }


def test_the_workflow_follows_its_plan_and_nothing_is_written_without_need(awx, make, tmp_path):
    run = make("abcdef", "--check")
    assert run.ok and run.changed and awx.writes == 0, run.tail

    run = make("abcdef")
    assert run.ok and run.changed, run.tail
    assert graph(awx) == {
        "canary": ("a-1,a-2", ["approval"]),
        "approval": (None, ["group-1", "group-2"]),
        "group-1": ("b-1,b-2,c-1,c-2", ["group-3"]),
        "group-2": ("d-1,d-2,e-1,e-2", ["group-3"]),
        "group-3": ("f-1,f-2", []),
    }
    _canary, approval, *_others, last = awx.all(NODES)
    assert awx.things[approval["unified_job_template"]]["type"] == "workflow_approval_template"
    assert last["all_parents_must_converge"]
    job = {"plan": "abcdef", "services": ["f"]}
    assert last["extra_data"] == {"timelock_plan_file": str(tmp_path / "plan.json"), "timelock_workflow_job": job}

    awx.writes = 0
    run = make("abcdef")
    assert run.ok and not run.changed and awx.writes == 0, run.tail
    run = make("ef", "--check")
    assert run.ok and run.changed and awx.writes == 0, run.tail

    (workflow,) = awx.all(WORKFLOWS)
    awx.broken = True
    assert not make("ef").ok
    assert json.loads(workflow["extra_vars"]) == {"timelock_workflow_job": "unfinished"}
    awx.broken = False
    run = make("ef")
    assert run.ok and workflow["extra_vars"] == "{}", run.tail
    assert graph(awx) == {
        "canary": ("e-1,e-2", ["approval"]), "approval": (None, ["group-1"]), "group-1": ("f-1,f-2", []),
    }  # fmt: skip


def test_a_job_template_with_slices_is_refused(awx, make):
    awx.all("job_template")[0]["job_slice_count"] = 2
    run = make("ab")
    assert "inventory-vars-invalid: The job template Migrate has job_slice_count: 2." in run.output, run.tail
    assert not run.ok and awx.writes == 0


def test_a_user_without_the_collection_is_told_to_install_it(make):
    run = make("ab", ANSIBLE_COLLECTIONS_PATH=os.environ["ANSIBLE_COLLECTIONS_PATH"])
    assert not run.ok and run.said()[-1].startswith("controller-requirements: The collection awx.awx "), run.tail
