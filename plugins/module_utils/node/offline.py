# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hold, stop, prove: a node goes down and stays down."""

from __future__ import annotations

import signal
import time
from collections.abc import Collection, Iterable

from ..addresses import Endpoints
from ..refusal import Refusal
from ..snapshot import AtlasdbVersion, HoldMarker, ProcessOrPod, ProcessSnapshot
from . import staging
from .commands import launch, saved_environment
from .commands.command import Command
from .files import hold, switching
from .files.epoch import REPAIR, Run
from .node import LocalNode
from .processes.port_holders import describe_port_holders
from .processes.probe import Look
from .processes.procfs import Process
from .serving import list_answering_ports

_FIRST_POLL_SECONDS = 0.02
_LAST_POLL_SECONDS = 0.25
_KILLED_SECONDS = 10.0
# A socket closes with its process, but the kernel needs time to clean up.
_PORT_SECONDS = 3.0
_FIND_IT = "Run ss -tnp as root on the node to find the process with these connections, and stop it."
# After this many new processes without a moment between them, the service is not going to be seen gone.
_RESTARTS = 5
PAUSE_IT = (
    "Pause whatever restarts the service, such as a watchdog, monit, cron or a unit's Restart=. Or use a stop command"
    " that keeps it down, such as sv down or monit stop."
)


class Restarts:
    """The processes that something has started although the node was held. Each may be ended, as in a stop."""

    def __init__(self, node: LocalNode):
        self.pids: list[int] = []
        self._node = node
        self._asked: set[Process] = set()

    def end(self, look: Look, processes: Iterable[Process]) -> None:
        """Send SIGTERM, once, to those ``processes`` that are proved to be the service's own."""
        chosen = set(processes)
        pids = {process.pid for process in chosen}
        self.pids += sorted({process.pid for process in chosen if process.parent not in pids} - set(self.pids))
        new = chosen.intersection(self._node.probe.proved(look)) - self._asked
        self._asked |= new
        self._node.processes.send_signal(new, signal.SIGTERM)

    @property
    def found(self) -> str:
        return f"Something restarts {self._node.service.name}: it has started process {_list(self.pids)}."

    def refusal(self, look: Look) -> Refusal:
        return Refusal("node-still-running", f"{self.found} Service manager: {look.state.words}.", PAUSE_IT)


def would_change(node: LocalNode, run: Run, stop: bool, planned: list[ProcessOrPod]) -> bool:
    """Whether ``go_offline`` would hold or stop anything. Raises the same early refusals, and writes nothing."""
    marker = hold.read_marker(node.install)
    _require_staged_fits(node, run, marker)
    look = _look_before(node, marker, planned)
    would_hold = marker is None or not hold.is_intact(node.install, marker)
    return would_hold or (stop and (look.running or look.state.active))


def go_offline(
    node: LocalNode, run: Run, progress: dict, stop: bool, planned: list[ProcessOrPod], version: AtlasdbVersion | None,
    restarts: Restarts | None = None,
) -> None:  # fmt: skip
    """Hold the node if it is not held, and with ``stop`` stop its service if it runs and wait until it is gone.

    Call under the node's lock. ``progress`` records the work done, even if Refusal is raised: ``changed``, ``held``,
    ``seen`` (the service before the hold) and ``noticed`` (sentences). ``planned`` as in ``Probe.proved``. The
    AtlasDB ``version`` is remembered with the hold.
    """
    marker = hold.read_marker(node.install)
    _require_staged_fits(node, run, marker)
    look = _look_before(node, marker, planned)
    if marker is None:
        kept = switching.kept_sight(node.install, look.running)
        seen = kept["seen"] if kept else node.probe.describe(look, planned)
        if look.running:
            seen = {**seen, "answering_ports": list_answering_ports(node, look)}
        was_running = kept["was_running"] if kept else look.running
        saved_environment.save_environment(node, look)
        seen = {**seen, "atlasdb_version": version} if version else seen
        hold.take(node.install, run, seen, was_running)
        progress["changed"] = True
    else:
        seen = marker["seen"]
        _take_again(node, marker, look, progress)
        if run.playbook == REPAIR and hold.withdraw_checklist(node.install):
            progress["changed"] = True
    progress.update(held=True, seen=seen)
    if stop and (look.running or look.state.active):
        progress["changed"] = True
        stop_service(node, seen, planned, restarts)


def _look_before(node: LocalNode, marker: HoldMarker | None, planned: list[ProcessOrPod]) -> Look:
    """A look at the service. Raises Refusal if a hold and a stop would not do what they are for."""
    look = node.probe.look(marker["seen"] if marker else None)
    doubt = node.probe.doubt(look, planned)
    if doubt is not None:
        raise doubt
    return look


def recall(node: LocalNode, progress: dict) -> None:
    """Fill ``progress`` for a held node as ``go_offline`` did. Changes nothing on the node."""
    marker = hold.read_marker(node.install)
    if marker is not None:
        progress.update(held=True, seen=marker["seen"])


def _require_staged_fits(node: LocalNode, run: Run, marker: HoldMarker | None) -> None:
    """Refuse if the file that the ``run`` has staged is outdated. One of an earlier run is checked at its switch."""
    if (about := staging.read_about(node.install)) and about["epoch"] != run.epoch:
        return
    staging.require_source_unchanged(node.install, marker)
    if node.runtime is not None:
        staging.require_source_unchanged(node.runtime, None)


def _take_again(node: LocalNode, marker: HoldMarker, look: Look, progress: dict) -> None:
    record = switching.read_record(node.install)
    switched = switching.is_done(node.install, record, (switching.SWITCHED, switching.REVERSED), marker)
    if hold.retake(node.install, marker, record["sha256"] if switched else None):
        progress["changed"] = True
        progress["noticed"].append("The node's hold was incomplete or undone, so the run has held it again.")
    of_before = node.probe.of_before(look.processes, marker["seen"])
    late = [process.pid for process in look.processes if process not in of_before]
    if late:
        progress["noticed"].append(f"Process {_list(late)} was started although the node was held.")


def stop_service(
    node: LocalNode, seen: ProcessSnapshot, planned: list[ProcessOrPod] | None = None, restarts: Restarts | None = None
) -> None:
    """Stop the service through its manager.

    A stop script believes its pid file, so it is not run if that names another process. The service's proved processes
    get SIGTERM after half the timeout, and SIGKILL at the end if the inventory allows it. The manager's output is
    reported only if /proc does not confirm that the service is gone. What is started in their place gets SIGTERM at
    once, and is added to ``restarts``.
    """
    service, restarts = node.service, restarts or Restarts(node)
    stranger = node.probe.stranger(node.probe.look(seen), planned)
    if stranger is not None:
        raise stranger
    began = time.monotonic()
    command = _ask_to_stop(node, seen, began + service.stop_timeout / 2)
    if _is_gone(node, seen, command, began + service.stop_timeout / 2, restarts):
        return
    outcome = command.poll(0)
    if outcome is None or outcome.status is not None:
        _send(node, seen, planned, signal.SIGTERM)
        if _is_gone(node, seen, command, began + service.stop_timeout, restarts):
            return
        outcome = command.poll(0)
        command.kill()
        if service.stop_kill:
            _send(node, seen, planned, signal.SIGKILL)
            if _is_gone(node, seen, command, time.monotonic() + _KILLED_SECONDS, restarts):
                return
    said = f": {outcome}" if outcome else f" had not ended after {service.stop_timeout} s"
    look = node.probe.look(seen)
    spared = sorted(process.pid for process in set(look.processes) - set(node.probe.proved(look, planned)))
    unproved = f" Process {_list(spared)} got no signal, because it may not be the service's." if spared else ""
    do = None
    if outcome is not None and outcome.status in (None, 126, 127):
        do = "Correct the stop command: it cannot be run."
    elif spared:
        do = f"Check process {_list(spared)}. If it is the service's, stop it. If not, correct atlasdb_pid_file."
    raise still_running(node, look, seen, f" The stop command{said}.{unproved}", restarts, do)


def _ask_to_stop(node: LocalNode, seen: ProcessSnapshot, deadline: float) -> Command:
    """Begin the stop command. An engine takes no note of a stop between two restarts, so that is asked again."""
    while True:
        command = Command(
            node.manager.stop, node.manager.folder, True, launch.build_stop_options(node, seen.get("user"))
        )
        outcome = command.poll(deadline - time.monotonic()) if node.manager.restarts_while_held else None
        if outcome is None or outcome.status is None or time.monotonic() > deadline:
            return command
        if not node.probe.look(seen).state.active:
            return command
        time.sleep(_LAST_POLL_SECONDS)


def end_restarts(node: LocalNode, seen: ProcessSnapshot, restarts: Restarts) -> None:
    """Stop a held service that its manager starts over and over, as after a reboot.

    It may never be seen gone, or come up by itself with the next file while its socket stays down.
    """
    if node.manager.restarts_while_held:
        look = node.probe.look(seen)
        if look.state.active and not node.probe.of_before(look.processes, seen):
            stop_service(node, seen, None, restarts)


def _is_gone(node: LocalNode, seen: ProcessSnapshot, command: Command, deadline: float, restarts: Restarts) -> bool:
    """Whether the stop command ends and the service is gone in time. Raises Refusal if it is restarted without end."""
    pause = _FIRST_POLL_SECONDS
    while time.monotonic() < deadline:
        outcome = command.poll(pause)
        if outcome is not None:
            look = node.probe.look(seen)
            if not look.running and not look.state.active:
                return True
            if outcome.status is None:
                break
            if node.probe.is_restarted(look, seen):
                _end_restarted(look, restarts)
                pause = _FIRST_POLL_SECONDS
            _sleep_while_alive(node, look.processes, pause)
        pause = min(2 * pause, _LAST_POLL_SECONDS)
    return False


def _sleep_while_alive(node: LocalNode, processes: Collection[Process], seconds: float) -> None:
    """A look reads every process of the host. Asking for a known one is cheap, and notices its end sooner."""
    until = time.monotonic() + seconds
    time.sleep(_FIRST_POLL_SECONDS)
    while time.monotonic() < until and (not processes or any(node.processes.get(one.pid) for one in processes)):
        time.sleep(_FIRST_POLL_SECONDS)


def _end_restarted(look: Look, restarts: Restarts) -> None:
    restarts.end(look, look.processes)
    if len(restarts.pids) > _RESTARTS:
        raise restarts.refusal(look)


def _send(node: LocalNode, seen: ProcessSnapshot, planned: list[ProcessOrPod] | None, number: signal.Signals) -> None:
    """Send the signal to each live process that is proved to be the service's own."""
    node.processes.send_signal(node.probe.proved(node.probe.look(seen), planned), number)


def still_running(
    node: LocalNode, look: Look, seen: ProcessSnapshot, more: str, restarts: Restarts, do: str | None
) -> Refusal:
    """The refusal for a held node that has a process. ``do`` is the advice for one that is only slow to end."""
    if node.probe.is_restarted(look, seen):
        restarts.pids += [pid for pid in [look.main or look.pids[0]] if pid not in restarts.pids]
        return restarts.refusal(look)
    return _still_running(node, look, more, do)


def _still_running(node: LocalNode, look: Look, more: str, do: str | None = None) -> Refusal:
    who = f"Process {_list(look.pids)} of {node.service.name} is" if look.pids else f"{node.service.name} may be"
    suspended = " ".join(map(str, node.probe.suspended(look)))
    do = f"The process is suspended. Let it exit with: kill -CONT {suspended}" if suspended else do
    return Refusal("node-still-running", f"{who} still running. Service manager: {look.state.words}.{more}", do)


def require_held(node: LocalNode, marker: HoldMarker | None) -> HoldMarker:
    """As ``hold.require_intact``, and says so if the node runs again with its old file."""
    if marker is not None and hold.is_original(node.install, marker):
        look = node.probe.look(marker["seen"])
        if node.probe.is_restarted(look, marker["seen"]):
            raise Refusal(
                "hold-impossible",
                f"{node.install.path} has been rewritten while the node was held: something restored the old file, and"
                f" started the service (process {_list(look.pids)}).",
                "Stop the node now, and pause whatever did that, usually configuration management. Then see 'Nodes stay"
                " held' in the manual.",
            )
    return hold.require_intact(node.install, marker)


def prove(node: LocalNode, store: Endpoints | None, restarts: Restarts | None = None) -> list[dict]:
    """The proofs that the node is down and stays down. Raises Refusal.

    With ``store``, the key-value service's endpoints, also prove that nothing on the host is connected to them.
    Changes nothing, except that with ``restarts`` it ends what has been started since the stop.
    """
    marker = require_held(node, hold.read_marker(node.install))
    seen = marker["seen"]
    look = node.probe.look(seen)
    deadline = time.monotonic() + node.service.stop_timeout
    while restarts and look.running and not node.probe.of_before(look.processes, seen) and time.monotonic() < deadline:
        if node.probe.is_restarted(look, seen):  # one that has only just begun shows no evidence yet
            _end_restarted(look, restarts)
        time.sleep(_FIRST_POLL_SECONDS)
        look = node.probe.look(seen)
    if look.running:
        raise still_running(node, look, seen, "", restarts or Restarts(node), None)
    deadline = time.monotonic() + _PORT_SECONDS
    while in_doubt := sorted(set(look.listening) - set(node.probe.lost_ports(look))):
        if time.monotonic() > deadline:
            who = describe_port_holders(node.probe.port_holders(look))
            raise Refusal("port-still-open", f"Port {_list(in_doubt)} is still open after the stop{who and ': '}{who}.")
        time.sleep(_LAST_POLL_SECONDS)
        look = node.probe.look(seen)
    unconnected = [_prove_unconnected(node, store, seen)] if store else []
    require_held(node, marker)
    nobody = "only another program" if look.listening else "nothing"
    ports = f", {nobody} listens on {_list(look.ports)}" if look.ports else ""
    before = _list([process["pid"] for process in seen["pids"]])
    gone = f"process {before} is gone" if before else "no process was seen"
    return [
        {"kind": "hold", "detail": f"{node.install.path} is held since {marker['since']}"},
        {
            "kind": "process",
            "seen_before": bool(seen["pids"]),
            "detail": f"{gone}{ports}; {look.state.words}",
            "clock": time.time(),
        },
        *unconnected,
    ]


def _prove_unconnected(node: LocalNode, store: Endpoints, seen: ProcessSnapshot) -> dict:
    deadline = time.monotonic() + _PORT_SECONDS
    left = node.probe.connected(store)
    while left:
        if time.monotonic() > deadline:
            counted = ", ".join(f"{left.count(remote)} to {remote}" for remote in dict.fromkeys(left))
            found = f"The node's host still has connections to the store: {counted}."
            raise Refusal("kvs-session-open", found, _FIND_IT)
        time.sleep(_LAST_POLL_SECONDS)
        left = node.probe.connected(store)
    before = [remote for remote in seen.get("connected") or [] if remote in store]
    return {
        "kind": "kvs_sockets",
        "seen_before": bool(before),
        "detail": f"no connection to {store}; before the hold there was {', '.join(before) or 'none'}",
    }


def _list(numbers: list[int]) -> str:
    return ", ".join(str(number) for number in numbers)
