# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Why a node does not serve, in the words of its start command and of its log: short, and without secrets."""

from __future__ import annotations

import contextlib
import glob
import os
import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from ... import masking
from ...printable import printable
from ...refusal import Refusal
from ..commands import environment as kept_environment
from ..files import disk, plain_file
from ..node import Node
from ..processes.probe import Look
from .logs import Logs

_LINES = 10
_LINE_LENGTH = 400
_SHORT_LENGTH = 160
_FRAME = re.compile(r"\s+(at \S+\(.*|\.\.\. \d+ .*)|! (at |\.\.\. ).*")
"""A line of a Java stack trace that is no message. A trace has dozens, which would push its cause out."""
_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_TELLING = re.compile(r"\b(ERROR|FATAL|SEVERE)\b|Caused by|(?<![\w.$])[\w.$]*(Exception|\wError)\b")
_NO_SPACE = re.compile(r"No space left on device|Disk quota exceeded")


class Explanation(NamedTuple):
    """The most telling ``line``, which may be empty; all the ``evidence``, in sentences; whether a disk ``is_full``."""

    line: str
    evidence: str
    is_full: bool


class Cause:
    """Tells what the node's ``logs`` have since its start."""

    def __init__(self, node: Node, log_path: str):
        self.logs = Logs(node, log_path)
        self._node = node
        left = kept_environment.recall(node)
        self._environments: list[Mapping[str, str]] = [os.environ, left.setting.environment if left else {}]
        self._seen: set[int] = set()

    def see(self, pids: Iterable[int]) -> None:
        """Remember the secrets in the environment of these processes, which may be gone when the start has failed."""
        self.logs.watch()
        for pid in set(pids) - self._seen:
            self._seen.add(pid)
            with contextlib.suppress(Refusal):  # this login may not see it
                self._environments.append(self._node.processes.environment(pid))

    def tell(self, probe: Look, printed: str = "", status: int | None = None) -> Explanation:
        """The cause, given what the start command has ``printed`` and its exit ``status``."""
        secrets = self._secrets()
        managers, files = self.logs.of_manager(), self.logs.of_files()
        said = {"The start command printed": printed, **managers, **{f"{path} has": files[path] for path in files}}
        evidence = [f"{where}: [{lines}]." for where, text in said.items() if (lines := excerpt(text, secrets))]
        logged = [*files.values(), *managers.values()]
        if not any(map(str.strip, logged)):
            places = " or ".join(self.logs.places)
            hint = "With atlasdb_log_path, the end of its log would stand here."
            evidence.append(f"Nothing new is in {places}." if places else hint)
        texts = [printed, *logged] if status else [*logged, printed]
        line = telling_line(texts, secrets, probe.running)
        full = self._full_disk(probe)
        parts = [full, f"exit status {status}" if status and not probe.running else "", line]
        evidence = [f"On the node, {full}.", *evidence] if full else evidence
        is_full = bool(full or _NO_SPACE.search(" ".join(evidence)))
        return Explanation(shorten(": ".join(filter(None, parts))), " ".join(evidence), is_full)

    def _full_disk(self, probe: Look) -> str:
        """The words for a full disk that the service writes to; empty if there is none."""
        node = self._node
        pid_files = filter(None, (node.service.pid_file, *probe.state.pid_files))
        own = [node.manager.folder] if node.manager.folder != "/" else []
        folders = [*self.logs.folders(), *own, *map(os.path.dirname, pid_files), node.install.folder]
        return next((f"the disk of {one} is full" for one in dict.fromkeys(folders) if plain_file.why_full(one)), "")

    def _secrets(self) -> set[str]:
        """Those of the configuration in all its versions, of the start command, and of the environment."""
        texts = list(self._node.manager.start)
        texts.append(" ".join(texts))
        for beside in filter(None, (self._node.install, self._node.runtime)):
            for path in (beside.path, *glob.glob(glob.escape(beside.kept("")) + "*")):
                with contextlib.suppress(Refusal):  # then the service has not read it either
                    texts.append((disk.read(path) or b"").decode("utf-8", "replace"))
        return set().union(*map(masking.secrets_in, texts), *map(masking.secrets_in_environment, self._environments))


def shorten(text: str) -> str:
    """``text`` for a screen that has one line for it."""
    text = printable(text)
    return text if len(text) <= _SHORT_LENGTH else f"{text[: _SHORT_LENGTH - 3]}..."


def excerpt(text: str, secrets: set[str]) -> str:
    """The last lines of ``text`` as one line, each only once. If none of them is an error, the last error leads."""
    half = _LINE_LENGTH // 2
    lines = _lines(text, secrets)
    return " | ".join(line if len(line) <= _LINE_LENGTH else f"{line[:half]}...{line[-half:]}" for line in lines)


def _lines(text: str, secrets: set[str]) -> list[str]:
    masked = masking.hide_secrets(_COLOUR.sub("", text), secrets)
    lines = [line.strip() for line in masked.splitlines() if line.strip() and not _FRAME.fullmatch(line)]
    lines = list(dict.fromkeys(reversed(lines)))[::-1]
    shown = lines[-_LINES:]
    return shown if any(map(_TELLING.search, shown)) else list(filter(_TELLING.search, lines))[-1:] + shown


def telling_line(texts: list[str], secrets: set[str], is_running: bool) -> str:
    """The last error of the first text that has one. Without any, the last words of a service that has ended."""
    shown = [_lines(text, secrets) for text in texts]
    for lines in shown:
        for line in reversed(lines):
            if found := _TELLING.search(line):
                return line if len(line) <= _SHORT_LENGTH else line[found.start() :]
    return "" if is_running else next((lines[-1] for lines in shown if lines), "")
