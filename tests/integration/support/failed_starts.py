# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts that go wrong on the lab's nodes, and an operator who does what status.yml says."""

from __future__ import annotations

import json
import shlex
import sys

from lab.service import Node
from support.fleet import Fleet

CAUSE = "No route to the vault"
_START = "    setsid "
_MARK = " # spoilt\n"


def _before_start(node: Node, line: str) -> None:
    mend(node)
    node.script.write_text(node.script.read_text().replace(_START, f"    {line}{_MARK}{_START}"))


def _has(node: Node, text: str) -> str:
    files = shlex.join(str(path) for path in (node.config_path, node.runtime_path) if path)
    return f"grep -q {shlex.quote(text)} {files}"


def fail(node: Node, text: str = "serversList", lacking: bool = False) -> None:
    """Its start ends at once if its configuration has that text, or lacks it: by default, if it is for TimeLock."""
    _before_start(node, f"{'! ' * lacking}{_has(node, text)} && echo {CAUSE} && exit 1")


def hang(node: Node) -> None:
    """Its process lives and never serves, if its configuration is for TimeLock."""
    started = f'setsid {node.command()} --start-seconds 3600 >/dev/null 2>&1 </dev/null & echo $! >"$PID_FILE"'
    _before_start(node, f"if {_has(node, 'serversList')}; then {started}; exit; fi")


def break_start(node: Node) -> None:
    """Its start ends with 127, whatever its configuration."""
    _before_start(node, "no-such-java || exit")


def die_soon(node: Node, text: str = "serversList", seconds: float = 3) -> None:
    """It serves, and ends so many seconds later with CAUSE in its log, if its configuration has that text."""
    serves = f"{sys.executable} -c 'import urllib.request as u; u.urlopen(\"{node.url}/health\")'"
    end = f"until {serves}; do sleep 0.5; done; sleep {seconds}; echo ERROR {CAUSE} >>{node.log_path}; kill -9 $0"
    started = f'setsid {node.command()} >>{node.log_path} 2>&1 </dev/null & echo $! >"$PID_FILE"'
    killer = f"setsid timeout 120 sh -c {shlex.quote(end)} $! >/dev/null 2>&1 </dev/null &"
    _before_start(node, f"if {_has(node, text)}; then {started}; {killer} exit; fi")


def copy_over_configuration(node: Node) -> None:
    """Each start writes the present configuration anew, as from a template."""
    template = node.config_path.with_name("template")
    template.write_bytes(node.config_path.read_bytes())
    _before_start(node, shlex.join(["cp", str(template), str(node.config_path)]))


def mend(node: Node) -> None:
    lines = node.script.read_text().splitlines(keepends=True)
    node.script.write_text("".join(line for line in lines if not line.endswith(_MARK)))


def advice(services: Fleet) -> list[str]:
    """What status.yml says to do with the only service: a playbook and its options."""
    file = services.inventory.with_name("status.json")
    services.play("status.yml", "-e", f"timelock_status_file={file}")
    (service,) = json.loads(file.read_text())["services"].values()
    return shlex.split(service["status"]["do"])


def follow_advice(services: Fleet) -> str:
    """Run what status.yml names, which must succeed, and return that playbook."""
    playbook, *options = advice(services)
    run = services.play(playbook, *options)
    assert run.ok, run.tail
    return playbook
