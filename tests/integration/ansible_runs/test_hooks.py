# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The task files with which a service leaves its load balancer before it stops, and joins it after its start."""

from __future__ import annotations

import re
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from lab.service import Node, Service
from support.fleets.fleet import Run, fleet, lab

__all__ = ["lab"]

REFUSAL = "The balancer takes nobody"
NO_ANSWER = "balancer cannot be reached: "
NOT_ALLOWED = "meta: end_host is not allowed in a hook"
TOLD = "{{ told }}.yml"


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


def _fails(node: Node, _folder: Path) -> dict:
    return {"ansible.builtin.fail": {"msg": f"{REFUSAL}."}, "when": f"inventory_hostname == '{node.name}'"}


def _ends_its_host(node: Node) -> dict:
    """The plan runs no lookup, and so only warns of it."""
    return {"ansible.builtin.meta": "end_host", "when": [f"inventory_hostname == '{node.name}'", "q('list', 1) != []"]}


def _gets_no_answer(node: Node, folder: Path) -> dict:
    ssh = folder / "ssh"
    ssh.write_text("#!/bin/sh\necho no route to host >&2\nexit 255\n")
    ssh.chmod(0o755)
    return {
        "ansible.builtin.ping": {},
        "delegate_to": "balancer",
        "vars": {"ansible_connection": "ssh", "ansible_ssh_executable": str(ssh), "ansible_ssh_retries": 0},
        "when": f"inventory_hostname == '{node.name}'",
    }


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """Three services whose hooks fail go first, and one that would follow them; then one fails again; then none."""
    folder = tmp_path_factory.mktemp("hooks")
    with fleet(lab, folder / "fleet", 2, 1, 2, 1, rate=3) as services:
        joining, hidden, lost, later = services.services
        told = SimpleNamespace(fleet=services, joining=joining, hidden=hidden, lost=lost, later=later)
        balancers = {service: Balancer(folder / service.name) for service in services.services}

        def change(everything: dict) -> None:
            everything["vars"]["timelock_waves"] = [3, 1]
            groups = everything["children"]["atlasdb_services"]["children"]
            for service, balancer in balancers.items():
                groups[service.name]["vars"] |= balancer.variables

        services.write(change)
        services.rest()
        balancers[joining].join({"ansible.builtin.include_tasks": "{{ its }}.yml", "vars": {"its": "missing"}})
        balancers[hidden].join({"ansible.builtin.debug": {}, "ansible.builtin.ping": {}})
        told.refused = services.refused()
        services.load(3)

        balancers[joining].join(_fails(joining.nodes[1], folder))
        balancers[hidden].join()
        balancers[hidden].leave({"ansible.builtin.fail": {"msg": "The token hunter2"}, "no_log": True})
        balancers[lost].leave(_ends_its_host(lost.nodes[0]))
        (folder / later.name / "more.yml").write_text(yaml.safe_dump([{"ansible.builtin.debug": {"msg": "beside it"}}]))
        told_more = {"ansible.builtin.set_fact": {"told": "more"}}
        included = {"ansible.builtin.include_tasks": TOLD}
        balancers[later].join({"ansible.builtin.import_tasks": "more.yml"}, told_more, included)
        told.first = services.play("migrate.yml")
        told.modes = services.modes()
        told.joined = balancers[joining].heard()["join"]
        told.left = services.look_at(joining)
        told.kept = [path.read_text() for path in services.reports.iterdir()]

        balancers[joining].join()
        balancers[lost].leave()
        told.second = services.play("migrate.yml", "-e", "timelock_max_failed_services=1")
        told.modes_then = services.modes()
        told.joined_then = balancers[joining].heard()["join"]
        told.left_then = services.look_at(joining)

        balancers[hidden].leave()
        told.third = services.play("migrate.yml")
        yield told


def _ended(run: Run, service: Service) -> str:
    (line,) = [line for line in run.verdict if re.match(f"{service.name}: (failed|migrated|not begun)", line)]
    return line.partition(": ")[2].partition(",")[0]


def _modes(service: Service, mode: str | None) -> dict[str, str | None]:
    return {node.name: mode for node in service.nodes}


@pytest.mark.refuses("inventory-vars-invalid")
def test_task_files_that_ansible_cannot_load_are_refused_before_a_service_stops(story):
    """Ansible would drop the node for the rest of the run, with the others down, and might end with success."""
    missing, _the_same_of_another_node, wrong = story.refused.reasons
    assert ": atlasdb_after_start_tasks names " in missing and "missing.yml" in missing, missing
    assert "which cannot be loaded: conflicting action statements" in wrong, wrong


@pytest.mark.refuses("hook-failed")
def test_a_service_is_not_migrated_before_its_second_node_has_joined_its_load_balancer(story):
    service, (first, second) = story.joining, story.joining.nodes
    said = f"hook-failed: atlasdb_after_start_tasks failed on {second.name}: {REFUSAL}. Fix the task"
    assert any(line.startswith(f"{service.name}: in step 'restart_others': {said}") for line in story.first.verdict)
    assert any(line.startswith(f"{service.name}: failed, and is up,") for line in story.first.verdict)
    assert _modes(service, "timelock").items() <= story.modes.items()
    assert story.joined == {first.name}
    assert _ended(story.second, service) == "migrated", story.second.tail
    assert story.left_then == story.left | {"holders": []}, "there was something left to do but the hook"
    assert story.joined_then == {first.name, second.name}


def test_what_a_task_hides_that_fails_before_the_stop_stands_nowhere(story):
    said = f"{story.hidden.name}: in step 'stop': hook-failed: {story.hidden.nodes[0].name}: atlasdb_before_stop_tasks"
    said += " failed: what it says is hidden (no_log)."
    assert any(line.startswith(said) for line in story.first.verdict), story.first.verdict
    # Ansible's own words of a task that fails are not ours to hide.
    assert story.kept and not [text for text in (*story.first.verdict, *story.kept) if "hunter2" in text]
    assert _modes(story.hidden, "embedded").items() <= story.modes.items()


def test_no_node_is_held_once_the_first_would_end_its_play_on_the_way_out_of_its_load_balancer(story):
    """Ansible would drop the node, and with it who puts the others back."""
    said = f"{story.lost.name}: in step 'stop': hook-failed: {story.lost.nodes[0].name}: atlasdb_before_stop_tasks"
    assert any(line.startswith(f"{said} failed: {NOT_ALLOWED}") for line in story.first.verdict), story.first.verdict
    assert f"{story.lost.name}: put back: the service runs as before." in story.first.verdict
    assert _modes(story.lost, "leader").items() <= story.modes.items()
    assert _ended(story.second, story.lost) == "migrated", story.second.tail


def test_a_service_that_fails_stops_the_waves_after_it_unless_told_otherwise(story):
    assert not story.first.ok and not story.second.ok
    assert _ended(story.first, story.later) == "not begun", story.first.tail
    assert _ended(story.second, story.hidden) == "failed", story.second.tail
    assert _ended(story.second, story.later) == "migrated", story.second.tail
    assert _modes(story.hidden, "embedded").items() <= story.modes_then.items()


def test_what_task_files_bring_in_is_done_and_what_only_the_run_can_name_is_said(story):
    assert story.second.said().count("beside it") == 2
    unseen = f"atlasdb_after_start_tasks includes {TOLD}, which only the run can name"
    assert any(unseen in line for line in story.second.said()), story.second.tail


def test_once_no_hook_fails_all_are_migrated_and_nothing_is_done_again(story):
    assert story.third.ok, story.third.tail
    assert set(story.third.changed) == {node.name for node in story.hidden.nodes}
    story.fleet.assert_migrated()


def test_a_balancer_that_does_not_answer_for_the_first_node_keeps_no_node_down(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        first, second = services.nodes
        balancer = Balancer(tmp_path)
        services.set(**balancer.variables)
        processes = [node.process() for node in services.nodes]
        balancer.leave(_gets_no_answer(first, tmp_path))
        run = services.play("migrate.yml")
        said = f"hook-failed: {first.name}: atlasdb_before_stop_tasks failed: "
        assert not run.ok and any(said in line and NO_ANSWER in line for line in run.verdict), run.tail
        assert [node.process() for node in services.nodes] == processes
        assert balancer.heard()["join"] == {first.name, second.name}

        balancer.leave({**_gets_no_answer(second, tmp_path), "ignore_unreachable": True})
        balancer.join(_gets_no_answer(first, tmp_path))
        run = services.play("migrate.yml")
        said = f"hook-failed: atlasdb_after_start_tasks failed on {first.name}: "
        assert not run.ok and any(said in line and NO_ANSWER in line for line in run.verdict), run.tail
        assert services.modes() == _modes(services.services[0], "timelock")
        assert balancer.heard()["join"] == {second.name}


@pytest.mark.long("faults")
def test_a_service_is_not_migrated_before_a_node_whose_hook_ends_the_play_has_joined_its_load_balancer(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        (service,), (first, second) = services.services, services.nodes
        balancer = Balancer(tmp_path)
        services.set(**balancer.variables)
        balancer.join(_ends_its_host(second))
        run = services.play("migrate.yml")
        assert not run.ok and run.codes == ["hook-failed"], run.tail
        said = f"hook-failed: atlasdb_after_start_tasks failed on {second.name}: {NOT_ALLOWED}. Fix the task"
        assert any(line.startswith(f"{service.name}: in step 'restart_others': {said}") for line in run.verdict)
        assert balancer.heard()["join"] == {first.name}
        balancer.join()
        services.migrate()
        services.assert_migrated()


@pytest.mark.long("faults")
def test_a_first_node_whose_hook_ends_its_play_keeps_no_other_down_and_no_later_service_is_begun(lab, tmp_path):
    with fleet(lab, tmp_path, 2, 1) as services:
        (service, later), first = services.services, services.nodes[0]
        balancer = Balancer(tmp_path)
        services.set(**balancer.variables)
        balancer.join(_ends_its_host(first))
        run = services.play("migrate.yml")
        assert not run.ok
        assert any(f"failed on {first.name}: {NOT_ALLOWED}" in line for line in run.verdict), run.tail
        assert balancer.heard()["join"] == {service.nodes[1].name}
        assert f"{later.name}: not begun" in [line.partition(",")[0] for line in run.verdict], run.verdict
        balancer.join()
        services.migrate()
        services.assert_migrated()


@pytest.mark.long("faults")
def test_a_node_that_is_put_back_joins_its_load_balancer_whether_it_was_stopped_or_not(lab, tmp_path):
    with fleet(lab, tmp_path, 2) as services:
        (service,), (first, second) = services.services, services.nodes
        both = {first.name, second.name}
        balancer = Balancer(tmp_path)
        services.set(**balancer.variables)
        late = services.play("migrate.yml", "-e", "timelock_window_limit=0.01")
        assert late.codes == ["window-too-long"], late.tail
        assert balancer.heard() == {"leave": both, "join": both}
        assert f"{service.name}: put back: the service runs as before." in late.verdict

        balancer.leave(_fails(second, tmp_path))
        not_stopped = services.play("migrate.yml")
        assert not not_stopped.ok
        assert balancer.heard() == {"leave": both, "join": both}

        balancer.leave()
        balancer.join(_fails(first, tmp_path))
        undone = services.play("migrate.yml", "-e", "timelock_window_limit=0.01")
        assert undone.codes == ["window-too-long"], undone.tail
        assert balancer.heard() == {"leave": both, "join": {second.name}}
        said = f"but atlasdb_after_start_tasks failed on {first.name}: {REFUSAL}: do by hand what they do."
        assert f"{service.name}: put back: the service runs as before, {said}" in undone.verdict, undone.verdict
        services.assert_as_before()
