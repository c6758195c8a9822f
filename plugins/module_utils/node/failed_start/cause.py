# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Why a node does not serve, in the words of its start command and of its log: short, and without secrets."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Mapping
from typing import NamedTuple

from ... import masking
from ...printable import printable
from ...refusal import Refusal
from ..commands import kept_environment
from ..files import disk, plain_file
from ..managers.interface import OUT_OF_MEMORY
from ..node import Node
from ..processes.probe import Look
from .entries import WARN, Entry, entries_of
from .kernel_log import killed_for_memory
from .logs import Logs
from .story import TELLING, cause_among, last_words

_LINES = 10
_LINE_LENGTH = 400
_SHORT_LENGTH = 160
_FRAME = re.compile(r"\s+(at \S+\(.*|\.\.\. \d+ .*)|! (at |\.\.\. ).*")
"""A line of a Java stack trace that is no message. A trace has dozens, which would push its cause out."""
_MESSAGE = re.compile(r".*?\b([A-Z]{4,7})\b.*?(?:\w\.)+[\w$]+(?::| +[-:]) (.+)")
"""The level and the message of an entry's first line, without the time, thread and logger between them."""
_NO_SPACE = re.compile(r"No space left on device|Disk quota exceeded")
NO_CAUSE = "no cause in the log"


class Explanation(NamedTuple):
    """The most telling ``line``, which may be empty; all the ``evidence``, in sentences; whether a disk ``is_full``.

    ``ended``: how the last process ended, if that is known. ``lacks_cause``: a log was read, and has no cause.
    """

    line: str
    evidence: str
    is_full: bool
    ended: str = ""
    lacks_cause: bool = False


class Cause:
    """Tells what the node's ``logs`` have since its start."""

    def __init__(self, node: Node, log_path: str):
        self.logs = Logs(node, log_path)
        self._node = node
        left = kept_environment.recall(node)
        self._environments: list[Mapping[str, str]] = [os.environ, left.setting.environment if left else {}]
        self._seen: set[int] = set()
        self._ended = self._ended_before = ""

    def leave_out(self, look: Look) -> None:
        """Before a start: the manager goes on telling how the process before it ended, until there is a new one."""
        self._ended_before = look.state.ended

    def see(self, look: Look) -> None:
        """Remember what may be gone when the start has failed: the secrets of its processes, and how one ended."""
        self.logs.watch()
        for pid in set(look.pids) - self._seen:
            self._seen.add(pid)
            with contextlib.suppress(Refusal):  # this login may not see it
                self._environments.append(self._node.processes.environment(pid))
        if look.running or look.state.coming:
            self._ended_before = ""
        if look.state.ended not in ("", self._ended_before):
            self._ended = look.state.ended

    def tell(self, probe: Look, printed: str = "", status: int | None = None, began: float = 0.0) -> Explanation:
        """The cause, given what the start command has ``printed`` and its exit ``status``.

        What was logged before the Unix time ``began`` is left out.
        """
        secrets = self._secrets()
        own, managers, files = entries_of(printed), self.logs.of_manager(began), self.logs.of_files(began)
        said = {"The start command printed": own, **managers, **{f"{path} has": files[path] for path in files}}
        evidence = [f"{where}: [{lines}]." for where, log in said.items() if (lines := _excerpt(log, secrets))]
        logged = [*files.values(), *managers.values()]
        if not any(logged):
            places = " or ".join(self.logs.places)
            hint = "With atlasdb_log_path, the end of its log would stand here."
            evidence.append(f"Nothing new is in {places}." if places else hint)
        is_restarted = bool(probe.state.restarts or probe.state.coming or self._seen - set(probe.pids))
        line = _telling_line([own, *logged] if status else [*logged, own], secrets, probe.running, is_restarted)
        full, ended = self._full_disk(probe), self._how_it_ended(probe, began)
        how = f"exit status {status}" if status and not probe.running else ""
        parts = [full, f"its last process {ended}" if ended else how, line]
        evidence = [f"On the node, {full}.", *evidence] if full else evidence
        is_full = bool(full or _NO_SPACE.search(" ".join(evidence)))
        lacks_cause = not (line or full) and bool(self.logs.places or any(logged))
        return Explanation(shorten(": ".join(filter(None, parts))), " ".join(evidence), is_full, ended, lacks_cause)

    def _how_it_ended(self, probe: Look, began: float) -> str:
        gone = self._seen - set(probe.pids)
        for path in () if probe.running else probe.state.pid_files:
            with contextlib.suppress(ValueError):  # it names no process
                gone.add(int(disk.peek(path)))
        return OUT_OF_MEMORY if gone and gone & killed_for_memory(max(self.logs.since, began)) else self._ended

    def _full_disk(self, probe: Look) -> str:
        """The words for a full disk that the service writes to; empty if there is none."""
        node = self._node
        pid_files = filter(None, (node.service.pid_file, *probe.state.pid_files))
        own = [node.manager.folder] if node.manager.folder != "/" else []
        folders = [*self.logs.folders(), *own, *map(os.path.dirname, pid_files), node.install.folder]
        return next((f"the disk of {one} is full" for one in dict.fromkeys(folders) if plain_file.why_full(one)), "")

    def _secrets(self) -> set[str]:
        """Those of the configuration in all its versions, of the start command, the environment and the health URL."""
        texts = list(self._node.manager.start)
        texts.append(" ".join(texts))
        texts += [disk.peek(path) for beside in self._node.files for path in (beside.path, *beside.all_kept())]
        sent = {value.rpartition(" ")[2] for value in self._node.service.health_headers.values()}
        sent.add(self._node.service.health_login.partition(":")[2])
        return sent.union(*map(masking.secrets_in, texts), *map(masking.secrets_in_environment, self._environments))


def shorten(text: str, end: str = "") -> str:
    """``text`` for a screen that has one line for it, followed by ``end``."""
    text, room = printable(text), _SHORT_LENGTH - len(end)
    return (text if len(text) <= room else f"{text[: room - 3]}...") + end


def excerpt(text: str, secrets: set[str]) -> str:
    """The last lines of the log ``text`` as one line, each only once. A cause that lies before them leads."""
    return _excerpt(entries_of(text), secrets)


def telling_line(texts: list[str], secrets: set[str], is_running: bool) -> str:
    """The cause in the first log that has one. Without any, what was last printed past the log of an ended service."""
    return _telling_line([entries_of(text) for text in texts], secrets, is_running, False)


def _excerpt(log: list[Entry], secrets: set[str]) -> str:
    shown: dict[str, None] = {}
    for line in (line for entry in reversed(log) for line in reversed(_lines(entry, secrets))):
        shown[line] = None
        if len(shown) == _LINES:
            break
    if cause := cause_among(log, True, True):
        shown[_most_telling(_lines(cause, secrets))] = None
    half = _LINE_LENGTH // 2
    return " | ".join(one if len(one) <= _LINE_LENGTH else f"{one[:half]}...{one[-half:]}" for one in reversed(shown))


def _lines(entry: Entry, secrets: set[str]) -> list[str]:
    masked = masking.hide_secrets("\n".join(entry.lines), secrets)
    return [line.strip() for line in masked.splitlines() if line.strip() and not _FRAME.fullmatch(line)]


def _most_telling(lines: list[str]) -> str:
    """The last cause of a trace is the first thing that went wrong."""
    return next(filter(TELLING.search, reversed(lines)), lines[0] if lines else "")


def _telling_line(logs: list[list[Entry]], secrets: set[str], is_running: bool, is_restarted: bool) -> str:
    causes = filter(None, (cause_among(log, is_running, is_restarted) for log in logs))
    if cause := min(causes, key=lambda one: one.level == WARN, default=None):
        line = _most_telling(_lines(cause, secrets))
        if len(line) > _SHORT_LENGTH and cause.level and (head := _MESSAGE.match(line[: 2 * _LINE_LENGTH])):
            line = f"{head[1]} {head[2]}" if line.startswith(cause.lines[0][:10]) else line
        found = TELLING.search(line)
        return line[found.start() :] if found and len(line) > _SHORT_LENGTH else line
    last = None if is_running else next(filter(None, map(last_words, logs)), None)
    return "".join(_lines(last, secrets)[-1:]) if last else ""
