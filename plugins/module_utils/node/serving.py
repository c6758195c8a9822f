# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Weighs the evidence on whether a running process serves, for the judgement in serving_state.py.

From the strongest to the weakest:

1. The answer of the health URL or, without one, of the service's ports. Dropwizard listens long before it accepts.
2. What the AtlasDB client has logged. With ``initializeAsync`` a process answers although its client still waits for
   the store or TimeLock, refuses every transaction, and tries again every 10 s for ever. So this can qualify an answer.
3. A thread's name. Each part of the client that is not ready has a thread (AsyncInitializer.java).
4. An open port, or a process. A node that shows no more is unverified.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterable
from typing import NamedTuple

from ..snapshot import HealthCheckResult
from .files import disk
from .node import LocalNode
from .processes.java import list_agent_ports
from .processes.probe import Look

WAITING = "its AtlasDB client waits for the store or TimeLock (initializeAsync)"

_THREAD_NAME = "AsyncInitialize"
"""The 15 characters that Linux keeps of such a thread's name."""
_KEEPS_IDLE_THREADS = re.compile(r"v?0\.\d\d\.")
"""AtlasDB before 0.100.0 may keep the thread of a part that is ready."""

_FILE_BYTES = 1 << 20
_COMMENT = re.compile(r"(?<!\S)#.*")
_SERVER_BLOCK = re.compile(r"^\ufeff?server:.*\n?(?:^[ \t\r].*\n?|^\n)*", re.MULTILINE)
_PORT = re.compile(r"""(?<![\w.-])port: +["']?(\d{1,5})\b""")
_LOCAL_SERVER_PORT = re.compile(r"""\blocalServer["']?: +\S{1,300}:(\d{1,5})\b""")


class Evidence(NamedTuple):
    """Whether a process has ``answered``, and the ``obstacle`` that shows that it does not serve."""

    answered: bool = False
    obstacle: str | None = None
    is_conclusive: bool = False
    """Whether the answer is the application's. Another port, such as that of JMX, answers from the first moment."""
    is_early: bool = False
    """Whether it may still be loading, with ports that no run has seen before. A start waits, but does not fail."""


def weigh_evidence(
    node: LocalNode, look: Look, health: HealthCheckResult | None, log_path: str, version: str
) -> Evidence:
    """Return what shows whether the running service serves. A bad ``health`` is left to the caller to describe."""
    evidence = Evidence(health["ok"], is_conclusive=health["ok"]) if health else _weigh_ports(node, look)
    if _is_client_waiting(node, look, log_path, version, evidence.answered, bool(health and health["ok"])):
        return evidence._replace(obstacle=WAITING)
    return evidence


def list_answering_ports(node: LocalNode, look: Look) -> list[int]:
    """Return the ports that must answer after the next start: those that do now, or did before an earlier hold."""
    answers = {} if node.service.health_url else _ask(node, look, _read_configured_ports(node))
    return sorted({*filter(answers.get, answers), *node.before.get("answering_ports", ())})


def _read_configured_ports(node: LocalNode) -> set[int]:
    """Return the ports of the block ``server`` and of ``localServer``. A node has no parser, so these are hints."""
    text = _COMMENT.sub("", disk.peek(node.install.path, _FILE_BYTES))
    ports = _PORT.findall("".join(_SERVER_BLOCK.findall(text))) + _LOCAL_SERVER_PORT.findall(text)
    return set(map(int, ports)) - {0}


def _ask(node: LocalNode, look: Look, configured: set[int]) -> dict[int, bool]:
    """Ask the service's own ports that its file names, or else those of the inventory, or else all but the agents'."""
    listeners = node.probe.listeners(look)
    own, known = {one.port for one in listeners}, set(node.before.get("answering_ports", ()))
    ports = own & configured or own & set(node.service.ports)
    ports = ports or set(node.probe.fixed_ports(look)) - list_agent_ports(node.processes, look.pids)
    return node.probe.ask(look, [one for one in listeners if one.port in (ports & known or ports)])


def _weigh_ports(node: LocalNode, look: Look) -> Evidence:
    """Silence counts against a port that should answer. A process may also keep a port only to hold its number."""
    configured, known = _read_configured_ports(node), node.before.get("answering_ports")
    answers = _ask(node, look, configured)
    answering = set(filter(answers.get, answers))
    silent = set(answers) - answering
    is_young = (node.probe.started_at(look) or 0) > time.time() - node.service.start_timeout
    may_be_first_start = is_young and known is None
    if silent & set(known or ()) or (silent and not answering and (silent & configured or may_be_first_start)):
        return Evidence(obstacle=f"it listens on port {_join(silent)}, but does not answer there")
    own = {one.port for one in node.probe.listeners(look)}
    awaited = configured if may_be_first_start and not own else configured & set(known or ())
    if is_young and awaited and not own & configured:
        return Evidence(obstacle=f"it does not listen on port {_join(awaited)}, which its configuration names")
    if may_be_first_start and not answering & configured:
        lacks_port = configured or (not answering and own & list_agent_ports(node.processes, look.pids))
        if silent or (lacks_port and not node.usual_ports):
            return Evidence(is_early=True)
    return Evidence(bool(answering), is_conclusive=bool(answering & configured))


def _join(ports: Iterable[int]) -> str:
    return ", ".join(map(str, sorted(ports)))


def _is_client_waiting(
    node: LocalNode, look: Look, log_path: str, version: str, has_answered: bool, is_healthy: bool
) -> bool:
    """A port's answer says nothing of AtlasDB. So a thread counts beside it, if neither log nor health URL speaks."""
    names_by_process = [node.processes.thread_names(pid) for pid in look.pids]
    has_thread = any(_THREAD_NAME in names for names in names_by_process)
    # An old JVM gives all its threads one name.
    if not has_thread and (is_healthy or any(len(names) > 1 for names in names_by_process)):
        return False
    is_suspect = has_thread and not is_healthy and not _KEEPS_IDLE_THREADS.match(version)
    began = node.probe.started_at(look)
    if began is None or (is_suspect and not has_answered):
        return is_suspect
    # A node compiles what it imports at each call, and a stop reads no log.
    from .failed_start.log_analysis import INITIALIZER_STEP, find_unfinished_initializations
    from .failed_start.logs import TIME_SLACK_SECONDS, NodeLogs

    # The process before this one may have waited until a moment before.
    logs, since = NodeLogs(node, log_path), began + TIME_SLACK_SECONDS
    entries_by_log = {**logs.read_log_files(since), **logs.read_manager_logs(since)}.values()
    if any(INITIALIZER_STEP.search(entry.lines[0]) for entries in entries_by_log for entry in entries):
        return any(map(find_unfinished_initializations, entries_by_log))
    return is_suspect
