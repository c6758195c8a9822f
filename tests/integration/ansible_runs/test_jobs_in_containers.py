# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Jobs of a workflow as an automation controller runs them: by ansible-runner, each under a host name of its own."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.checks.workflow_job import JOB_VARIABLE
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.workflow import (
    build_awx_workflow,
    read_plan_file,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.run import journal
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_gone

from lab import playbooks
from support.fleets.fleet import Fleet, Run, fleet, lab, wait_for
from support.machine import programs_here
from support.machine.awx_here import extra_variables

__all__ = ["lab"]

pytestmark = pytest.mark.long("hosts")

# The lab's nodes are processes of this machine, which a job with process ids of its own could not see.
CONTAINER = ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"']
RUNNER = Path(sys.executable).with_name("ansible-runner")


@pytest.fixture(autouse=True)
def _needs_namespaces():
    programs_here.require("unshare")
    if subprocess.run([*CONTAINER, "job", "true"], check=False).returncode:
        pytest.skip("not permitted: to make namespaces")


def launch(services: Fleet, folder: Path, node: dict, handed: dict, *breakpoints: str) -> Run:
    """The job of a workflow's node, with the variables that are `handed` to it."""
    (folder / "env").mkdir(parents=True)
    (folder / "env/extravars").write_text(extra_variables(node["extra_data"] | handed))
    command = [
        *CONTAINER, folder.name, RUNNER, "run", folder, "--ident", "job", "--inventory", services.inventory,
        "--project-dir", playbooks.ROOT / "playbooks", "--playbook", "migrate.yml", "--limit", node["limit"],
    ]  # fmt: skip
    return Run(folder / "run", list(map(str, command)), breakpoints, {})


def artifacts(folder: Path) -> dict:
    """What a workflow hands to the next job."""
    events = (json.loads(path.read_text()) for path in folder.glob("artifacts/job/job_events/*.json"))
    (stats,) = [event for event in events if event.get("event") == "playbook_on_stats"]
    return stats["event_data"]["artifact_data"]


def holders(services: Fleet) -> list[dict]:
    lines = [line for path in services.reports.glob("*.jsonl") for line in journal.read(str(path))]
    return list({line["service"]: line["holder"] for line in lines if line.get("holder")}.values())


def test_a_slice_is_refused_and_a_new_job_takes_up_the_locks_and_the_report_of_a_cancelled_one(lab, tmp_path):
    with fleet(lab, tmp_path, 2, 1, rate=3) as services:
        names = pair, single = [service.name for service in services.services]
        file = str(tmp_path / "plan.json")
        assert services.play("plan.yml", "-e", f"timelock_plan_file={file}").ok
        settings = {"organization": "Default", "job_template": "Migrate", "group_size": 1, "jobs_at_once": 1}
        (node,) = build_awx_workflow(read_plan_file(file), {**settings, "plan_path": file, "canary": names})["nodes"]

        def second_slice(everything: dict) -> None:
            groups = everything["children"]["atlasdb_services"]["children"]
            del groups[pair]["hosts"][f"{pair}-1"], groups[single]["hosts"][f"{single}-1"]

        services.write(second_slice)
        sliced = launch(services, tmp_path / "job-1", node, {}).wait()
        assert not sliced.ok and sliced.begun() == [], sliced.tail
        assert any("inventory-service-split: " in one and f"{pair}-1" in one for one in sliced.reasons), sliced.tail

        services.set(timelock_side_by_side=2)
        cancelled = launch(services, tmp_path / "job-2", node, {}, "begin-read_back")
        try:
            cancelled.wait_at("begin-read_back")
            wait_for(lambda: len(holders(services)) == 2, "the locks of both services")
            left = holders(services)
            assert [(holder["host"], holder_gone(holder)) for holder in left] == [("job-2", False)] * 2
        finally:
            cancelled.process.terminate()
            cancelled.wait()
        wait_for(lambda: all(map(holder_gone, left)), "the end of the cancelled job", 60)

        # As the job of a later round would be, after two of which one was cancelled.
        node["extra_data"][JOB_VARIABLE]["after"] = ["group-1", "group-2"]
        hasty = launch(services, tmp_path / "job-after", node, {"timelock_ended_group_1": True}).wait()
        assert not hasty.ok and hasty.begun() == [], hasty.tail
        assert "plan-stale: " in hasty.reasons[0] and "group-2" in hasty.reasons[0]
        assert list(artifacts(tmp_path / "job-after")) == ["timelock_run"]

        earlier = {"other": {"outcome": "migrated", "ts": "9007199254740993", "fresh_before_start": None}}
        handed = {"timelock_run": artifacts(tmp_path / "job-1")["timelock_run"] | {"earlier": earlier}}
        handed |= {"timelock_ended_group_1": True, "timelock_ended_group_2": True}
        last = launch(services, tmp_path / "job-3", node, handed).wait()
        assert last.ok, last.tail
        services.assert_migrated()
        assert artifacts(tmp_path / "job-3")["timelock_ended_canary"] and "timelock_ended" not in " ".join(last.said())
        told = artifacts(tmp_path / "job-3")["timelock_run"]
        assert ([end["outcome"] for end in told["services"].values()], told["earlier"]) == (["migrated"] * 2, earlier)
        report = json.loads((services.reports / f"{left[0]['run_id']}.json").read_text())
        assert [service["end"]["outcome"] for service in report["services"].values()] == ["failed"] * 2
