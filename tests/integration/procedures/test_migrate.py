# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks as a user runs them, on two services under load, one on PostgreSQL and one on Cassandra: look,
rehearse, migrate one, then the other, go back side by side, fail to start, and let the clients migrate themselves.

It is one story, told once; the tests are what must be true of it. The repair has services of its own.
"""

from __future__ import annotations

import base64
import contextlib
import html
import json
import os
import re
import secrets
import shutil
import threading
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import ANY

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.table import get_task_file_and_step_titles
from ansible_collections.atlasdb.timelock.plugins.module_utils.run import journal

from lab import by_hand
from lab.layout import POSTGRES
from lab.node.store import INITIAL_BOUND
from lab.service import Node, Service
from procedures.test_automated import CLIENT_LOG
from support.faults import failed_starts
from support.fleets.fleet import ACTIVE, CASSANDRA, STEPS, STORES, Fleet, fleet, lab
from support.machine import cassandra_here
from support.tls.tls_parts import Authority, key_store

__all__ = ["lab"]


CANARIES = {name: f"canary-{name}-{secrets.token_hex(8)}" for name in ("removed", "kept", "written")}
"""Secrets besides the stores' passwords: in what the migration removes from a configuration, beside it, and writes."""


MARGIN = 10_000_000
"""How far above TimeLock's timestamps a service goes on that has gone back."""

REFUSED = {POSTGRES: "last_allocated column still exists", CASSANDRA: "both backup and active timestamp bounds"}
"""What a client says whose own migration does not go on with a closed store."""

UNVERIFIED = {"timelock_validate_certs": False, "atlasdb_kvs_overrides": {"validate_certs": False}}
"""Settings by which nobody has to show who it is."""


def _put_canaries(services: Fleet) -> None:
    for node in services.nodes:
        text = node.config_path.read_text()
        old = f"      keyStorePath: {node.config_path}\n      keyStorePassword: {CANARIES['removed']}\n"
        text = text.replace("    sslConfiguration:\n", f"    sslConfiguration:\n{old}")
        mail = f"  mail: {{user: a, password: '{CANARIES['kept']}'}}\n"
        text = text.replace("  initializeAsync:", f"{mail}  initializeAsync:")
        node.config_path.write_text(text)

    folder = services.inventory.parent
    own = key_store(folder / "own.p12", Authority(folder, "authority").issue("node"), "node", CANARIES["written"])

    def with_key_store(everything: dict) -> None:
        everything["vars"] |= {**UNVERIFIED, "timelock_quiet_seconds": 1}
        group = everything["children"]["atlasdb_services"]
        ssl = group["vars"]["timelock_client_ssl"]
        ssl |= {"keyStorePath": own, "keyStorePassword": CANARIES["written"]}
        # By a second name, so that it is the second node's to look at as well: nodes share the store's hosts.
        for hosts in (everything["children"].get("cassandra_nodes") or {"hosts": {}}).values():
            hosts |= {f"{name}-again": dict(variables) for name, variables in hosts.items()}

    services.write(with_key_store)


class _CommandLines:
    """Every command line that any process of this machine had. A process is looked at all the time while it is young,
    since it may become another program, and now and then afterwards.
    """

    LOOKS_WHILE_YOUNG = 50

    def __init__(self):
        self.seen = set()
        self._looks = {}
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._watch)

    def _watch(self) -> None:
        while not self._ended.wait(0.02):
            before, self._looks = self._looks, {}
            for pid in filter(str.isdigit, os.listdir("/proc")):
                looks = self._looks[pid] = before.get(pid, 0) + 1
                if looks <= self.LOOKS_WHILE_YOUNG or looks % self.LOOKS_WHILE_YOUNG == 0:
                    with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", "rb") as file:
                        self.seen.add(file.read())

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_exception):
        self._ended.set()
        self._thread.join()


@pytest.fixture(scope="module")
def story(lab, tmp_path_factory):
    with fleet(lab, tmp_path_factory.mktemp("fleet"), 2, 2, managers=("sls", "command"), stores=STORES) as services:
        _put_canaries(services)
        # Status samples the history once a minute, and a service here may move in its first minute.
        for service in services.services:
            by_hand.store(lab, service.name).punch(INITIAL_BOUND, seconds_ago=600)
        told = SimpleNamespace(fleet=services, looks=[], runs={}, log=services.inventory.with_name("ansible.log"))
        one, _other = services.services
        together = ("-e", json.dumps({"timelock_waves": [2]}))

        def play(name: str, *arguments: str, **settings: str) -> None:
            told.runs[name] = services.play(*arguments, **settings)
            assert told.runs[name].ok, told.runs[name].tail

        told.files = {node: node.config_path.read_bytes() for node in services.nodes}
        services.rest()
        told.looks.append(services.look())
        play("check", "migrate.yml", "--check", "--diff")
        play("check rehearsal", "rehearse.yml", "--check")
        told.looks.append(services.look())
        services.load()
        told.rehearsal = _rehearse(services)
        # With the lab's Python at another path no module is forked, so each call has a command line and is logged.
        python = told.log.with_name("python")
        python.symlink_to(lab.layout.host_python)
        usual = f"ansible_python_interpreter={python}"
        with _CommandLines() as command_lines:
            play("one", "migrate.yml", "--limit", one.name, "-e", usual, "-vvv", ANSIBLE_LOG_PATH=str(told.log))
        told.command_lines = command_lines.seen
        told.modes = services.modes()
        play("all", "migrate.yml", ANSIBLE_STDOUT_CALLBACK="atlasdb.timelock.progress")
        play("again", "migrate.yml")
        play("status", "status.yml", "-e", "timelock_history_hours=1")
        services.assert_migrated()
        told.stores = {service: services.store(service) for service in services.services}
        told.documents = {service: _document(services, service) for service in services.services}

        told.reports = shutil.copytree(services.reports, services.inventory.with_name("reports-until-here"))

        for_timelock = {service.nodes[1]: _read_files(service.nodes[1]) for service in services.services}
        play("back", "reverse.yml", *together, "-e", "timelock_side_by_side=2")
        told.report_back = services.report()
        told.stores_back = {service: services.store(service) for service in services.services}
        told.files_back = {node: node.config_path.read_bytes() for node in services.nodes}
        told.modes_back = services.modes()
        play("back again", "reverse.yml", "-e", "timelock_reverse_opens_store=true")
        told.deployed_again = {node: _start_with(node, files, told.log.parent) for node, files in for_timelock.items()}
        services.await_more_timestamps()
        told.logs = {node: node.log() for node in services.nodes}
        told.failure = _fail_to_start(services, *together)
        for node in services.nodes:
            with open(node.log_path, "a") as log:
                log.write("AtlasDB doesn't yet support automated migration, said an older client at an earlier start\n")
        automated = json.dumps({"timelock_migration": "automated", "timelock_client_log": CLIENT_LOG})
        play("forward", "migrate.yml", "-e", automated, *together)
        told.report_forward = services.report()[0]
        yield told


def _rehearse(services: Fleet) -> SimpleNamespace:
    """Its report is kept apart from those of the other runs."""
    told = SimpleNamespace(before=[services.look_at(one) for one in services.services])
    processes = {node.process() for node in services.nodes}
    told.run = services.play("rehearse.yml", "-e", json.dumps({"timelock_waves": [2]}))
    told.after = [services.look_at(one) for one in services.services]
    told.not_restarted = processes & {node.process() for node in services.nodes}
    told.calls = [call["target"] for call in services.lab.timelock.requests()]
    told.report = services.report()[0]
    services.reports.rename(services.reports.with_name("reports-of-the-rehearsal"))
    return told


def _fail_to_start(services: Fleet, *options: str) -> SimpleNamespace:
    """A migration in which no node starts on TimeLock, with hooks that write down for which node they have run."""
    hook, done = (services.inventory.with_name(name) for name in ("hook.yml", "done"))
    hook.write_text(f"- ansible.builtin.shell: echo {{{{ inventory_hostname }}}} >> {done}\n")
    told = SimpleNamespace(before=[services.look_at(one) for one in services.services])
    for node in services.nodes:
        failed_starts.fail(node)
    hooks = f"atlasdb_before_stop_tasks={hook} atlasdb_after_start_tasks={hook}"
    told.run = services.play("migrate.yml", *options, "-e", hooks)
    for node in services.nodes:
        failed_starts.mend(node)
    told.after = [services.look_at(one) for one in services.services]
    told.report, told.hooked = services.report()[0], done.read_text().split()
    services.assert_as_before()
    return told


def _read_files(node: Node) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in (node.config_path, node.runtime_path) if path}


def _start_with(node: Node, files: dict[Path, bytes], folder: Path) -> tuple[int, str]:
    """Deploy ``files`` for one further start of the node. Returns its exit status and its log."""
    before, log = _read_files(node), folder / f"{node.name}.log"
    for path, content in files.items():
        path.write_bytes(content)
    status = node.start_with(node.config_path, log).wait(300)
    for path, content in before.items():
        path.write_bytes(content)
    return status, log.read_text()


def _document(services: Fleet, service: Service) -> dict | None:
    """What is on record of a service on PostgreSQL."""
    if service.settings.store != POSTGRES:
        return None
    with services.lab.postgres.connect(service.name) as session:
        ((document,),) = session.execute("SELECT document FROM atlasdb_timelock.record").fetchall()
    return document


def test_check_mode_says_what_would_be_done_and_changes_not_one_byte(story, snapshot):
    said = [line for name in ("check", "check rehearsal") for line in story.runs[name].verdict]
    assert [_without_names(story, line) for line in said] == snapshot
    assert story.looks[1] == story.looks[0]


def test_a_plan_shows_how_the_configuration_files_would_change(story):
    """In plain lines, once for all nodes whose files change alike."""
    lines = story.runs["check"].said("Show the plan")
    lines = lines[[line[:3] for line in lines].index("---") - 1 :]
    heads = [line.removesuffix(":") for line in lines if line[:1] not in "+-@ "]
    assert sorted(node for head in heads for node in head.split(", ")) == [node.name for node in story.fleet.nodes]
    assert [line for line in lines if line.startswith("+") and line.rstrip().endswith("timelockRuntime:")], lines
    assert not [line for line in lines if "\n" in line]


def test_a_rehearsal_puts_services_back_fast_forwards_nothing_and_gives_the_plan_its_estimate(story):
    told, planned = story.rehearsal, "\n".join(story.runs["all"].said() + story.runs["one"].said())
    assert told.run.ok and not told.not_restarted, told.run.tail
    for after, before in zip(told.after, told.before, strict=True):
        assert after | {"database": None} == before | {"database": None}
        if isinstance(after["database"], str):  # On Cassandra the mark is a cell, which the look leaves out.
            changed = set(after["database"].splitlines()) ^ set(before["database"].splitlines())
            assert changed and all(re.search("_timestamp|last_allocated", line) for line in changed), changed
    assert list(told.run.outcomes.values()) == ["rehearsed"] * 2
    for name, service in told.report["services"].items():
        asked = {target.rpartition("/")[2] for target in told.calls if name in target}
        assert asked == {"ping", "fresh-timestamp"}
        assert service["end"]["ts"] and service["end"]["outage_seconds"]
        assert re.search(rf"(?m)^{name}: .*\dT\d.*Z.* [\d.]+ s\b", planned), "the time and estimate of the rehearsal"


def test_a_limit_to_one_service_migrates_that_one_alone(story):
    one, other = story.fleet.services
    assert story.modes == {node.name: "timelock" for node in one.nodes} | {node.name: "leader" for node in other.nodes}


def test_a_node_is_called_twice_while_its_service_is_down(story):
    """However slow a machine is: what the window costs is these calls. It ends before the last step begins."""
    lines = story.runs["one"].output.splitlines()
    titles = [get_task_file_and_step_titles("migrate")["titles"][step] for step in ("stop", "report")]
    began, ended = (next(n for n, line in enumerate(lines) if f": {title}" in line) for title in titles)
    for node in story.fleet.services[0].nodes:
        calls = [line for line in lines[began:ended] if line.startswith(f"<{node.name}> EXEC ")]
        assert len(calls) == 2, calls


def test_timelock_was_above_ts_before_any_node_started(story):
    """A client would fast-forward it too, at its start; that must not be what makes it so."""
    reports = [json.loads(path.read_text())["services"] for path in story.reports.glob("*.json")]
    for service in story.fleet.services:
        ends = [report[service.name]["end"] for report in reports if service.name in report]
        (end,) = [end for end in ends if end["fresh_before_start"]]
        assert int(end["fresh_before_start"]) > int(end["ts"]) == story.stores[service][1]


def test_a_second_run_changes_nothing_on_any_host_and_writes_no_journal_of_effects(story):
    assert story.runs["all"].changed and story.runs["again"].changed == {}
    assert [len(list(story.reports.glob(files))) for files in ("*.jsonl", "*.json")] == [2, 3]


def test_status_tells_that_timestamps_only_rose_across_the_handover_where_that_was_asked_for(story):
    for service in story.fleet.services:
        note = rf"{service.name}: note: \D+ (\d+) \D+\S+Z \D+ (\d+) "
        ((first, last),) = re.findall(note, story.runs["status"].output)
        _state, ts = story.stores[service]
        assert int(first) < ts < int(last)


def test_a_journal_tells_every_effect_as_it_came_and_in_its_order(story):
    lines = [json.loads(line) for path in story.reports.glob("*.jsonl") for line in path.read_text().splitlines()]
    for service in story.fleet.services:
        told = [line for line in lines if line["service"] == service.name and "effect" in line]
        came = [(line["effect"], line["came"]) for line in told if line["node"] == service.nodes[0].name]
        expected = ["record", "record", "configure", "stop", "record", "fast-forward", "invalidate", "record", "start"]
        expected += ["record", "record"]
        assert came == [each for effect in expected for each in ((effect, "begun"), (effect, "changed"))]
        assert [line["time"] for line in told] == sorted(line["time"] for line in told)
        (invalidated,) = [line for line in told if (line["effect"], line["came"]) == ("invalidate", "changed")]
        assert invalidated["before"]["bound"] == invalidated["after"]["backup"] == story.stores[service][1]
        others = {line["node"] for line in told} - {service.nodes[0].name}
        assert others == {node.name for node in service.nodes[1:]}


def test_report_and_record_have_in_short_what_the_journal_says_of_their_run(story):
    reports = [json.loads(path.read_text()) for path in story.reports.glob("*.json")]
    for service in story.fleet.services:
        (report,) = [one for one in reports if (one["services"].get(service.name) or {"end": {}})["end"].get("effects")]
        lines = journal.read(str(story.reports / f"{report['run_id']}.jsonl"))
        assert report["services"][service.name]["end"]["effects"] == journal.short(lines, service.name)
        if document := story.documents[service]:
            # The end of the last effect, which wrote this, cannot be in it.
            assert document["journal"] == journal.short(lines, service.name)[:-1]


def test_a_report_shows_every_step_number_and_proof_and_is_a_page_too(story):
    for service in story.fleet.services:
        paths = [path for path in story.reports.glob("*.json") if _effects(path, service.name)]
        (path,) = paths
        end = json.loads(path.read_text())["services"][service.name]["end"]
        assert [step["step"] for step in end["steps"]] == STEPS
        fresh = [int(one["number"]) for one in end["numbers"] if one["what"] == "fresh"]
        above = [number for number in fresh if number > int(end["ts"])]
        assert above == sorted(above) == fresh[-len(above) :] and len(above) > 2
        names = {node.name for node in service.nodes}
        for kind in ("hold", "process", "serving"):
            assert {proof["node"] for proof in end["proofs"] if proof["kind"] == kind} == names
        page = path.with_suffix(".html").read_text()
        assert f"{int(end['ts']):,}" in page and f"{above[0]:,}" in page and page.count("<svg") == 4
        assert end["unchecked"]


def test_an_automation_controller_is_told_how_each_service_ended(story):
    (told,) = [event["told"] for event in story.runs["all"].events if event["event"] == "stats"]
    ends = told["timelock_run"]["services"]
    one, other = story.fleet.services
    assert {name: end["outcome"] for name, end in ends.items()} == {one.name: "migrated", other.name: "migrated"}
    assert ends[other.name]["ts"] == str(story.stores[other][1]) and ends[other.name]["outage_seconds"] > 0


def test_what_is_not_verified_is_said_in_the_plan_and_in_the_report(story, snapshot):
    (warning,) = [line for line in story.runs["all"].said("Show the plan") if "timelock_validate_certs" in line]
    assert _without_names(story, warning) == snapshot
    for service in story.fleet.services:
        (path,) = [path for path in story.reports.glob("*.json") if _effects(path, service.name)]
        told = json.loads(path.read_text())["services"][service.name]
        (sentence,) = [one for one in told["end"]["unchecked"] if re.search(r"\bvalidate_certs", one)]
        assert told["trust"] == "off"
        assert sentence in html.unescape(path.with_suffix(".html").read_text())


def _without_names(story, text: str) -> str:
    for number, service in enumerate(story.fleet.services, 1):
        text = text.replace(service.name, f"SERVICE{number}")
    return text


def _effects(path, service: str) -> list:
    return ((json.loads(path.read_text())["services"].get(service) or {}).get("end") or {}).get("effects") or []


def test_progress_is_a_line_for_each_step_of_the_service_that_moves(story):
    _moved, moves = story.fleet.services
    # A step that takes long has further lines, which begin otherwise.
    lines = [line.split() for line in story.runs["all"].output.splitlines()]
    steps = [(words[2], words[3]) for words in lines if len(words) > 3 and words[3].endswith("/9")]
    assert list(dict.fromkeys(steps)) == [(moves.name, f"{number}/9") for number in range(1, 10)]
    assert not [line for line in story.runs["all"].output.splitlines() if line.startswith(("TASK", "ok:", "skipping:"))]


def test_ansible_core_warns_of_nothing_that_it_will_take_away(story):
    for name, run in story.runs.items():
        assert "[DEPRECATION WARNING]" not in run.output, name


def test_no_secret_is_in_any_output_log_diff_journal_report_record_or_command_line(story):
    for node in story.fleet.nodes:
        text = b"".join(_read_files(node).values()).decode()
        assert CANARIES["kept"] in text and CANARIES["written"] in text and CANARIES["removed"] not in text
    known = [service.settings.password for service in story.fleet.services] + list(CANARIES.values())
    words = [word for secret in known for word in _spellings(secret)]
    said = [run.output for run in (*story.runs.values(), story.rehearsal.run, story.failure.run)]
    said += [path.read_text() for path in story.fleet.reports.iterdir()]
    assert len(said) > len(story.runs) + 1
    assert " EXEC " in story.log.read_text()
    lab = story.fleet.lab
    folders = (lab.layout.services, lab.layout.timelock, *(cluster.folder for cluster in lab.cassandra.values()))
    logs = [path for folder in folders for path in folder.rglob("*") if path.suffix in (".log", ".jsonl")]
    assert {"node.log", "requests.jsonl", *(node.log_path.name for node in story.fleet.nodes)} <= {
        path.name for path in logs
    }
    said += [path.read_text(errors="replace") for path in (story.log, lab.postgres.log_path, *logs)]
    stores = story.fleet.look()
    assert "atlasdb_timelock" in stores["databases"]
    for text in [*said, stores["databases"], *(row for rows in stores["clusters"] for row in rows)]:
        assert not [word for word in words if word in text]
    assert not [word for word in words for line in story.command_lines if word.encode() in line]


def test_services_go_back_with_their_counters_and_their_old_files(story):
    assert story.files_back == story.files
    assert set(story.modes_back.values()) == {"leader"}
    for service in story.fleet.services:
        (state, bound), (_state, backup) = story.stores_back[service], story.stores[service]
        assert state == ACTIVE and bound > backup + MARGIN


def test_a_report_of_the_way_back_has_the_last_timestamp_and_the_new_bound(story):
    report, page = story.report_back
    assert report["playbook"] == "reverse.yml"
    for service in story.fleet.services:
        end = report["services"][service.name]["end"]
        live, last = int(end["restored_to"]), int(end["fresh_before_start"])
        assert end["outcome"] == "reversed" and last < live < story.stores_back[service][1]
        assert f" {live:,} {last:,} " in page


def test_another_way_back_changes_nothing(story):
    assert story.runs["back again"].changed == {}
    assert "timelock_reverse_opens_store" in story.runs["back again"].verdict[-1]


def test_a_start_with_the_file_for_timelock_fails_after_the_rollback_as_its_last_lines_say(story):
    for node, (status, log) in story.deployed_again.items():
        error = REFUSED[node.service.store]
        assert status == 1 and error in log, log
        assert any(line.startswith(node.service.name) and error in line for line in story.runs["back"].verdict)


@pytest.mark.refuses("node-unhealthy")
def test_a_start_that_fails_on_timelock_is_rolled_back_on_each_store_and_its_cause_is_told(story):
    told = story.failure
    assert not told.run.ok and failed_starts.CAUSE in told.run.below_recap, told.run.tail
    # What a rollback keeps in the closed store is a later number.
    assert told.after == [before | {"database": ANY} for before in told.before]
    assert sorted(told.hooked) == sorted(node.name for node in story.fleet.nodes * 2)
    assert not list(story.fleet.reports.glob(f"{told.report['run_id']}.*.patch")) and ".patch" not in told.run.output
    assert all(len(line) <= 1000 for line in told.run.output.splitlines() if "ansible-playbook " not in line)
    for service in story.fleet.services:
        end, nodes = told.report["services"][service.name]["end"], [node.name for node in service.nodes]
        assert (end["outcome"], end["turned_back"], end["serving"]) == ("failed", True, nodes)
        assert (end["failure"]["step"], end["failure"]["code"]) == ("restart_first", "node-unhealthy")
        assert end["outage_seconds"] and end["down_since"] is None and end["now"]["do"] == "migrate.yml"


def test_clients_migrate_themselves_one_node_first_and_no_timestamp_ever_went_back(story):
    events = story.runs["forward"].events
    assert "own_migration" in [event["step"] for event in events if event["event"] == "task"]
    for service in story.report_forward["services"].values():
        effects = {effect["effect"] for effect in service["end"]["effects"]}
        assert "start" in effects and "invalidate" not in effects
    story.fleet.assert_migrated()


def test_a_client_on_cassandra_makes_a_backup_only_where_it_is_the_first_to_migrate_itself(story):
    for service in (service for service in story.fleet.services if service.settings.store == CASSANDRA):
        for node in service.nodes:
            assert "Didn't backup, because there is already a valid backup of" in story.logs[node]
            assert "Backed up the value" not in story.logs[node]
        assert [node for node in service.nodes if "Backed up the value" in node.log()] == service.nodes[:1]


@pytest.mark.long("cassandra")
def test_status_knows_what_was_done_by_hand_and_a_repair_brings_that_to_timelock(lab, tmp_path):
    cassandra_here.require()
    with fleet(lab, tmp_path, 1, 1, 1, stores=(CASSANDRA, POSTGRES, CASSANDRA), rate=4) as services:
        services.set(timelock_waves=[3])
        documented, invalidated, begun = services.services
        # As AtlasDB's document says, to the letter. The node does not start.
        documented.stop()
        store = by_hand.store(lab, documented.name)
        by_hand.fast_forward(lab, documented.name, store.bound())
        store.invalidate_as_documented()
        by_hand.switch_to_timelock(lab, documented.nodes[0])
        documented.start()
        # Nobody has told TimeLock.
        invalidated.stop()
        by_hand.store(lab, invalidated.name).invalidate()
        by_hand.store(lab, begun.name).write_manual_backup()

        status, statuses = services.read_status()
        assert status.ok, status.tail
        for service in (documented, invalidated):
            told = statuses[service.name]
            assert (told["state"], told["up"], told["do"]) == ("by hand", "0/1", "see proof-missing"), told
            assert told["then"].startswith("repair.yml"), told
        assert any(line.startswith(f"{begun.name}: note: ") for line in status.said())

        run = services.play("repair.yml", "-e", '{"timelock_accept_unproven": "I have looked on every host"}')
        assert run.ok and list(run.outcomes.values()) == ["migrated", "migrated", "left alone"], run.tail
        report = services.report()[0]
        assert (report["playbook"], report["refused"]) == ("repair.yml", False)
        assert store.cells()[b"ts"] == b"\x00" and store.cells()[b"oldTs"] == store.cells()[b"tr"]
        Fleet(lab, tmp_path / "repaired", [documented, invalidated]).assert_migrated()
        Fleet(lab, tmp_path / "left alone", [begun]).assert_as_before()

        free = services.play("repair.yml", "-e", "timelock_release_lock=another", "--limit", invalidated.name)
        assert free.ok and not free.changed and free.said("Show the released locks"), free.tail


def _spellings(secret: str) -> list[str]:
    """The secret, and what is always in the Base64 of a text that holds it."""
    encoded = []
    for offset in range(3):
        text = base64.b64encode(b"x" * offset + secret.encode()).decode()
        encoded.append(text[4 if offset else 0 : len(text) - 4])
    return [secret, *encoded]
