# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Side by side is an ordinary run for whoever watches it, and for the tasks of a hook."""

from __future__ import annotations

import json
import os
import re
import sys
from collections import Counter
from pathlib import Path
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest
import yaml

from lab import controller_python, playbooks
from support.fleets.fleet import Fleet, fleet, lab
from support.machine.awx_here import collections_path

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

PLUGINS = Path(__file__).parent / "side_by_side"
PATIENCE_SECONDS = 300
SECRET = "what-no-log-hides"
OF_THE_WAY = re.compile("Run the services side by side|^Migrate$")
"""The tasks that start the steps, which differ."""

HOOK = f"""
- name: Add a host
  ansible.builtin.add_host: {{name: "balancer-{{{{ atlasdb_service_name }}}}", groups: balancers}}
- name: Join a group
  ansible.builtin.group_by: {{key: drained}}
- name: See both
  ansible.builtin.assert:
    that: ["'balancer-' ~ atlasdb_service_name in groups.balancers", "'drained' in group_names"]
- name: Keep a fact
  ansible.builtin.set_fact: {{drained_from: pool}}
- name: Count
  ansible.builtin.set_stats: {{data: {{drained: 1}}}}
- name: Keep a secret
  ansible.builtin.command: echo {SECRET}
  no_log: true
- name: Loop
  ansible.builtin.debug: {{var: item}}
  loop: [1, 2]
- name: Fail, which does not count
  ansible.builtin.fail:
  ignore_errors: true
- name: Poll
  ansible.builtin.command: "true"
  async: 300
  poll: 1
  when: inventory_hostname.endswith("-2")
"""
SITE = """
- ansible.builtin.import_playbook: atlasdb.timelock.migrate
- hosts: drained
  gather_facts: false
  tasks:
    - name: Go on with what the hooks left
      ansible.builtin.assert:
        that: [drained_from == "pool", groups.balancers | length == 2]
"""


def _watched(services: Fleet, folder: Path, at_once: int) -> SimpleNamespace:
    """A migration by ansible-runner, and what each callback got. The services are called S0 and S1 in it."""
    import ansible_runner

    (folder / "hook.yml").write_text(HOOK)
    (folder / "site.yml").write_text(SITE)
    services.set(timelock_side_by_side=at_once, atlasdb_before_stop_tasks=str(folder / "hook.yml"))
    settings = playbooks.environment(
        ANSIBLE_CALLBACKS_ENABLED="junit", JUNIT_OUTPUT_DIR=str(folder / "junit"), JUNIT_HIDE_TASK_ARGUMENTS="true",
        ANSIBLE_LOG_PATH=str(folder / "log"), ANSIBLE_NOCOLOR="1", **controller_python.environment(),
    )  # fmt: skip
    run = ansible_runner.run(
        private_data_dir=str(folder), playbook=str(folder / "site.yml"), inventory=str(services.inventory),
        envvars=settings, verbosity=1, quiet=True, timeout=PATIENCE_SECONDS, cancel_callback=lambda: False,
    )  # fmt: skip

    def alike(text: str) -> str:
        for number, service in enumerate(services.services):
            text = text.replace(service.name, f"S{number}")
        return text

    with run.stdout as printed:
        output = alike(printed.read())
    assert run.rc == 0, output[-6000:]
    (junit,) = (folder / "junit").iterdir()
    return SimpleNamespace(
        fleet=services, output=output, log=alike((folder / "log").read_text()), junit=alike(junit.read_text()),
        events=json.loads(alike(json.dumps(list(run.events)))),
    )  # fmt: skip


@pytest.fixture(scope="module")
def both_ways(lab, tmp_path_factory):
    """A service of two nodes and one of one: one after the other, and side by side."""
    folders = tmp_path_factory.mktemp("in-turn"), tmp_path_factory.mktemp("side")
    with fleet(lab, folders[0], 2, 1, rate=2) as services:
        in_turn = _watched(services, folders[0], 1)
    with fleet(lab, folders[1], 2, 1, rate=2) as services:
        yield in_turn, _watched(services, folders[1], 2)


def _printed(text: str) -> list[tuple]:
    found, task = [], ""
    for line in text.splitlines():
        if banner := re.search(r"TASK \[(.*)\] \*", line):
            task = banner[1]
        elif result := re.search(r"(?:^|\| )(ok|changed|skipping|fatal): \[(S\d-\d)", line):
            found.append((task, result[2], result[1]))
    return found


def _of_junit(run: SimpleNamespace) -> list[tuple]:
    cases = ElementTree.fromstring(run.junit).iter("testcase")
    named = [(re.fullmatch(r"\[(.*?)\] (.*?): (.*)", case.get("name")), case) for case in cases]
    return [(name[3], name[1], name[2], case.get("classname"), case.find("skipped") is None) for name, case in named]


def _of_runner(run: SimpleNamespace) -> list[tuple]:
    events = [(one["event"], one["event_data"]) for one in run.events if one["event"].startswith("runner_")]
    return [
        (told["task"], told["host"], kind, told["play"], told.get("role"), told["task_path"], told["resolved_action"])
        for kind, told in events
        if kind != "runner_on_async_poll"
    ]


GOT = {
    "default": lambda run: _printed(run.output),
    "log_path": lambda run: _printed(run.log),
    "junit": _of_junit,
    "ansible-runner": _of_runner,
}


@pytest.mark.parametrize("callback", GOT)
def test_a_callback_gets_the_same_result_of_each_task_and_host_both_ways(both_ways, callback):
    def got(run: SimpleNamespace) -> Counter:
        # The hook's path has the folder of its test.
        results = (re.sub(r"/[^']*/(hook|site)\.yml", "", repr(one)) for one in GOT[callback](run) if _is_step(one))
        return Counter(results)

    in_turn, side_by_side = map(got, both_ways)
    assert (side_by_side - in_turn, in_turn - side_by_side) == ({}, {})
    assert any("Keep a fact" in one and "S0-2" in one for one in in_turn)


def _is_step(result: tuple) -> bool:
    return not OF_THE_WAY.search(result[0])


def test_the_recap_counts_the_same_and_the_two_tasks_that_start_a_service(both_ways):
    in_turn, side_by_side = (
        next(one["event_data"] for one in run.events if one["event"] == "playbook_on_stats") for run in both_ways
    )
    for count in ("changed", "skipped", "ignored", "failures", "rescued", "dark"):
        assert side_by_side[count] == in_turn[count], count
    assert side_by_side["ok"] == {host: ok + 2 * host.endswith("-1") for host, ok in in_turn["ok"].items()}
    assert side_by_side["artifact_data"]["drained"] == in_turn["artifact_data"]["drained"] == 3


def test_later_plays_have_the_hosts_groups_and_facts_of_the_hooks(both_ways):
    for run in both_ways:
        hosts = [host for task, host, _outcome in _printed(run.output) if task == "Go on with what the hooks left"]
        assert sorted(hosts) == ["S0-1", "S0-2", "S1-1"]


def test_no_callback_fails_or_gets_what_no_log_hides_and_v_shows_results(both_ways):
    in_turn, run = both_ways
    assert SECRET not in run.output + run.log + run.junit + json.dumps(run.events)
    warnings = [set(re.findall(r"WARNING\]: (.{30})", one.output)) for one in (run, in_turn)]
    assert warnings[0] <= warnings[1]
    assert '"drained_from": "pool"' in run.output


def test_the_output_of_the_json_callback_is_one_document_with_the_steps(both_ways):
    services = both_ways[1].fleet
    services.set(timelock_side_by_side=2, timelock_quiet_seconds=1)
    with_posix = f"{os.environ['ANSIBLE_COLLECTIONS_PATH']}:{collections_path()}"
    quiet = {"ANSIBLE_DEPRECATION_WARNINGS": "0", "ANSIBLE_COLLECTIONS_PATH": with_posix}
    run = services.play("reverse.yml", ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", **quiet)
    assert run.ok, run.tail
    plays = json.loads(run.output)["plays"]
    results = [one for play in plays for task in play["tasks"] for one in task["hosts"].items()]
    stopped = {host for host, result in results if result["action"].endswith("node_offline") and result.get("changed")}
    assert stopped == {node.name for node in services.nodes}


PAUSES = {
    "long": [{"pause": {"seconds": 3000}}],
    "short": [
        {"wait_for": {"path": "{{ playbook_dir }}/go"}},
        {"pause": {"seconds": 1}},
        {"pause": {"prompt": "Which pool"}, "register": "asked"},
        {"debug": {"msg": "It is {{ asked.user_input }} with {{ vaulted | length }} letters."}},
    ],
}


def test_in_a_terminal_no_pause_waits_for_another_a_prompt_is_answered_and_ctrl_c_ends_all(tmp_path):
    import pexpect
    from ansible.parsing.vault import VaultLib, VaultSecret

    for host, tasks in PAUSES.items():
        (tmp_path / f"{host}.yml").write_text(yaml.safe_dump(tasks))
    task = {"own_play": {"file": f"{tmp_path}/{{{{ inventory_hostname }}}}.yml"}}
    (tmp_path / "site.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    (tmp_path / "password").write_text("of-the-vault")
    (tmp_path / "vault.yml").write_bytes(VaultLib().encrypt("vaulted: a key", VaultSecret(b"of-the-vault")))
    arguments = ["-i", "long,short", "-c", "local", "-e", f"ansible_python_interpreter={sys.executable}", "site.yml"]
    run = pexpect.spawn(
        str(Path(sys.executable).parent / "ansible-playbook"),
        [*arguments, "-e", "@vault.yml", "--vault-password-file", "password"], cwd=tmp_path, encoding="utf-8",
        env=playbooks.environment(ANSIBLE_ACTION_PLUGINS=str(PLUGINS / "action_plugins")), timeout=PATIENCE_SECONDS,
    )  # fmt: skip
    with run:
        run.expect("Pausing for 3000 seconds")
        (tmp_path / "go").touch()
        run.expect("Which pool")
        # Ansible drops what is typed before it reads.
        for _attempt in range(PATIENCE_SECONDS):
            run.send("blue\r")
            if run.expect(["It is blue with 5 letters", pexpect.TIMEOUT], timeout=1) == 0:
                break
        else:
            pytest.fail(run.before)
        run.sendintr()
        run.expect(pexpect.EOF)
    assert "User interrupted execution" in run.before and "Traceback" not in run.before
