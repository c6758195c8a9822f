# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A plan that somebody reads and keeps is applied later: to services that are as they were, and to no others."""

from __future__ import annotations

import json
import os
import socket
from pathlib import Path
from types import SimpleNamespace

import pytest

from lab import by_hand, playbooks, ports
from lab.service import Service
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")

EDITED = "\n# changed after the plan\n"
GATHER = "Gather facts for hooks and templates"
TOLD_ELSEWHERE = {
    "ANSIBLE_STRATEGY": "free",
    "ANSIBLE_ANY_ERRORS_FATAL": "1",
    "ANSIBLE_TASK_TIMEOUT": "1",
    "ANSIBLE_ENABLE_TASK_DEBUGGER": "1",
    "ANSIBLE_SKIP_TAGS": "always",
    # Hours away from the nodes' clock, if either side took the other's zone for its own.
    "TZ": "America/New_York",
}
"""Settings of the controller that must change nothing."""


def _template(service: Service, renderings: Path) -> str:
    """The service's own template for its configuration: with TimeLock, and a comment. It counts its `renderings`."""
    text = service.nodes[0].config_path.read_text()
    text = text.replace("atlasdb:\n", 'atlasdb:\n  namespace: "{{ atlasdb_service_name }}"\n  timelock: {}\n', 1)
    servers = "  timelockRuntime:\n    serversList:\n      servers: {{ timelock_server_urls | to_json }}\n"
    ssl = "      sslConfiguration: {{ timelock_client_ssl | to_json }}\n"
    text = text.replace("atlasdb-runtime:\n", f"atlasdb-runtime:\n{servers}{ssl}", 1)
    count = f"lookup('pipe', 'echo >> {renderings}')"
    return f"# {{{{ ansible_facts.hostname }}}} at {{{{ template_run_date }}}}{{{{ {count} }}}}\n{text}"


def _all_become(everything: dict) -> None:
    """All hosts but the lab's nodes, by a program that is not there."""
    everything["vars"] |= {
        "ansible_become": True, "ansible_become_user": "nobody", "ansible_become_exe": "/nonexistent/sudo",
    }  # fmt: skip
    everything["children"]["atlasdb_services"]["vars"]["ansible_become"] = False


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    """Something is wrong with each of four services when their plan is applied, then with three, then with none."""
    folder = tmp_path_factory.mktemp("plans")
    with fleet(lab, folder / "fleet", 2, 1, 1, 1, rate=3) as services:
        plain, templated, blind, late = services.services
        told = SimpleNamespace(fleet=services, plain=plain, templated=templated, blind=blind, late=late)
        template, renderings = folder / "install.yml.j2", folder / "renderings"
        right = _template(templated, renderings)
        template.write_text(right)

        def inventory(*changes) -> None:
            def change(everything: dict) -> None:
                everything["vars"].update(timelock_waves=[len(services.services)], timelock_window_limit=600)
                everything["vars"]["timelock_server_urls"] = [f"{url}/" for url in lab.timelock.urls]
                group = everything["children"]["atlasdb_services"]["children"][templated.name]
                group["vars"]["atlasdb_config_template"] = str(template)
                # Each is a list, and its one value is as good.
                group["vars"]["timelock_ignore_sessions"] = {"user": "monitor", "application": ""}
                group["hosts"][templated.nodes[0].name]["atlasdb_service_ports"] = templated.nodes[0].port
                for each in changes:
                    each(everything)

            services.write(change)

        def blinded(everything: dict) -> None:
            group = everything["children"]["atlasdb_services"]["children"][blind.name]
            group["hosts"][blind.nodes[0].name]["atlasdb_service_ports"] = [ports.free_port()]

        def hurried(everything: dict) -> None:
            group = everything["children"]["atlasdb_services"]["children"][plain.name]
            group["vars"]["timelock_window_limit"] = 0.01

        services.rest()
        told.file = folder / "plan.json"
        here = os.path.relpath(told.file, playbooks.ROOT)
        applying = ("-e", f"timelock_plan_file={here}")
        inventory(_all_become)
        told.planned = services.play("plan.yml", *applying)
        told.status_file = folder / "status.json"
        told.status = services.play("status.yml", "-e", f"timelock_status_file={told.status_file}")

        inventory(blinded, hurried)
        before = plain.nodes[0].config_path.read_text()
        plain.nodes[0].config_path.write_text(before + EDITED)
        template.write_text(right.replace("timelock_server_urls", "timelock_server_urls[:1]"))
        store = by_hand.store(lab, late.name)
        told.bound = store.bound()
        store.write_bound(told.bound - 1)
        told.refused = services.refused(*applying)
        told.internal = services.refused("--limit", plain.name, "-e", "timelock_namespace=another")
        plain.nodes[0].config_path.write_text(before)
        template.write_text(right)
        store.write_bound(told.bound)

        services.load(3)
        renderings.write_text("")
        urls = ",".join(url.partition("://")[2] for url in lab.timelock.urls)
        options = (*applying, "-e", "timelock_skip_refused=true", "-e", f"timelock_server_urls={urls}")
        run = services.begin("migrate.yml", *options, breakpoints=("begin-prepare",), **TOLD_ELSEWHERE)
        try:
            run.wait_at("begin-prepare")
            text = late.nodes[0].config_path.read_text()
            late.nodes[0].config_path.write_text(text + EDITED)
            told.process, told.before = late.nodes[0].process(), {one: services.look_at(one) for one in (plain, late)}
            run.go_on("begin-prepare")
            told.applied = run.wait()
        finally:
            run.kill()
        told.process_after, told.after = late.nodes[0].process(), {one: services.look_at(one) for one in (plain, late)}
        told.modes, told.renderings = services.modes(), len(renderings.read_text())
        told.moved = templated.nodes[0].process()
        late.nodes[0].config_path.write_text(text)

        inventory()
        (folder / "file").write_text("no folder")
        unwritable = ("-e", f"timelock_report_dir={folder / 'file' / 'reports'}")
        told.again = services.play("migrate.yml", "playbooks/reverse.yml", *applying, *unwritable, **TOLD_ELSEWHERE)
        yield told


def _reason(story, service: Service) -> str:
    (reason,) = [reason for reason in story.refused.reasons if reason.startswith(f"{service.name}: ")]
    return reason.removeprefix(f"{service.name}: ")


def test_a_plan_is_kept_in_a_file_without_a_secret(story):
    assert story.planned.ok, story.planned.tail
    assert story.file.stat().st_mode & 0o777 == 0o600
    text = story.file.read_text()
    assert {plan["todo"] for plan in json.loads(text)["services"].values()} == {"migrate"}
    assert not [service for service in story.fleet.services if service.settings.password in text]


def test_the_controller_becomes_no_other_user_where_the_inventory_says_so_of_all_hosts(story):
    assert story.planned.ok and story.status.ok, story.status.tail
    for file in (story.file, story.status_file):
        assert list(json.loads(file.read_text())["services"]) == [service.name for service in story.fleet.services]


@pytest.mark.refuses("plan-stale", "config-template", "probe-blind")
def test_a_kept_plan_that_does_not_hold_any_more_is_refused(story):
    changed = _reason(story, story.plain)
    assert changed.startswith("plan-stale: ")
    assert all(str(bound) in _reason(story, story.late) for bound in (story.bound, story.bound - 1))
    node = story.templated.nodes[0].name
    templated = _reason(story, story.templated)
    assert templated.startswith(f"config-template: {node}: ") and "config-other-timelock: " in templated
    assert _reason(story, story.blind).startswith("probe-blind: ")


@pytest.mark.refuses("inventory-vars-internal")
def test_what_a_run_finds_out_is_not_to_be_set(story):
    (reason,) = story.internal.reasons
    assert reason.startswith("inventory-vars-internal: ") and "timelock_namespace" in reason, reason


@pytest.mark.refuses("plan-stale")
def test_a_service_that_changed_since_the_run_showed_its_plan_is_not_begun(story):
    assert "plan-stale: " in story.applied.verdict_on(story.late), story.applied.tail
    assert (story.process_after, story.after[story.late]) == (story.process, story.before[story.late])


@pytest.mark.refuses("window-too-long")
def test_a_service_is_put_back_when_its_time_is_used_up(story):
    assert "window-too-long: " in story.applied.verdict_on(story.plain), story.applied.tail
    assert story.after[story.plain] == story.before[story.plain]


def test_a_service_that_is_refused_can_be_left_out_and_one_with_a_template_of_its_own_is_moved(story):
    assert story.applied.outcomes[story.blind.name] == "left out" and "probe-blind" in story.applied.verdict_on(
        story.blind
    )
    assert any(line.startswith(f"{story.blind.name}: probe-blind: ") for line in story.applied.said("Show the plan"))
    assert list(story.modes.values()) == ["leader", "leader", "timelock", "embedded", "embedded"]


def test_a_template_with_the_time_in_a_comment_is_rendered_once_with_facts_of_its_node_alone(story):
    (node,) = story.templated.nodes
    assert story.renderings == 1
    assert node.config_path.read_text().startswith(f"# {socket.gethostname().partition('.')[0]} at 2")
    gathered = [one["host"] for one in story.applied.events if one["event"] == "result" and one["task"] == GATHER]
    assert gathered == [node.name]


def test_the_same_plan_moves_the_others_later(story):
    assert set(story.fleet.modes().values()) == {"timelock"}, story.again.tail
    assert story.templated.nodes[0].process() == story.moved


def test_a_report_is_no_condition_of_a_run(story):
    assert str(story.file.with_name("file")) in " ".join(story.again.verdict), story.again.tail


@pytest.mark.refuses("plan-stale")
def test_of_two_playbooks_in_one_call_the_second_does_nothing(story):
    """What Ansible remembers of the first would stand for what the second finds."""
    assert not story.again.ok, story.again.tail
    assert "plan-stale: " in story.again.output
    story.fleet.assert_migrated()
