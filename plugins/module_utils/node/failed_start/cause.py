# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Explains why a node does not serve, from its start command's output and its logs: briefly, without secrets."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Mapping
from typing import NamedTuple

from ... import masking
from ...printable import printable
from ...refusal import Refusal
from ..commands import saved_environment
from ..files import disk, plain_file
from ..managers.interface import OUT_OF_MEMORY, Ending
from ..node import LocalNode
from ..processes.probe import Look
from . import kinds
from .entries import WARN, LogEntry, parse_log
from .kernel_log import find_oom_killed_pids
from .kinds import FailureCause
from .log_analysis import find_cause_entry, find_trailing_output
from .logs import NodeLogs
from .root_cause import cut_middle, find_root_cause

_MAX_EXCERPT_LINES = 10
_MAX_LINE_LENGTH = 400
_MAX_CAUSE_LENGTH = 160
_STACK_FRAME = re.compile(r"\s+(at \S+\(.*|\.\.\. \d+ .*)|! (at |\.\.\. ).*")
"""A line of a Java stack trace that is no message. A trace has dozens, which would push its cause out."""
_NO_CAUSE_SUFFIX = "; no cause in the log"


class StartDiagnosis(NamedTuple):
    """Why a node does not serve: the ``reason`` from its logs, disks and manager, if any, and the ``evidence`` as text.

    ``ended``: how the last process ended, if that is known. ``lacks_cause``: a log was read, and has no cause.
    """

    reason: FailureCause | None
    evidence: str
    ended: str = ""
    lacks_cause: bool = False

    def choose_cause(self, symptom: FailureCause, port_holders: str = "") -> FailureCause:
        """Return the one-line reason why a node does not serve: a port in use, else the diagnosis, else ``symptom``.

        ``symptom`` is what the node lacks to count as serving. A node whose health check is refused or cut short may be
        well, so an error in its log changes no decision, and is only quoted. A full disk explains a check that hangs.
        """
        if port_holders or symptom.kind == kinds.PORT_TAKEN:
            return FailureCause(
                kinds.PORT_TAKEN, _shorten(port_holders or f"{symptom.line}, which another process uses")
            )
        is_full = bool(self.reason and self.reason.kind == kinds.DISK_FULL)
        is_check_failure = symptom.kind == kinds.HEALTH_LOGIN_REFUSED or (
            symptom.kind == kinds.HEALTH_TIMEOUT and not is_full
        )
        kind, line = symptom if is_check_failure or not self.reason else self.reason
        if kind == kinds.HEALTH_TIMEOUT and self.reason and self.reason.kind == kinds.LOGGED_ERROR:
            line = f"the health check timed out; the log has: {self.reason.line}"
        is_unexplained = self.lacks_cause and not is_check_failure and kind != kinds.DISK_FULL
        return FailureCause(kind, _shorten(line, _NO_CAUSE_SUFFIX if is_unexplained else ""))


class StartDiagnoser:
    """Finds why a node does not serve, from its ``logs`` since its start, its disks and how its last process ended."""

    def __init__(self, node: LocalNode, log_path: str):
        self.logs = NodeLogs(node, log_path)
        self._node = node
        saved = saved_environment.load_environment(node)
        self._environments: list[Mapping[str, str]] = [os.environ, saved.setting.environment if saved else {}]
        self._seen_pids: set[int] = set()
        self._ended: Ending | None = None
        self._ended_before: Ending | None = None

    def ignore_previous_exit(self, probe: Look) -> None:
        """Note before a start how the previous process ended, so that this is not taken for the new one's failure.

        The manager goes on reporting that end until there is a new process.
        """
        self._ended_before = probe.state.ended

    def observe_processes(self, probe: Look) -> None:
        """Remember the secrets and the exit status of a starting service's processes, for a later diagnosis.

        Neither can be read any more once the start has failed.
        """
        self.logs.track_truncated_files()
        for pid in set(probe.pids) - self._seen_pids:
            self._seen_pids.add(pid)
            with contextlib.suppress(Refusal):  # this login may not see it
                self._environments.append(self._node.processes.environment(pid))
        if probe.running or probe.state.coming:
            self._ended_before = None
        if probe.state.ended not in (None, self._ended_before):
            self._ended = probe.state.ended

    def diagnose(self, probe: Look, printed: str = "", status: int | None = None, began: float = 0.0) -> StartDiagnosis:
        """Return why the node does not serve, from its logs and its start command's output and exit ``status``.

        What was logged before the Unix time ``began`` is left out.
        """
        secrets = self._collect_secrets()
        command_log, manager_logs, files = (
            parse_log(printed),
            self.logs.read_manager_logs(began),
            self.logs.read_log_files(began),
        )
        sources = {
            "The start command printed": command_log,
            **manager_logs,
            **{f"{path} has": files[path] for path in files},
        }
        evidence = [
            f"{heading}: [{lines}]." for heading, log in sources.items() if (lines := _excerpt_entries(log, secrets))
        ]
        logged = [*files.values(), *manager_logs.values()]
        if not any(logged):
            paths = " or ".join(self.logs.locations)
            hint = "Set atlasdb_log_path to see the end of the service's log here."
            evidence.append(f"Nothing new was logged in {paths}." if paths else hint)
        is_restarted = bool(probe.state.restarts or probe.state.coming or self._seen_pids - set(probe.pids))
        logs = [command_log, *logged] if status else [*logged, command_log]
        reason = find_logged_cause(logs, secrets, probe.running, is_restarted)
        lacks_cause = not reason and bool(self.logs.locations or any(logged))
        ended = self._find_how_process_ended(probe, began)
        reason = choose_log_or_exit_cause(reason, ended)
        if status and not (reason or probe.running):
            reason = FailureCause(kinds.PROCESS_EXITED, f"its start command ended with exit status {status}")
        if full := self._describe_full_disk(probe):
            reason, evidence = FailureCause(kinds.DISK_FULL, full), [f"On the node, {full}.", *evidence]
        return StartDiagnosis(reason, " ".join(evidence), ended.words if ended else "", lacks_cause)

    def _find_how_process_ended(self, probe: Look, began: float) -> Ending | None:
        exited = self._seen_pids - set(probe.pids)
        for path in () if probe.running else probe.state.pid_files:
            with contextlib.suppress(ValueError):  # it names no process
                exited.add(int(disk.peek(path)))
        return (
            OUT_OF_MEMORY
            if exited and exited & find_oom_killed_pids(max(self.logs.cutoff_time, began))
            else self._ended
        )

    def _describe_full_disk(self, probe: Look) -> str:
        """Return a message that names a full disk to which the service writes; empty if there is none."""
        node = self._node
        pid_files = filter(None, (node.service.pid_file, *probe.state.pid_files))
        own = [node.manager.folder] if node.manager.folder != "/" else []
        folders = [*self.logs.list_log_folders(), *own, *map(os.path.dirname, pid_files), node.install.folder]
        return next((f"the disk of {path} is full" for path in dict.fromkeys(folders) if plain_file.why_full(path)), "")

    def _collect_secrets(self) -> set[str]:
        """Return the secrets to mask in log excerpts, from configuration, start command, environment and health login.

        All versions of the configuration count.
        """
        texts = list(self._node.manager.start)
        texts.append(" ".join(texts))
        texts += [disk.peek(path) for beside in self._node.files for path in (beside.path, *beside.all_kept())]
        sent = {value.rpartition(" ")[2] for value in self._node.service.health_headers.values()}
        sent.add(self._node.service.health_login.partition(":")[2])
        return sent.union(*map(masking.find_secrets, texts), *map(masking.find_environment_secrets, self._environments))


def _shorten(text: str, end: str = "") -> str:
    """Return ``text`` printable and cut to fit one line of a screen, followed by ``end``."""
    return cut_middle(printable(text).rstrip("."), _MAX_CAUSE_LENGTH - len(end)) + end


def excerpt_log(text: str, secrets: set[str]) -> str:
    """Return an excerpt of a log for a message: its last distinct lines, joined into one, with secrets masked.

    An earlier line that has the cause of a failure is put in front.
    """
    return _excerpt_entries(parse_log(text), secrets)


def find_logged_cause(
    logs: list[list[LogEntry]], secrets: set[str], is_running: bool, is_restarted: bool = False
) -> FailureCause | None:
    """Return the cause of a failure from the first log that has one, preferring an error to a warning.

    Without any, and if the service has ended, return what a script or the JVM has printed after its last entry.
    """
    causes = filter(None, (find_cause_entry(log, is_running, is_restarted) for log in logs))
    if cause := min(causes, key=lambda entry: entry.level == WARN, default=None):
        return find_root_cause(_redact_and_drop_stack_frames(cause, secrets))
    last = None if is_running else next(filter(None, map(find_trailing_output, logs)), None)
    if not last or not (reason := find_root_cause(_redact_and_drop_stack_frames(last, secrets))).line:
        return None
    return (
        reason._replace(kind=kinds.PROCESS_EXITED) if reason.kind == kinds.LOGGED_ERROR and not last.level else reason
    )


def choose_log_or_exit_cause(logged: FailureCause | None, ended: Ending | None) -> FailureCause | None:
    """Return the cause of a failed start, chosen from the ``logged`` error and the way the process ``ended``.

    An error explains an exit status or a manager's signal. It does not explain a kill for lack of memory.
    """
    if ended and ended.is_out_of_memory:
        return FailureCause(kinds.OUT_OF_MEMORY, f"its last process {ended.words}")
    if not ended or (logged and logged.kind != kinds.PROCESS_EXITED):
        return logged
    return FailureCause(
        kinds.PROCESS_EXITED, f"its last process {ended.words}" + (f": {logged.line}" if logged else "")
    )


def _excerpt_entries(log: list[LogEntry], secrets: set[str]) -> str:
    """Return the last distinct lines of the log entries as one line, without secrets and HTTP requests.

    Requests would push out all else, and their addresses are the users' own.
    """
    shown: dict[str, None] = {}
    for line in (
        line
        for entry in reversed(log)
        if not entry.status
        for line in reversed(_redact_and_drop_stack_frames(entry, secrets))
    ):
        shown[line.strip()] = None
        if len(shown) == _MAX_EXCERPT_LINES:
            break
    if cause := find_cause_entry(log, True, True):
        root = find_root_cause(_redact_and_drop_stack_frames(cause, secrets)).line
        shown.update({} if any(root in line for line in shown) else {root: None})
    return " | ".join(cut_middle(text, _MAX_LINE_LENGTH) for text in reversed(shown))


def _redact_and_drop_stack_frames(entry: LogEntry, secrets: set[str]) -> list[str]:
    masked = masking.mask_known_and_likely_secrets("\n".join(entry.lines), secrets)
    return [line for line in masked.splitlines() if line.strip() and not _STACK_FRAME.fullmatch(line)]
