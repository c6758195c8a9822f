# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks of a hook, run by the role atlasdb in a play like the collection's. No test needs a fleet."""

from __future__ import annotations

import pytest
import yaml

from lab import playbooks
from support.fleets.fleet import Run

NO_ANSWER = {
    "ping": {},
    "delegate_to": "balancer",
    "timeout": 300,
    "vars": {"ansible_connection": "ssh", "ansible_ssh_executable": "{{ playbook_dir }}/ssh", "ansible_ssh_retries": 0},
}
NODES = {
    "fine": ([{"include_role": {"name": "balancer"}}], None),
    "listens": ([{"import_role": {"name": "balancer", "tasks_from": "topic"}}], None),
    "skips": ([{"fail": {}, "tags": "risky"}], None),
    "hangs": ([{"pause": {"seconds": 600}}], "Timed out after 2 second(s)"),
    "fails": ([{"include_role": {"name": "balancer"}}, {"fail": {"msg": "No pool"}}], "No pool"),
    "fails_once": ([{"block": [{"fail": {"msg": "No lock"}}], "run_once": True}], "No lock"),
    "fails_hidden": ([{"fail": {"msg": "hunter2"}, "any_errors_fatal": True, "no_log": True}], "no_log"),
    "runs_once": ([{"debug": {}, "run_once": True, "register": "once"}, {"assert": {"that": "once.msg > ''"}}], None),
    "fails_late": ([{"include_role": {"name": "balancer", "tasks_from": "broken"}}], "No reload"),
    "gets_no_answer": ([NO_ANSWER], "balancer"),
    "needs_no_answer": ([{**NO_ANSWER, "ignore_unreachable": True}], None),
    "misses": ([{"debug": {}, "changed_when": True, "notify": "Page"}], "Page"),
    **{ending: ([{"meta": ending}], ending) for ending in ("end_host", "end_batch", "end_play")},
}
"""The hook of each node, and what its failure must name."""

BALANCER = {
    "handlers/main.yml": [
        {"name": "Reload", "listen": "pool changed", "set_fact": {"reloaded": True}},
        {"name": "Break", "fail": {"msg": "No reload"}},
    ],
    **{
        f"tasks/{file}.yml": [{"debug": {}, "changed_when": True, "notify": handler}]
        for file, handler in (("main", "Reload"), ("topic", "pool changed"), ("broken", "Break"))
    },
}


@pytest.fixture(scope="module")
def ended(tmp_path_factory):
    """For each node that is left after its hook: whether the handler has run, and why the hook has failed."""
    folder = tmp_path_factory.mktemp("hooks")
    role = {"name": "atlasdb.timelock.atlasdb", "rolespec_validate": False}
    said = "{{ reloaded | default(false) }} {{ started.after_start }}"
    tasks = [
        {"atlasdb.timelock.node_facts": {}, "when": False},
        {"set_fact": {"started": {}}},
        {"include_role": {**role, "tasks_from": "after_start"}, "vars": {"atlasdb_start": "started"}},
        {"name": "Say", "debug": {"msg": said}},
    ]
    variables = {"atlasdb_after_start_tasks": f"{folder}/{{{{ inventory_hostname }}}}.yml"}
    files = {
        "hosts.yml": {"all": {"hosts": dict.fromkeys(NODES), "vars": {"ansible_connection": "local"}}},
        "site.yml": [{"hosts": "all", "gather_facts": False, "timeout": 0, "vars": variables, "tasks": tasks}],
        **{f"{node}.yml": hook for node, (hook, _why) in NODES.items()},
        **{f"roles/balancer/{name}": content for name, content in BALANCER.items()},
    }
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(yaml.safe_dump(content))
    (folder / "ssh").write_text("#!/bin/sh\necho no route to host >&2\nexit 255\n")
    (folder / "ssh").chmod(0o755)
    command = playbooks.command(folder / "hosts.yml", str(folder / "site.yml"), "--skip-tags", "risky")
    run = Run(folder / "run", command, (), {"ANSIBLE_TASK_TIMEOUT": "2"}).wait()
    assert run.ok, run.tail
    results = [event for event in run.events if event["event"] == "result" and event["task"] == "Say"]
    return {event["host"]: event["said"][0].split(" ", 1) for event in results}


@pytest.mark.parametrize("node", NODES)
def test_a_hook_that_hangs_ends_the_play_or_lacks_a_handler_fails_on_its_own_node_alone(ended, node):
    (_reloaded, said), (_hook, why) = ended[node], NODES[node]
    assert why in said if why else said == "", said
    assert "hunter2" not in said


def test_the_handlers_of_a_hook_run_at_its_end_also_if_it_has_failed(ended):
    assert {node for node, (reloaded, _said) in ended.items() if reloaded == "True"} == {"fine", "listens", "fails"}
