# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The task files with which a service leaves its load balancer before it stops, and joins it after its start."""

from __future__ import annotations

import socket
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from lab.service import Node, Service
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")

REFUSAL = "The balancer takes nobody"
TOLD = "{{ told }}.yml"
TABLE = "Show the plan"
MODULE = """\
from ansible.module_utils.basic import AnsibleModule
AnsibleModule({}).exit_json(ansible_facts={"pool": "web"})
"""
LEAVE = {"ansible.builtin.command": "echo {{ ansible_facts['hostname'] }}", "register": "left"}
JOIN = [
    {"ansible.legacy.pools": {}},
    {"ansible.builtin.debug": {"msg": "{{ left.stdout | default('') }} joins {{ pool }} on {{ ansible_system }}"}},
    {"ansible.builtin.import_tasks": "more.yml"},
    {"ansible.builtin.set_fact": {"told": "more"}},
    {"ansible.builtin.include_tasks": TOLD},
]


class Balancer:
    """Which nodes have left and joined by the hooks that `variables` name; `wrong` is what a hook does besides."""

    def __init__(self, folder: Path):
        folder.mkdir(exist_ok=True)
        self._said = folder / "said.txt"
        self._hooks = {word: folder / f"{word}.yml" for word in ("leave", "join")}
        self.variables = {
            "atlasdb_before_stop_tasks": str(self._hooks["leave"]),
            "atlasdb_after_start_tasks": str(self._hooks["join"]),
        }
        self.leave()
        self.join()

    def leave(self, *wrong: dict) -> None:
        self._write("leave", [self._say("leave"), *wrong])

    def join(self, *wrong: dict) -> None:
        self._write("join", [*wrong, self._say("join")])

    def _say(self, word: str) -> dict:
        return {"ansible.builtin.shell": f"echo {word} {{{{ inventory_hostname }}}} >> {self._said}"}

    def _write(self, word: str, tasks: list[dict]) -> None:
        self._hooks[word].write_text(yaml.safe_dump(tasks))
        self._said.write_text("")

    def heard(self) -> dict[str, set[str]]:
        """The nodes that have left and that have joined since a hook was last written."""
        lines = [line.split() for line in self._said.read_text().splitlines()]
        return {word: {name for said, name in lines if said == word} for word in ("leave", "join")}


def _fails(node: Node, message: str = f"{REFUSAL}.") -> dict:
    return {"ansible.builtin.fail": {"msg": message}, "when": f"inventory_hostname == '{node.name}'"}


def _ends_its_host(node: Node) -> dict:
    """The plan runs no lookup, and so only warns of it."""
    return {"ansible.builtin.meta": "end_host", "when": [f"inventory_hostname == '{node.name}'", "q('list', 1) != []"]}


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """The plan refuses hooks of all. Two services whose hooks fail go first, and one that would follow them; then, side
    by side, one fails again."""
    folder = tmp_path_factory.mktemp("hooks")
    (folder / "library").mkdir()
    (folder / "library/pools.py").write_text(MODULE)
    library = {"ANSIBLE_LIBRARY": str(folder / "library")}
    with fleet(lab, folder / "fleet", 2, 2, 1, rate=3) as services:
        joining, lost, later = services.services
        told = SimpleNamespace(fleet=services, joining=joining, lost=lost, later=later)
        balancers = {service: Balancer(folder / service.name) for service in services.services}

        def change(everything: dict) -> None:
            everything["vars"]["timelock_waves"] = [2, 1]
            groups = everything["children"]["atlasdb_services"]["children"]
            for service, balancer in balancers.items():
                groups[service.name]["vars"] |= balancer.variables

        services.write(change)
        balancers[joining].join({"ansible.builtin.include_tasks": "{{ its }}.yml", "vars": {"its": "missing"}})
        balancers[lost].join({"ansible.builtin.debug": {}, "ansible.builtin.ping": {}})
        balancers[later].leave({"action": "no_such_module"}, LEAVE)
        balancers[later].join(
            {"ansible.builtin.debug": {"msg": "{{ ansible_facts['hostnme'] }}"}},
            {"ansible.builtin.debug": {}, "loop": "{{ left.stdout_lines }}"},
        )
        told.reports = folder / "library/pools.py/reports"
        told.refused = services.play("plan.yml", "-e", f"timelock_report_dir={told.reports}")

        balancers[joining].join(_fails(joining.nodes[0]))
        balancers[lost].join()
        balancers[lost].leave(_ends_its_host(lost.nodes[0]))
        (folder / later.name / "more.yml").write_text(yaml.safe_dump([{"ansible.builtin.debug": {"msg": "beside it"}}]))
        balancers[later].leave(LEAVE)
        balancers[later].join(*JOIN)
        processes = [node.process() for node in lost.nodes]
        told.first = services.play("migrate.yml", **library)
        told.modes = services.modes()
        told.joined = {service: balancer.heard()["join"] for service, balancer in balancers.items()}
        told.left = services.look_at(joining)

        balancers[joining].join()
        balancers[lost].leave({**_fails(lost.nodes[0], "The token hunter2"), "no_log": True})
        options = ("-e", "timelock_max_failed_services=1", "-e", "timelock_side_by_side=3")
        told.second = services.play("migrate.yml", *options, **library)
        told.joined_then = balancers[joining].heard()["join"]
        told.left_then = services.look_at(joining)
        told.lost_ran_on = processes == [node.process() for node in lost.nodes]
        yield told


def _modes(service: Service, mode: str | None) -> dict[str, str | None]:
    return {node.name: mode for node in service.nodes}


def test_hooks_that_cannot_be_loaded_or_cannot_work_are_refused_by_the_plan(story):
    """Ansible would drop the node for the rest of the run, with the others down, and might end with success."""

    def said(service: Service) -> str:
        start = f"{service.name}: inventory-vars-invalid: "
        return " ".join(reason for reason in story.refused.reasons if reason.startswith(start))

    assert "atlasdb_after_start_tasks" in said(story.joining) and "missing.yml" in said(story.joining)
    assert "conflicting action statements" in said(story.lost), story.refused.tail
    for words in ("atlasdb_after_start_tasks", "join.yml:1", "'hostnme'", "no_such_module"):
        assert words in said(story.later), story.refused.tail


def test_an_after_start_hook_that_needs_what_the_other_registers_is_refused_by_the_plan(story):
    """A resume that only repeats the after-start hook could never finish."""
    (reason,) = [reason for reason in story.refused.reasons if "'left' is undefined" in reason]
    assert reason.startswith(f"{story.later.name}: inventory-vars-invalid: ") and "atlasdb_before_stop_tasks" in reason


def test_the_plan_warns_of_a_folder_of_reports_that_cannot_be_written(story):
    assert any(str(story.reports) in line and "timelock_report_dir" in line for line in story.refused.said(TABLE))
    assert not [line for line in story.second.said(TABLE) if "timelock_report_dir" in line]


@pytest.mark.refuses("hook-failed")
def test_a_first_node_that_does_not_join_its_load_balancer_keeps_no_other_down_and_its_service_unfinished(story):
    service, (first, second) = story.joining, story.joining.nodes
    for fact in ("hook-failed", "atlasdb_after_start_tasks", first.name, REFUSAL):
        assert fact in story.first.verdict_on(service), story.first.tail
    assert story.first.outcomes[service.name] == "failed"
    assert _modes(service, "timelock").items() <= story.modes.items()
    assert story.joined[service] == {second.name}
    assert story.second.outcomes[service.name] == "migrated", story.second.tail
    assert story.left_then == story.left | {"holders": []}, "there was something left to do but the hook"
    assert story.joined_then == {first.name, second.name}


def test_what_a_task_hides_that_fails_before_the_stop_stands_nowhere(story):
    for fact in ("hook-failed", story.lost.nodes[0].name, "atlasdb_before_stop_tasks", "no_log"):
        assert fact in story.second.verdict_on(story.lost), story.second.verdict
    # Ansible's own words of a task that fails are not ours to hide.
    kept = [path.read_text() for path in story.fleet.reports.iterdir()]
    assert kept and not [text for text in (*story.second.verdict, *kept) if "hunter2" in text]


def test_no_node_is_held_once_the_first_would_end_its_play_on_the_way_out_of_its_load_balancer(story):
    """Ansible would drop the node, and with it who puts the others back."""
    for fact in ("hook-failed", story.lost.nodes[0].name, "atlasdb_before_stop_tasks", "end_host"):
        assert fact in story.first.verdict_on(story.lost), story.first.verdict
    assert _modes(story.lost, "leader").items() <= story.modes.items() and story.lost_ran_on
    assert story.joined[story.lost] == {node.name for node in story.lost.nodes}


def test_a_service_that_fails_stops_the_waves_after_it_unless_told_otherwise(story):
    assert not story.first.ok and not story.second.ok
    assert story.first.outcomes[story.later.name] == "not begun", story.first.tail
    assert story.second.outcomes[story.lost.name] == "failed", story.second.tail
    assert story.second.outcomes[story.later.name] == "migrated", story.second.tail
    assert list(story.fleet.modes().values()) == ["timelock", "timelock", "leader", "leader", "timelock"]
    story.fleet.await_more_timestamps(3)
    story.fleet.assert_clean()


def test_hooks_have_facts_and_what_they_register(story):
    assert f"{socket.gethostname().partition('.')[0]} joins web on Linux" in story.second.said(), story.second.tail


def test_what_task_files_bring_in_is_done_and_what_only_the_run_can_name_is_said(story):
    assert story.second.said().count("beside it") == 2
    assert any("atlasdb_after_start_tasks" in line and TOLD in line for line in story.second.said()), story.second.tail


def test_a_node_that_is_put_back_joins_its_load_balancer_or_is_named(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        (service,), (first, second) = services.services, services.nodes
        both = {first.name, second.name}
        balancer = Balancer(tmp_path)
        services.set(**balancer.variables)
        balancer.join(_fails(first))
        undone = services.play("migrate.yml", "-e", "timelock_window_limit=0.01")
        assert undone.codes == ["window-too-long"], undone.tail
        assert balancer.heard() == {"leave": both, "join": {second.name}}
        for fact in ("atlasdb_after_start_tasks", first.name, REFUSAL):
            assert fact in undone.verdict_on(service), undone.verdict
        services.assert_as_before()
