# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts that go wrong on the lab's nodes, and an operator who does what status.yml says."""

from __future__ import annotations

import contextlib
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from lab.service import Node
from support.fleets.fleet import Fleet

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


def hang(node: Node, flag: Path, text: str = "serversList") -> None:
    """Its process lives and never serves, if its configuration has that text. Such a start writes `flag`."""
    started = f'setsid {node.command()} --start-seconds 3600 >/dev/null 2>&1 </dev/null & echo $! >"$PID_FILE"'
    _before_start(node, f"if {_has(node, text)}; then {started}; : >{flag}; exit; fi")


def cut_off_from_timelock(node: Node) -> None:
    """Its client cannot talk to TimeLock, and no check before the stop can tell."""
    node.script.write_text(node.script.read_text().replace(node.command(), f"{node.command()} --distrust-timelock"))


def slow_down(node: Node, seconds: float, listens: bool = False) -> None:
    """Each of its next starts needs so long to its first timestamp. Meanwhile it ``listens``, or does nothing."""
    slowly = f"{node.command()} --{'hang' if listens else 'start'}-seconds {seconds}"
    node.script.write_text(node.script.read_text().replace(node.command(), slowly))


def break_start(node: Node) -> None:
    """Its start ends with 127, whatever its configuration."""
    _before_start(node, "no-such-java || exit")


def die(node: Node) -> None:
    """It ends, with CAUSE in its log."""
    node.kill()
    with node.log_path.open("a") as log:
        log.write(f"ERROR {CAUSE}\n")


@contextlib.contextmanager
def listener(port: int, *arguments: object, address: str = "127.0.0.1") -> Iterator[subprocess.Popen]:
    """Another program that has the port. With a node's configuration among its `arguments` it may be a copy of it."""
    program = f"import socket, time; held = socket.create_server(({address!r}, {port})); print(); time.sleep(3600)"
    command = [sys.executable, "-uc", program, *map(str, arguments)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, cwd="/") as process:
        try:
            process.stdout.readline()
            yield process
        finally:
            process.kill()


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
    (status,) = services.read_status()[1].values()
    return shlex.split(status["do"])


def follow_advice(services: Fleet) -> str:
    """Run what status.yml names, which must succeed, and return that playbook."""
    playbook, *options = advice(services)
    run = services.play(playbook, *options)
    assert run.ok, run.tail
    return playbook
