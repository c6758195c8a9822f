# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""awx_workflow.yml with the real modules of awx.awx, and a mock of the API."""

from __future__ import annotations

import itertools
import json
import os
import re
import threading

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.workflow_job import (
    JOB_VARIABLE,
    build_job_success_artifact,
    check_awx_workflow_job,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.document import FORMAT
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.workflow import (
    build_awx_workflow as workflow_of,
)

from lab import playbooks
from support.fleets.fleet import Run
from support.machine.awx_here import (
    FAILED,
    NODES,
    NOT_RUN,
    NOT_WEIGHED,
    SUCCESSFUL,
    WORKFLOWS,
    Awx,
    collections_path,
    run_workflow,
)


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


@pytest.mark.long("faults")
def test_the_workflow_follows_its_plan_and_nothing_is_written_without_need(awx, make, tmp_path):
    run = make("abcdef", "--check")
    assert run.ok and run.changed and awx.writes == 0, run.tail

    run = make("abcdef")
    assert run.ok and run.changed and "group-3" in run.below_recap, run.tail
    assert graph(awx) == {
        "canary": ("a-1,a-2", ["approval"]),
        "approval": (None, ["group-1", "group-2", "group-3"]),
        "group-1": ("b-1,b-2,c-1,c-2", ["group-3"]),
        "group-2": ("d-1,d-2,e-1,e-2", ["group-3"]),
        "group-3": ("f-1,f-2", []),
    }
    _canary, approval, *_others, last = awx.all(NODES)
    assert awx.things[approval["unified_job_template"]]["type"] == "workflow_approval_template"
    assert last["all_parents_must_converge"]
    job = {"plan": "abcdef", "services": ["f"], "name": "group-3", "after": ["group-1", "group-2"]}
    assert last["extra_data"] == {"timelock_plan_file": str(tmp_path / "plan.json"), "timelock_workflow_job": job}

    awx.writes = 0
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

    awx.writes = 0
    run = make("ef")
    assert run.ok and not run.changed and awx.writes == 0, run.tail


@pytest.mark.parametrize("at_once", [1, 2, 3])
def test_after_a_job_that_did_not_succeed_no_later_one_changes_anything_and_the_workflow_ends(at_once):
    services = {name: {"todo": "migrate", "nodes": [name]} for name in "abcdefgh"}
    plan = {"kind": "plan", "run_id": "one", "services": services}
    settings = {"canary": [], "group_size": 1, "jobs_at_once": at_once}
    made = workflow_of(plan, settings | dict.fromkeys(("job_template", "organization", "plan_path"), ""))
    rounds = {line.split()[1].rstrip(":"): int(line.split(".")[0]) for line in made["lines"]}

    def launch(fates: dict[str, str]) -> tuple[set[str], set[str | None]]:
        """The jobs that were let change something, and the ends of all."""
        begun = set()

        def run(node: dict, handed: dict) -> tuple[str, dict]:
            job, fate = node.get("extra_data", {}).get(JOB_VARIABLE), fates.get(node["identifier"], SUCCESSFUL)
            if job and check_awx_workflow_job(job, plan, job["services"], handed):
                return FAILED, {}
            begun.add(node["identifier"])
            # A playbook of the user's own may fail the job after the migration has ended well.
            return fate, {} if fate in NOT_WEIGHED else build_job_success_artifact(job)

        return begun, set(run_workflow(made["nodes"], run).values())

    assert launch({}) == (set(rounds), {SUCCESSFUL})
    for number in set(rounds.values()):
        names = [name for name in rounds if rounds[name] == number]
        for fates in itertools.product((SUCCESSFUL, FAILED, *NOT_WEIGHED), repeat=len(names)):
            if set(fates) != {SUCCESSFUL}:
                begun, ends = launch(dict(zip(names, fates, strict=True)))
                assert begun == {name for name in rounds if rounds[name] <= number}, (names, fates)
                assert ends <= {*fates, SUCCESSFUL, FAILED, NOT_RUN}, (names, fates)


def test_a_job_template_with_slices_is_refused(awx, make):
    awx.all("job_template")[0]["job_slice_count"] = 2
    run = make("ab")
    assert re.search("inventory-vars-invalid: .*Migrate .*job_slice_count: 2", run.below_recap), run.tail
    assert not run.ok and awx.writes == 0


def test_a_user_without_the_collection_is_told_to_install_it(make):
    run = make("ab", ANSIBLE_COLLECTIONS_PATH=os.environ["ANSIBLE_COLLECTIONS_PATH"])
    assert not run.ok and re.search("controller-requirements: .*awx.awx", run.below_recap), run.tail
