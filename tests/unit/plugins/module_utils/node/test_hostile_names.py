# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names are data: whatever a path, a unit, a service or an operator is called, it is nothing else than that."""

from __future__ import annotations

import shlex
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import info
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands import program
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.commands.program import ProgramResult
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files import hold
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.epoch import Run
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.names import Beside
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers import systemd
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.by_name import manager_class
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.node import LocalNode
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.service import Service
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.tests.unit.hostile import NASTY
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused
from hypothesis import example, given, strategies as st

SHA256 = "ab" * 32
NAMES = (st.sampled_from(NASTY) | st.text(min_size=1)).filter(lambda name: not {"\0", "\ud800"} & {*name})
PIECES = st.lists(NAMES, min_size=1, max_size=3)


def _options(manager: str, unit: str, **more: object) -> dict:
    return {
        "manager": manager, "unit": unit, "start_command": "", "stop_command": "", "pid_file": "", "ports": [],
        "health_url": "", "stop_timeout": 1, "start_timeout": 1, "stop_kill": False, **more,
    }  # fmt: skip


def _manager(manager: str, unit: str, **more: object):
    return manager_class(manager)(Service.from_options("orders", _options(manager, unit, **more)), SimpleNamespace())


def _node(path: str) -> LocalNode:
    given = {"path": path, "runtime_path": None, "service_name": "orders", "service": _options("sls", "/opt/orders")}
    return LocalNode.from_parameters(given)


def _path(pieces: list[str]) -> str:
    return "/" + "/".join(piece.replace("/", "_") for piece in pieces)


@given(PIECES, NAMES, NAMES, NAMES)
@example(["a\nb: c"], "s", "r", "o")
@example(["a"], "orders\natlasdb: {}", "run\natlasdb: {}", "alice\natlasdb: {}")
@example(["\U00016800", "\\ud81a"], "s", "r", "o")
@example(["{{ 7 * 7 }}", "-x", 'quo"te'], "a\nb: c", "\u2028x: y", "\x85x: y")
def test_a_hold_has_one_key_whatever_anything_is_called_or_the_path_is_refused(pieces, service, run_id, operator):
    try:
        beside = _node(_path(pieces)).install
    except Refusal as refusal:
        assert refusal.code == "config-missing" and refusal.found.isprintable()
        return
    text = hold.render(beside, Run(service, 1, run_id, operator), "now", SHA256)
    assert yaml.safe_load(text) == {"atlasdb-timelock-held": beside.kept(SHA256)}
    (by_hand,) = [line[1:] for line in text.decode().split("\n") if line.startswith("#   mv ")]
    assert shlex.split(by_hand) == ["mv", beside.kept(SHA256), beside.path, "&&", "rm", beside.marker]


@given(NAMES)
def test_a_unit_is_a_name_or_refused(name):
    try:
        manager = _manager("systemd", name)
    except Refusal as refusal:
        assert refusal.code == "probe-blind" and refusal.found.isprintable()
        return
    *_words, unit = manager.start
    assert not unit.startswith("-") and "/" not in unit and not unit.split()[1:]


@pytest.mark.parametrize("unit", ["orders", "orders@1", "my-app_2", r"dev-\x2d", "com.acme.orders", "orders@a.b"])
def test_names_of_real_services_are_taken_with_their_ending_and_without(unit):
    for name in (unit, f"{unit}.service"):
        manager = _manager("systemd", name)
        assert (manager.start[-1], manager.stop[-1]) == (f"{unit}.service", f"{unit}.service")


@pytest.mark.parametrize("unit", ["orders.socket", "com.acme.orders.timer", "multi-user.target", r"dev-\x2d.device"])
def test_a_unit_that_is_no_service_is_refused(unit):
    refusal = refused(_manager, "systemd", unit)
    assert refusal.code == "probe-blind" and f"{unit}.service" in refusal.do


@given(PIECES)
def test_a_drop_in_asserts_one_path_and_nothing_more(pieces):
    path = _path(pieces)
    if not path.isprintable():
        return
    text = systemd._drop_in_text(Beside(path).marker).decode()
    *_comment, section, line = text.splitlines()
    assert section == "[Unit]" and line == f"AssertPathExists=!{Beside(path).marker}".replace("%", "%%")


@pytest.mark.parametrize("shown", [r'"{}\\x2d{}"', r"{}\x5cx2d{}", r"{}\x2d{}"], ids=["252", "245", "239"])
def test_an_escaped_name_is_known_as_each_systemctl_shows_it(monkeypatch, tmp_path, shown):
    """What keeps the unit down, and what stops along with it."""
    drop_in = shown.format(tmp_path / "orders", "api.service.d/atlasdb-timelock-hold.conf")
    ui = shown.format("ui", "1.service")
    lines = f"DropInPaths=/run/other.conf {drop_in}\nBoundBy=all.target {ui}\nActiveState=active\n"
    monkeypatch.setattr(systemd, "UNIT_FOLDER", str(tmp_path))
    monkeypatch.setattr(program, "ask", lambda _arguments, _seconds: ProgramResult(0, lines, ""))
    manager = _manager("systemd", r"orders\x2dapi")
    manager.install_barrier("/etc/orders/.held")
    assert manager.after_stop()["stops_along"] == [r"ui\x2d1.service"]


@given(st.lists(NAMES, min_size=1, max_size=4))
def test_a_command_is_a_list_of_arguments_that_no_shell_reads(arguments):
    assert _manager("command", "x", start_command=shlex.join(arguments), pid_file="/run/x").start == arguments


@given(NAMES, st.sampled_from(["sls", "sysvinit"]))
@example("-x", "sls")
@example("--help", "sysvinit")
def test_a_script_is_one_file_and_never_an_option(name, manager):
    made = _manager(manager, name)
    for command, word in ((made.start, "start"), (made.stop, "stop")):
        assert command[1:] == [word] and "/" in command[0] and name.strip("/") in command[0]


@pytest.mark.parametrize("option", ["unit", "start_command", "stop_command", "pid_file"])
def test_what_the_system_takes_for_no_name_is_refused(option):
    given = {**_options("command", "x", start_command="a", stop_command="b", pid_file="/run/x"), option: "a\0b"}
    with pytest.raises(Refusal, match=f"probe-blind: .*{option} 'a.x00b'"):
        Service.from_options("orders", given)


@given(st.text())
def test_a_command_that_is_none_is_refused(text):
    try:
        Service.from_options("orders", _options("command", "x", start_command=text, stop_command=text))
    except Refusal as refusal:
        assert refusal.code == "probe-blind"


@pytest.mark.parametrize("option", ["start_command", "stop_command"])
@pytest.mark.parametrize("command", ["/bin/start --password 'hunter2", "PASSWORD=hunter2 /bin/start"])
def test_of_a_command_that_cannot_be_used_no_password_is_told(option, command):
    commands = {"start_command": "true", "stop_command": "true", "pid_file": "/run/x", option: command}
    refusal = refused(lambda: info._require_commands(Service.from_options("o", _options("command", "x", **commands))))
    assert option in str(refusal) and "hunter2" not in str(refusal)


@pytest.mark.parametrize(
    ("start", "stop", "is_grave"),
    [
        ("sleep 1 && start", "stop", True),
        ("sleep 1; start", "stop", True),
        ("java -jar a.jar >/hunter2 2>&1 &", "stop", True),
        ("orders start >/hunter2 2>&1", "orders stop", False),
        ("start", "kill $(cat /run/x)", False),
        ("orders stop", "orders  stop", True),
        ("/bin/true", "/bin/true", True),
        ("orders restart", "orders restart", False),
        ("orders stop", "orders start", True),
        ("/bin/sh -c 'cd /opt && start > log &'", "stop --url=a&b --password=a>b;", None),
        ("start --java '>=17' --separator '|' --also \"a && b\" --java >=17", r"find /run -exec stop \;", None),
        ("start --name='a | b' \"it's\" '&'", "stop '$(x)'", None),
    ],
)
def test_commands_that_would_fail_in_the_outage_are_named_before(start, stop, is_grave, snapshot):
    manager = _manager("command", "x", start_command=start, stop_command=stop)
    slips = manager.slips()
    assert [slip.is_refusal for slip in slips] == ([] if is_grave is None else [is_grave])
    assert [slip.found for slip in slips] == snapshot
    assert "hunter2" not in str(slips)
    assert manager.after_stop()["why_not_startable"] is None, "who only reads the file is not to be refused"
