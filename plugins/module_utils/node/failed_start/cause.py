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
from ..managers.interface import OUT_OF_MEMORY, Ending
from ..node import Node
from ..processes.probe import Look
from . import kinds
from .entries import WARN, Entry, entries_of
from .kernel_log import killed_for_memory
from .kinds import Reason
from .logs import Logs
from .root_cause import find_root_cause
from .story import cause_among, last_words

_LINES = 10
_LINE_LENGTH = 400
_SHORT_LENGTH = 160
_FRAME = re.compile(r"\s+(at \S+\(.*|\.\.\. \d+ .*)|! (at |\.\.\. ).*")
"""A line of a Java stack trace that is no message. A trace has dozens, which would push its cause out."""
_NO_CAUSE = "; no cause in the log"


class Explanation(NamedTuple):
    """The ``reason`` that logs, disks and manager give, if any; and all the ``evidence``, in sentences.

    ``ended``: how the last process ended, if that is known. ``lacks_cause``: a log was read, and has no cause.
    """

    reason: Reason | None
    evidence: str
    ended: str = ""
    lacks_cause: bool = False

    def name_cause(self, symptom: Reason, port_holders: str = "") -> Reason:
        """Return the one cause to show, in a line. ``symptom`` is what the node lacks to count as serving.

        A node whose health check is refused or cut short may be well, so its log does not explain that. A full disk
        explains a check that hangs.
        """
        if port_holders or symptom.kind == kinds.PORT_TAKEN:
            return Reason(kinds.PORT_TAKEN, _shorten(port_holders or f"{symptom.line}, which another process has"))
        is_full = bool(self.reason and self.reason.kind == kinds.DISK_FULL)
        is_of_the_check = symptom.kind == kinds.LOGIN_REFUSED or (symptom.kind == kinds.HEALTH_TIMEOUT and not is_full)
        kind, line = symptom if is_of_the_check or not self.reason else self.reason
        is_unexplained = self.lacks_cause and not is_of_the_check and kind != kinds.DISK_FULL
        return Reason(kind, _shorten(line, _NO_CAUSE if is_unexplained else ""))


class Cause:
    """Tells what the node's ``logs`` have since its start."""

    def __init__(self, node: Node, log_path: str):
        self.logs = Logs(node, log_path)
        self._node = node
        left = kept_environment.recall(node)
        self._environments: list[Mapping[str, str]] = [os.environ, left.setting.environment if left else {}]
        self._seen: set[int] = set()
        self._ended: Ending | None = None
        self._ended_before: Ending | None = None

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
            self._ended_before = None
        if look.state.ended not in (None, self._ended_before):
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
        logs = [own, *logged] if status else [*logged, own]
        reason = find_logged_cause(logs, secrets, probe.running, is_restarted)
        lacks_cause = not reason and bool(self.logs.places or any(logged))
        ended = self._how_it_ended(probe, began)
        reason = weigh_end(reason, ended)
        if status and not (reason or probe.running):
            reason = Reason(kinds.ENDED, f"its start command ended with exit status {status}")
        if full := self._full_disk(probe):
            reason, evidence = Reason(kinds.DISK_FULL, full), [f"On the node, {full}.", *evidence]
        return Explanation(reason, " ".join(evidence), ended.words if ended else "", lacks_cause)

    def _how_it_ended(self, probe: Look, began: float) -> Ending | None:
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


def _shorten(text: str, end: str = "") -> str:
    """``text`` for a screen that has one line for it, followed by ``end``."""
    text, room = printable(text).rstrip("."), _SHORT_LENGTH - len(end)
    return (text if len(text) <= room else f"{text[: room - 3]}...") + end


def excerpt(text: str, secrets: set[str]) -> str:
    """The last lines of the log ``text`` as one line, each only once. A cause that lies before them leads."""
    return _excerpt(entries_of(text), secrets)


def find_logged_cause(
    logs: list[list[Entry]], secrets: set[str], is_running: bool, is_restarted: bool = False
) -> Reason | None:
    """Return the cause in the first log that has one. Without any, what was last printed past an ended service's."""
    causes = filter(None, (cause_among(log, is_running, is_restarted) for log in logs))
    if cause := min(causes, key=lambda one: one.level == WARN, default=None):
        return find_root_cause(_lines(cause, secrets))
    last = None if is_running else next(filter(None, map(last_words, logs)), None)
    if not last or not (reason := find_root_cause(_lines(last, secrets))).line:
        return None
    return reason._replace(kind=kinds.ENDED) if reason.kind == kinds.LOGGED_ERROR and not last.level else reason


def weigh_end(logged: Reason | None, ended: Ending | None) -> Reason | None:
    """Return the cause, given the ``logged`` one and how the last process ``ended``, if that is known.

    An error explains an exit status or a manager's signal. It does not explain a kill for lack of memory.
    """
    if ended and ended.is_out_of_memory:
        return Reason(kinds.OUT_OF_MEMORY, f"its last process {ended.words}")
    if not ended or (logged and logged.kind != kinds.ENDED):
        return logged
    return Reason(kinds.ENDED, f"its last process {ended.words}" + (f": {logged.line}" if logged else ""))


def _excerpt(log: list[Entry], secrets: set[str]) -> str:
    """Requests are left out: they would push out all else, and their addresses are the users' own."""
    shown: dict[str, None] = {}
    for line in (line for entry in reversed(log) if not entry.status for line in reversed(_lines(entry, secrets))):
        shown[line.strip()] = None
        if len(shown) == _LINES:
            break
    if cause := cause_among(log, True, True):
        root = find_root_cause(_lines(cause, secrets)).line
        shown.update({} if any(root in line for line in shown) else {root: None})
    half = _LINE_LENGTH // 2
    return " | ".join(one if len(one) <= _LINE_LENGTH else f"{one[:half]}...{one[-half:]}" for one in reversed(shown))


def _lines(entry: Entry, secrets: set[str]) -> list[str]:
    masked = masking.hide_secrets("\n".join(entry.lines), secrets)
    return [line for line in masked.splitlines() if line.strip() and not _FRAME.fullmatch(line)]
