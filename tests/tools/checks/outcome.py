# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One check: what it runs, what it says, and how long it took."""

from __future__ import annotations

import re
import runpy
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from checkout import BUILD, ROOT
from checks import passed

LOGS = BUILD / "logs"
FOLLOW_SECONDS = 0.2
RUN_QUICKER = "import gc, runpy, sys; gc.set_threshold(100_000); runpy.run_path(sys.argv.pop(1), run_name='__main__')"

# What pytest and ansible-test print of a test that they did not run.
SKIPPED = re.compile(r"^SKIPPED \[(\d+)\] ([^:\s]+)(?::\d+)?: (.*)$", re.MULTILINE)
NOT_RUN = re.compile(r"^(WARNING: Skipping .*|.*[Ss]kipping sanity test .*)$", re.MULTILINE)
# The lines in which pytest sums up, one a test, and in which ansible-test says what is wrong.
NOT_PASSED = re.compile(r"^((?:FAILED|ERROR:?) \S.*)$", re.MULTILINE)
# What pytest prints of an exception, and below it where that was raised.
RAISED = re.compile(r"((?:^E(?: .*)?\n)+)\n?(\S+\.py:\d+: \w+$)?", re.MULTILINE)
PYTEST_CLOSING = re.compile(r"^=* ?((?:\d+ \w+(?:, )?)+ in [\d.]+s)", re.MULTILINE)


class Failed(Exception):
    """The check ran and does not hold."""


class Skipped(Exception):
    """The check cannot run here; says why."""


@dataclass
class Log:
    """Runs a check's commands, with all that they print in one file.

    ``changed`` names the files that the check need only look at; none where it has to look at all.
    """

    path: Path
    changed: list[str] = field(default_factory=list)

    def run(
        self,
        *command: str | Path,
        cwd: Path = ROOT,
        env: Mapping[str, str] | None = None,
        show: Callable[[str], str | None] | None = None,
    ) -> str:
        """What the command printed. Raises Failed where it does not end with 0.

        ``show`` gets each line as it comes, and gives what is to be seen of it at once.
        """
        with self.path.open("ab") as output:
            output.write(f"$ {' '.join(map(str, command))}\n".encode())
            output.flush()
            start = output.tell()
            process = subprocess.Popen(
                [str(word) for word in command],
                cwd=cwd,
                env=env,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
            )
            if show is not None:
                self._follow(process, start, show)
        if process.wait() != 0:
            raise Failed(f"ended with status {process.returncode}")
        return self.path.read_bytes()[start:].decode(errors="replace")

    def run_quicker(self, program: str, *arguments: str | Path, env: Mapping[str, str]) -> str:
        """Run a tool that seldom collects its garbage, and whose calls of Ansible take the lab's shortcuts."""
        quicker = runpy.run_path(str(ROOT / "tests/lab/compiled/__init__.py"))["environment"]("controller_python")
        # The tool itself ignores PYTHONPATH.
        python = [sys.executable, "-E", "-P", "-X", f"pycache_prefix={sys.pycache_prefix}", "-c", RUN_QUICKER]
        return self.run(*python, Path(sys.executable).with_name(program), *arguments, env={**env, **quicker})

    def _follow(self, process: subprocess.Popen, start: int, show: Callable[[str], str | None]) -> None:
        began = time.monotonic()
        with self.path.open("rb") as said:
            said.seek(start)
            rest = b""
            while True:
                ended = process.poll() is not None
                *lines, rest = (rest + said.read()).split(b"\n")
                for words in filter(None, (show(line.decode(errors="replace")) for line in lines)):
                    print(f"{time.monotonic() - began:6.0f} s  {words}", flush=True)
                if ended:
                    return
                time.sleep(FOLLOW_SECONDS)


@dataclass(frozen=True)
class Check:
    """A name for `make`, and what it does. Groups are names that stand for several checks.

    ``reads``: how the paths begin of all files that decide how it ends; nothing where it always has to run.
    """

    name: str
    body: Callable[[Log], None]
    groups: frozenset[str]
    reads: tuple[str, ...] = ()


@dataclass
class Outcome:
    """How a check ended: passed, failed or skipped."""

    name: str
    result: str
    seconds: float
    detail: str = ""
    not_run: list[str] = field(default_factory=list)
    not_passed: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)


def not_run(said: str) -> list[str]:
    """Each reason once, with how many of which file's tests it concerns; and what else was left out."""
    reasons: dict[str, Counter[str]] = {}
    for count, path, reason in SKIPPED.findall(said):
        reasons.setdefault(reason, Counter())[Path(path).name] += int(count)
    lines = []
    for reason, files in sorted(reasons.items()):
        which = ", ".join(f"{name} {count}" for name, count in sorted(files.items()))
        lines.append(f"{files.total()} test{'s' * (files.total() > 1)}: {reason} ({which})")
    return lines + sorted(set(NOT_RUN.findall(said)))


def errors(said: str) -> list[str]:
    """Each exception once, on one line, without the recap of a playbook that it quotes."""
    found = []
    for message, place in RAISED.findall(said):
        lines = [line[1:].strip(" *") for line in message.splitlines() if " unreachable=" not in line]
        found.append(" | ".join(filter(None, [*lines, place])))
    return list(dict.fromkeys(found))


def perform(check: Check, again: bool = True) -> Outcome:
    """Run the check and say how it ended; an error inside a check is a failure of that check.

    Unless it is to run ``again``, one is skipped that would read what it has read when it passed here.
    """
    LOGS.mkdir(parents=True, exist_ok=True)
    log = Log(LOGS / f"{check.name}.log")
    log.path.write_text("")
    start = time.monotonic()
    result, detail = "passed", ""
    try:
        now = passed.look(check.reads) if check.reads else {}
        before = passed.recall(check.name) if check.reads and not again else {}
        if before and before == now:
            raise Skipped("it has passed here, and nothing that it reads has changed")
        log.changed = passed.changed(before, now) if before else []
        check.body(log)
        if check.reads:
            passed.keep(check.name, now)
    except Skipped as why:
        result, detail = "skipped", str(why)
    except Failed as why:
        result, detail = "failed", str(why)
    except Exception as error:
        result, detail = "failed", f"{type(error).__name__}: {error}"
    seconds = time.monotonic() - start
    said = log.path.read_text(errors="replace")
    closing = PYTEST_CLOSING.findall(said)
    if closing and not detail:
        detail = "; ".join(closing)
    failure = said if result == "failed" else ""
    return Outcome(check.name, result, seconds, detail, not_run(said), NOT_PASSED.findall(failure), errors(failure))
