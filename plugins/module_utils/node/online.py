# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start a node again, and see that it serves."""

from __future__ import annotations

import time
from collections.abc import Mapping
from functools import partial
from typing import Any, NamedTuple, NoReturn

from ..gate.epochs import OWN, STAGED, require_permit
from ..refusal import FailedStart, Refusal
from ..serving_state import Serving, ServingSigns, ServingState, judge_serving
from ..snapshot import (
    ConfigHashes,
    ConfigRewrittenAtStart,
    HealthCheckResult,
    HoldMarker,
    LastConfigSwitch,
    ProcessSnapshot,
)
from . import offline, staging
from .commands import launch, logind
from .commands.as_service import resolve_hosts_as_service
from .commands.command import Command, Outcome
from .failed_start import kinds
from .failed_start.cause import StartDiagnoser, StartDiagnosis
from .files import disk, hold, switching
from .files.epoch import Run
from .files.lock import is_wanted
from .files.names import is_hold
from .files.rewriting import SAME, UNDONE, ConfigRewriteDetector
from .node import LocalNode
from .offline import Restarts
from .processes.port_holders import describe_port_holders
from .processes.probe import Look
from .processes.procfs import Process, descendants
from .serving import weigh_evidence

_FIRST_POLL_SECONDS = 0.02
_LAST_POLL_SECONDS = 0.25
_LOOK_SECONDS = 1.0
# A process that outlived its stop gets this multiple of the stop timeout to exit. What goes beyond one timeout is
# capped, since other services of the wave may be down meanwhile.
_END_SHARE = 4
_END_SECONDS = 60
# Polling has a cost, so the pause grows to a tenth of the time waited so far.
_POLL_SHARE = 0.1
# A node without a health URL can only be looked at again. It gets this multiple of a look's duration in between.
_REST_SHARE = 3
# A service counts as dead if it has no process for this long after its start command has ended.
_GONE_SECONDS = 5.0
# A service whose process was replaced this often during one start is restarted by something else.
_REPLACED = 2
# AtlasDB ends if its first login is refused. PgBouncer refuses a login that has failed until a client asks for it after
# server_login_retry (15 s by default), and refuses that client too. So it takes that wait, and up to two more starts.
_STALE_REFUSAL_SECONDS = 15.0
_STARTS_AFTER_FENCE = 2
# A command that could not be launched has no status. A shell ends with 126 or 127 if it cannot run a program.
_UNRUNNABLE_STATUSES = (None, 126, 127)
_WHO_CHANGED_IT = "Find what changed the file, usually configuration management, and pause it."
_SEE_LOG = "Fix the error in the node's log, on the node or in the inventory."
_CHECK_COMMAND = "Fix the error in the node's log. If the log shows no start, correct atlasdb_start_command."
# These take the place of the two above if the log has no error to fix.
_NOTHING_LOGGED = "Find out on the node why it does not serve."
_NOTHING_LOGGED_BY_COMMAND = "Check atlasdb_start_command. If it is right, find out on the node why it does not serve."
_MAY_BE_SLOW = f"{_SEE_LOG} If the service only starts slowly, raise atlasdb_start_timeout."
_SLOW_TO_END = (
    "The process was told to stop. Check in its log why that takes so long, or end it with kill PID. After that, the"
    " node stays down until a run starts it."
)
_DONE = (switching.SWITCHED, switching.REVERSED)


class _Missing(NamedTuple):
    """``what`` keeps a node from serving, what to ``do``, the refusal's ``code``, and the ``kind`` of cause."""

    what: str
    do: str = _SEE_LOG
    code: str = "node-unhealthy"
    kind: str = kinds.NOT_SERVING
    may_hang: bool = False
    """Whether the process may be stuck in its start, so that another start might help."""


_stuck = partial(_Missing, do=_MAY_BE_SLOW, may_hang=True)


class _Poll(NamedTuple):
    """One look at a service that starts."""

    look: Look
    taken: float
    """The time.monotonic from before the look."""
    has_strays: bool
    """Whether it has processes that began while the node was held. They have been told to end."""
    is_last: bool
    """Whether the wait for this start is over."""

    @property
    def has_candidate(self) -> bool:
        """Whether a process runs that may turn out to be the new service."""
        return self.look.running and not self.has_strays


class _StartWait:
    """The wait for one start. ``command`` is the start command, or None for a process that was there already."""

    def __init__(self, command: Command | None, timeout: float) -> None:
        self.command = command
        self.outcome: Outcome | None = None
        """How the command has ended; None while it runs."""
        self.began = time.monotonic()
        self.deadline = self.began + timeout
        self.last_alive = self.began
        """When the service last had a process, or was about to get one."""
        self.last_intact = self.began
        """When its configuration was last seen as the run has left it."""
        self.owes_start = command is None
        """Whether the start command is due if the service ends: this wait has not given it a fair start yet."""

    @property
    def is_command_running(self) -> bool:
        return self.command is not None and self.outcome is None

    def is_over(self, now: float) -> bool:
        """Return whether the timeout has passed, or the service has been without a process or its file for too long."""
        return now > self.deadline or now > min(self.last_alive, self.last_intact) + _GONE_SECONDS


def switch_in(
    node: LocalNode, run: Run, effects: bool, looked_at: ConfigHashes | None = None, restarts: Restarts | None = None,
    permit: Mapping[str, Any] | None = None,
) -> bool:  # fmt: skip
    """Put the staged files in place, and return whether that was needed.

    Without ``effects``, only check, with the same refusals. ``looked_at`` has the hashes of TimeLock files that are in
    place already; these need no switch, whoever put them there.
    """
    marker = hold.read_marker(node.install)
    if marker is None and looked_at is not None:
        _require_as_looked_at(node, looked_at)
        return _clear(node, effects)
    record = switching.read_record(node.install)
    if switching.is_done(node.install, record, _DONE, marker) and not _another_is_staged(node, record):
        return _clear(node, effects)
    about, runtime = switching.plan_switch(node, offline.require_held(node, marker))
    if _await_end(node, marker, effects, restarts or Restarts(node)):
        # The files may have changed during the wait.
        about, runtime = switching.plan_switch(node, offline.require_held(node, marker))
    require_permit(permit or {}, run.guard, about["sha256"], STAGED)
    if effects:
        switching.switch(node, run, marker, about, runtime)
        switching.clear(node)
    return True


def put_back(
    node: LocalNode, run: Run, effects: bool, kept: bool = False, restarts: Restarts | None = None,
    permit: Mapping[str, Any] | None = None,
) -> bool:  # fmt: skip
    """Restore the kept file, and return whether that was needed. A node that is not held needs nothing.

    With ``kept``, the file may be a TimeLock configuration that was switched in before the hold.
    """
    marker = hold.read_marker(node.install)
    record = switching.read_record(node.install)
    switched = switching.is_done(node.install, record, (switching.SWITCHED,), marker)
    if switched if not kept else marker and switching.is_done(node.install, record, _DONE, marker):
        raise Refusal(
            "config-mixed-active",
            f"{node.install.path} cannot be restored: run {record['run_id']} has installed the new configuration.",
            "If the status shows the store as invalidated, keep the new file: it is the right one. If the store is"
            " active, stop the service, and find out why the node has the new file.",
        )
    if marker is None:
        current = disk.read(node.install.path)
        if current is not None and is_hold(current):
            raise hold.refuse_missing_marker(node.install)
        return _clear(node, effects)
    _require_hold_or_original(node, marker)
    require_permit(permit or {}, run.guard, marker["sha256"], OWN)
    if not switching.is_done(node.install, record, (switching.PUT_BACK,), marker):
        never_held = hold.is_original(node.install, marker) and node.probe.look(marker["seen"]).running
        if not never_held and _await_end(node, marker, effects, restarts or Restarts(node)):
            _require_hold_or_original(node, marker)  # the file may have changed during the wait
        if effects and not never_held:
            switching.put_back(node, run, marker)
    if effects:
        switching.clear(node)
    return True


def _require_hold_or_original(node: LocalNode, marker: HoldMarker) -> None:
    if not (hold.is_intact(node.install, marker) or hold.is_original(node.install, marker)):
        raise hold.refuse_rewritten(node.install)


def prove_configured(node: LocalNode, restarts: Restarts | None = None) -> dict:
    """Prove that the switched-in file is in place and no older process lives. Raises Refusal.

    What was started while the node was held is ended first.
    """
    record = switching.read_record(node.install)
    if hold.read_marker(node.install) or not switching.is_done(node.install, record, _DONE, None):
        raise Refusal("proof-missing", f"{node.install.path} is not the file that the run installed.", _WHO_CHANGED_IT)
    Starting(node, [], restarts=restarts).is_needed()
    detail = f"{node.install.path} is the file that run {record['run_id']} installed, and no older process runs"
    return {"kind": "configured", "how": record["how"], "seen_before": record["was_running"], "detail": detail}


def _require_as_looked_at(node: LocalNode, looked_at: ConfigHashes) -> None:
    """Raise Refusal config-changed unless the files are the ones that were found to be for TimeLock."""
    for beside, sha256 in ((node.install, looked_at["install"]), (node.runtime, looked_at["runtime"])):
        current = disk.read(beside.path) if beside is not None else None
        if (disk.sha256(current) if current is not None else None) != sha256:
            path = (beside or node.install).path
            raise Refusal("config-changed", f"{path} has changed since this run read it.", _WHO_CHANGED_IT)


def _another_is_staged(node: LocalNode, record: LastConfigSwitch) -> bool:
    about = staging.read_about(node.install)
    return about is not None and about["sha256"] != record["sha256"]


def _clear(node: LocalNode, effects: bool) -> bool:
    return switching.clear(node) if effects else not switching.is_clear(node)


def _patience(node: LocalNode) -> float:
    return max(node.service.stop_timeout, min(_END_SHARE * node.service.stop_timeout, _END_SECONDS))


def _await_end(node: LocalNode, marker: HoldMarker, effects: bool, restarts: Restarts) -> bool:
    """Wait until the processes that the service has now are gone, and return whether there was a wait.

    Those that were started since the stop are ended. Their successors are not waited for, since there may always be
    one: ``Starting`` ends them. Without ``effects``, check once. Raises Refusal node-still-running.
    """
    seen = marker["seen"]
    if effects:
        offline.end_restarts(node, seen, restarts)
    deadline = time.monotonic() + (_patience(node) if effects else 0)
    look = node.probe.look(seen)
    awaited, waited = set(look.processes), False
    while look.running:
        if not node.probe.is_restarted(look, seen):
            awaited |= set(look.processes)
        elif not effects or awaited.isdisjoint(look.processes):
            break
        else:
            restarts.end(look, look.processes)
        if time.monotonic() >= deadline:
            raise offline.still_running(node, look, seen, " The node is held.", restarts, _SLOW_TO_END)
        time.sleep(_LAST_POLL_SECONDS)
        look, waited = node.probe.look(seen), True
    return waited


def wants_start(node: LocalNode, state: str) -> bool:
    """Whether the service should run now. A node that was put back runs only if it ran before the hold."""
    record = switching.read_record(node.install)
    if state == "timelock":
        return True
    is_back = switching.is_done(node.install, record, (switching.PUT_BACK,), None)
    return is_back and (record["was_running"] or node.manager.starts_on_demand)


def _leave(command: Command | None) -> None:
    if command:
        command.leave()


def _with_advice(failure: FailedStart, more: str) -> FailedStart:
    return FailedStart(failure.code, failure.found, f"{failure.do} {more}", failure.cause_kind, failure.cause)


def _pause(began: float) -> None:
    seconds = (time.monotonic() - began) * _POLL_SHARE
    time.sleep(min(max(seconds, _FIRST_POLL_SECONDS), _LAST_POLL_SECONDS))


def _explain(serving: Serving, seen: ProcessSnapshot, answer: HealthCheckResult | None) -> _Missing:
    """Return what keeps a new process from serving, with the advice for it."""
    if set(serving.missing_ports) & set(seen["listening"]):
        return _stuck(serving.reason, kind=kinds.PORT_TAKEN)
    if serving.missing_ports:
        return _stuck(serving.reason, do=f"{_MAY_BE_SLOW} If it has no such port, correct atlasdb_service_ports.")
    kind = kinds.name_cause(serving, answer).kind
    # A service that refuses a login has got through its start, and a suspended one would not obey a stop.
    may_hang = kind != kinds.HEALTH_LOGIN_REFUSED and serving.state is not ServingState.SUSPENDED
    return _stuck(serving.reason, kind=kind, may_hang=may_hang)


class Starting:
    """Starts a node's service and waits until it serves.

    The service must connect to one of ``endpoints`` (TimeLock's ``host:port``), unless the list is empty.
    ``rewritten`` has the files that the start has written anew, and ``started`` whether the start command was run.
    ``was_healthy`` says that the health URL has accepted the login earlier in this run.
    ``after_fence`` says that its database login was disabled until now, which a pooler or a cache may still believe.
    ``withheld`` are the saved variables that the last start did not get.
    """

    def __init__(
        self, node: LocalNode, endpoints: list[str], log_path: str = "", restarts: Restarts | None = None,
        epoch: int = 0, was_healthy: bool = False, after_fence: bool = False,
    ):  # fmt: skip
        self._epoch = epoch
        self._spare_starts = _STARTS_AFTER_FENCE if after_fence else 0
        self._refused_until = time.monotonic() + _STALE_REFUSAL_SECONDS
        self._health = partial(node.probe.health, was_accepted=was_healthy)
        self.rewritten: list[ConfigRewrittenAtStart] = []
        self.started = False
        self.withheld: tuple[str, ...] = ()
        self._as_login = False
        self._doubt_limit = launch.Doubt.CERTAIN
        self._restarts = restarts or Restarts(node)
        self._mains: set[int] = set()
        self._while_held = switching.while_held(node)
        self._node = node
        self._log_path = log_path
        self._cause = StartDiagnoser(node, log_path)
        self._watch = ConfigRewriteDetector(node)
        self._endpoints = endpoints
        self._since = switching.since(node)
        seen = (hold.read_marker(node.install) or switching.read_record(node.install) or {}).get("seen") or {}
        # A pid file may appear late, so similar processes count too. A manager without pid files knows its processes,
        # and a similar process may belong to another service.
        self._seen = seen if seen.get("pid_files") else None
        self._user = (self._seen or {}).get("user")

    def is_needed(self) -> bool:
        """Whether the service is down, once what was started while the node was held has ended.

        Raises Refusal node-still-running if a process predates the switch.
        """
        deadline = time.monotonic() + _patience(self._node)
        while self._end_strays(look := self._node.probe.look(self._seen)):
            if time.monotonic() >= deadline:
                raise self._restarts.refusal(look)
            time.sleep(_LAST_POLL_SECONDS)
        if old := self._older(look):
            raise Refusal(
                "node-still-running",
                f"Process {', '.join(str(one.pid) for one in old)} of {self._node.service.name} started before its"
                " configuration file last changed.",
                "The process may still use the old configuration: stop it by hand. The next run starts the node.",
            )
        self._cause.ignore_previous_exit(look)
        return not look.running

    def _older(self, look: Look) -> list[Process]:
        return [process for process in look.processes if process.start < self._since]

    def _end_strays(self, look: Look) -> bool:
        """End the processes that began while the node was held, and return whether there are any.

        Nothing tells which file such a process has read, so none counts as the new one. One that is older still is
        left for the operator to see.
        """
        older = self._older(look)
        if not older or not all(process.start in self._while_held for process in older):
            return False
        everything = {process.pid: process for process in look.processes}
        self._restarts.end(look, [everything[pid] for pid in descendants({one.pid for one in older}, everything)])
        return True

    def mark_logs(self) -> None:
        """Let the cause of a failure be only what is logged from now on, also for later looks at the node."""
        self._cause.logs.mark_current_end()
        switching.note(self._node.install, {"log_marks": self._cause.logs.marks})

    def start(self) -> Command:
        """Launch the start command. The caller must pass it to ``await_service``."""
        manager = self._node.manager
        self.started = True
        manager.before_start()
        options = launch.build_start_options(self._node, self._user, self._as_login, self._doubt_limit)
        command = Command(manager.start, manager.folder, False, options)
        self.withheld = command.launch.withheld
        return command

    def await_service(self, command: Command | None) -> tuple[dict, float]:
        """Wait until the service serves. Return the proof, and the time.monotonic from before the look behind it.

        Raises Refusal node-unhealthy, or node-not-on-timelock if only the connection to TimeLock is missing. Raises
        config-rewritten if the start has undone the configuration, whether the service serves or not. Raises
        operator-lock-lost if a later run wants the node: the process may be waiting for a quorum that nobody starts.
        """
        wait = _StartWait(command, self._node.service.start_timeout)
        while True:
            poll = self._poll(wait)
            if self._has_command_lacked_root(wait, poll):
                self._as_login = True
                return self.await_service(self.start())
            if self._is_start_due(wait, poll):
                self.mark_logs()
                return self.await_service(self.start())

            answer = self._health(poll.look, is_last=poll.is_last) if poll.has_candidate else None
            seems_well = poll.has_candidate and (answer is None or answer["ok"])
            # A proof reads the kernel's sockets, which costs more than anything else here.
            if seems_well or poll.is_last:
                proof, missing = self._prove(poll.look, answer, poll.is_last)
                # A service that is healthy with an undone file may be issuing timestamps from the wrong source.
                if missing is None or poll.is_last or (answer and self._undone()):
                    return self._end_wait(wait, poll, proof, missing)

            if poll.has_candidate and is_wanted(self._node.install, self._epoch):
                self._give_way_to_later_run(wait, poll)
            self._rest(wait, poll, answer, seems_well)

    def _poll(self, wait: _StartWait) -> _Poll:
        """Look at the service, end its strays, and bring the ``wait`` up to date."""
        taken = time.monotonic()
        look = self._node.probe.look(self._seen)
        self._cause.observe_processes(look)
        if look.main:
            self._mains.add(look.main)
        has_strays = self._end_strays(look)
        if has_strays:
            wait.owes_start = True  # A stray may have kept our process from starting.
        if wait.command and wait.outcome is None:
            wait.outcome = wait.command.poll(0)
        if look.running or look.state.coming or wait.is_command_running:
            wait.last_alive = taken
        # A file that is being written looks undone for a moment, so one such look does not end the wait.
        if not self._undone():
            wait.last_intact = taken
        # Its manager would restart it until the timeout, and no start can succeed while another program has its port.
        if self._count_ended_processes(look) >= _REPLACED and self._node.probe.lost_ports(look):
            wait.owes_start = False
            return _Poll(look, taken, has_strays, is_last=True)
        return _Poll(look, taken, has_strays, is_last=wait.is_over(taken))

    def _count_ended_processes(self, look: Look) -> int:
        """Return how many main processes the service has had during this start, and has no more."""
        return len(self._mains - set(look.pids))

    def _has_command_lacked_root(self, wait: _StartWait, poll: _Poll) -> bool:
        """Return whether the start command has failed because it ran as the service's user, and needs root."""
        if wait.command is None or wait.outcome is None or poll.look.running:
            return False
        # After a command that has succeeded, the process may take a moment to appear.
        if wait.outcome.status == 0 and not poll.is_last:
            return False
        printed = None if wait.outcome.status is None else wait.command.printed()
        return launch.start_needs_root(self._node, wait.command.launch, printed)

    def _is_start_due(self, wait: _StartWait, poll: _Poll) -> bool:
        """Return whether the service has ended before the timeout, and is still owed a start of its own.

        A process that was there already may have ended of a fault that is gone by now.
        """
        has_ended = poll.is_last and not poll.look.running and not wait.is_command_running
        has_time_left = poll.taken < wait.deadline
        # With an undone file it would start on the wrong source.
        return wait.owes_start and has_ended and has_time_left and not self._undone()

    def _end_wait(self, wait: _StartWait, poll: _Poll, proof: dict, missing: _Missing | None) -> tuple[dict, float]:
        """Return the ``proof`` and its time, or those of a second start if that may help. Raises Refusal otherwise."""
        try:
            self._conclude(wait.command, missing, poll.look, wait.outcome)
        except FailedStart as failure:
            if not poll.look.running and self._outwait_fence(failure):
                return self._start_again()
            may_hang = missing is not None and missing.may_hang
            return self._start_as_by_hand(failure, wait.command, poll.look, may_hang)
        finally:
            _leave(wait.command)
        self._keep_sight(poll.look)
        return proof, poll.taken

    def _give_way_to_later_run(self, wait: _StartWait, poll: _Poll) -> NoReturn:
        """Leave the process running, unless its start has undone the configuration. Raises Refusal in either case."""
        _leave(wait.command)
        self._conclude(wait.command, None, poll.look, wait.outcome)
        raise Refusal("operator-lock-lost", f"A newer run took over while {self._node.service.name} started.")

    def _rest(self, wait: _StartWait, poll: _Poll, answer: HealthCheckResult | None, has_tried_proof: bool) -> None:
        """Wait until the next look is due. A look reads every process of the host, and so slows the service's start."""
        if has_tried_proof:
            time.sleep(min(_REST_SHARE * (time.monotonic() - poll.taken), _LOOK_SECONDS))
        _pause(wait.began)
        # A health check is cheap, so it is repeated in place of a look.
        while answer and not answer["ok"] and time.monotonic() < poll.taken + _LOOK_SECONDS:
            answer = self._health(poll.look)
            if not answer["ok"]:
                _pause(wait.began)

    def _outwait_fence(self, failure: FailedStart) -> bool:
        """Return whether a service that has ended gets another start, and first wait until its login may work."""
        if not self._spare_starts or failure.cause_kind not in (kinds.LOGGED_ERROR, kinds.PROCESS_EXITED):
            return False
        self._spare_starts -= 1
        while not is_wanted(self._node.install, self._epoch):
            if time.monotonic() >= self._refused_until:
                return True
            time.sleep(_LAST_POLL_SECONDS)
        return False

    def _start_again(self) -> tuple[dict, float]:
        self._mains.clear()  # Our own starts are no sign that something else restarts the service.
        self.mark_logs()
        return self.await_service(self.start() if self.is_needed() else None)

    def _start_as_by_hand(
        self, failure: FailedStart, command: Command | None, look: Look, may_hang: bool
    ) -> tuple[dict, float]:
        """Start a service that has ended or ``may_hang`` again, without the saved variables that may be the cause.

        Raises the ``failure`` if that does not help.
        """
        is_second_start = self._doubt_limit != launch.Doubt.CERTAIN
        if command is None or is_second_start or failure.cause_kind in kinds.NODE_LOCAL_KINDS:
            raise failure
        # A process that still runs must be stopped first, which only a likely cause is worth.
        if look.running and not may_hang:
            raise failure
        limit = launch.Doubt.LIKELY if look.running else launch.Doubt.POSSIBLE
        suspects = [name for name, doubt in command.launch.supplied if doubt >= limit]
        if not suspects or is_wanted(self._node.install, self._epoch):
            raise failure
        if look.running:
            try:
                self._stop(Restarts(self._node))
            except Refusal:
                raise _with_advice(failure, "The run could not stop the process for a second start.") from None
            command.kill()
        self._doubt_limit = limit
        try:
            return self._start_again()
        except FailedStart as second:
            # The gate must hear of a process that runs, and is not on TimeLock. A stopped one is no longer there.
            failure = second if look.running or self._node.probe.look(self._seen).running else failure
        raise _with_advice(failure, f"A second start without {launch.list_names(suspects)} failed too.")

    def _prove(self, look: Look, answer: HealthCheckResult | None, is_last: bool) -> tuple[dict, _Missing | None]:
        """Return the proof that the new process serves, as far as it goes, and what it lacks to be complete."""
        seen = self._node.probe.sight(look)
        listening = seen["listening_own"]
        proof = {"kind": "serving", "since_ticks": self._since, "pids": seen["pids"], "listening": listening}
        if missing := self._check_process_is_new(look):
            return proof, missing

        signs = ServingSigns(
            is_running=look.running,
            is_suspended=bool(self._node.probe.suspended(look)),
            named_ports=self._node.service.ports,
            own_ports=listening,
        )
        # To ask its ports and read its log takes time. That is spared while the cheap signs already speak against it.
        serving = judge_serving(signs)
        if not serving.is_proved_to_serve:
            return proof, _explain(serving, seen, answer)

        evidence = weigh_evidence(self._node, look, answer, self._log_path, self._node.service.atlasdb_version)
        if not evidence.is_conclusive and (awaited := self._list_awaited_ports(look, seen, is_last)):
            what = f"it does not listen on port {', '.join(map(str, awaited))}, which it used before the stop"
            return proof, _stuck(what, do=f"{_MAY_BE_SLOW} If its ports have changed, set atlasdb_service_ports.")
        proof.update(health=answer, answered=evidence.answered)
        serving = judge_serving(signs._replace(obstacle=evidence.obstacle, health=answer))
        if not serving.is_proved_to_serve:
            return proof, _explain(serving, seen, answer)
        if evidence.is_early and not is_last:
            return proof, _stuck("its application does not answer yet")

        if self._endpoints:
            proof["timelock"] = self._list_connected_servers(look, seen)
            if not proof["timelock"]:
                what = f"it has no connection to any of TimeLock's servers {', '.join(self._endpoints)}"
                do = "Check the node's log and configuration file, and fix the cause on the node or in the inventory."
                return proof, _Missing(what, do, "node-not-on-timelock")
        return proof, None

    def _check_process_is_new(self, look: Look) -> _Missing | None:
        """Return what is missing unless a process runs that has read the present file, and that its manager knows."""
        if not look.running:
            do = _CHECK_COMMAND if self._node.service.manager == "command" else _SEE_LOG
            return _Missing("it has no process", do, kind=kinds.PROCESS_EXITED)
        if self._end_strays(look):
            return _Missing("something else started it while the node was held", offline.PAUSE_IT)
        if self._older(look):
            return _Missing("its process is older than its configuration", "Stop that process by hand.")
        if not look.state.main | look.state.others:
            # The process was found only by its likeness, which the next run may not know.
            do = "Check that the start command writes a pid file, and that atlasdb_pid_file names that file."
            return _Missing("its service manager does not see its process", do, may_hang=True)
        return None

    def _list_connected_servers(self, look: Look, seen: ProcessSnapshot) -> list[str]:
        addresses = resolve_hosts_as_service(self._node, look, self._endpoints) if self._endpoints else set()
        return sorted({socket["remote"] for socket in seen["sockets"]} & addresses)

    def _list_awaited_ports(self, look: Look, seen: ProcessSnapshot, is_last: bool) -> list[int]:
        """Return the usual ports that the service does not have yet. It opens them when its AtlasDB client is made.

        A new file may drop a port, such as that of the leader block. So at the end of the wait any one of them will do,
        or else the connection to TimeLock.
        """
        usual = self._node.usual_ports
        awaited = sorted(set(usual) - set(self._node.probe.fixed_ports(look))) if usual else []
        return [] if is_last and (awaited != usual or self._list_connected_servers(look, seen)) else awaited

    def _keep_sight(self, look: Look) -> None:
        """Remember a service that was down at its hold, and so has not been seen before."""
        record = switching.in_place(self._node.install)
        if record and not record["was_running"]:
            seen: ProcessSnapshot = {**(record.get("seen") or {}), **self._node.probe.describe(look)}
            switching.note(self._node.install, {"seen": seen, "was_running": True})

    def _undone(self) -> bool:
        self.rewritten = self._watch.find_rewritten_files()
        return any(one["how"] == UNDONE for one in self.rewritten)

    def _conclude(self, command: Command | None, missing: _Missing | None, look: Look, outcome: Outcome | None) -> None:
        """Raise Refusal unless nothing is ``missing`` and the configuration is intact."""
        undone = self._undone()
        if command:
            # A command that hangs without a service would keep the node's lock, and might start the service later.
            if not look.running:
                command.kill()
            self._watch.record_rewrites(self.rewritten)
            if not self._outlive_login(command.launch, look) and missing is None:
                do = "Let Ansible become root, or run on the node, for Ansible's user: loginctl enable-linger USER."
                missing = _Missing("systemd-logind will kill it when Ansible logs out", do)
        if missing is None and not undone:
            return
        told = self._cause.diagnose(look, command.printed() if command else "", outcome.status if outcome else None)
        if missing is None or undone:
            found = f"The start of {self._node.service.name} has rewritten {self._list_changed_paths()}"
            found += f", which undid this run's change. {self._take_down()}"
            raise Refusal("config-rewritten", f"{found} {told.evidence if missing else ''}".strip())
        raise self._describe_failure(missing, told, look, command, outcome)

    def _list_changed_paths(self) -> str:
        """Return the files to which the start has given other content, as words; empty if there are none."""
        return " and ".join(one["path"] for one in self.rewritten if one["how"] != SAME)

    def _describe_failure(
        self, missing: _Missing, told: StartDiagnosis, look: Look, command: Command | None, outcome: Outcome | None
    ) -> FailedStart:
        """Return the refusal for a failed start: its cause first, then all else that was seen, and what to do."""
        cause = self._choose_cause(missing, told, look, outcome)
        symptom = "" if cause.line.startswith(missing.what) else f": {missing.what}"
        found = [f"{cause.line}. {self._node.service.name} does not serve after its start{symptom}."]
        do = missing.do
        if told.ended and told.ended not in cause.line:
            found.append(f"Its last process {told.ended}.")
        if (ended := self._count_ended_processes(look)) >= _REPLACED:
            found.append(f"Something keeps restarting it: {ended} of its processes have ended.")
            do = f"{_SEE_LOG} {offline.PAUSE_IT}"
        if paths := self._list_changed_paths():
            found.append(f"The start has rewritten {paths}.")
        found.append(f"Service manager: {look.state.words}.")
        if command:
            found.append(f"Start command: {outcome or 'still running'}.")
        found.append(told.evidence)

        if told.lacks_cause:
            do = do.replace(_SEE_LOG, _NOTHING_LOGGED).replace(_CHECK_COMMAND, _NOTHING_LOGGED_BY_COMMAND)
        do = kinds.ADVICE_BY_KIND.get(cause.kind, do)
        if command and cause.kind not in kinds.NODE_LOCAL_KINDS:
            do += launch.describe_supplied(command.launch)
        return FailedStart(missing.code, " ".join(found).rstrip(), do, cause.kind, cause.line)

    def _choose_cause(
        self, missing: _Missing, told: StartDiagnosis, look: Look, outcome: Outcome | None
    ) -> kinds.FailureCause:
        taken = describe_port_holders(self._node.probe.port_holders(look))
        cause = told.choose_cause(kinds.FailureCause(missing.kind, missing.what), taken)
        is_unrunnable = outcome is not None and outcome.status in _UNRUNNABLE_STATUSES
        if not is_unrunnable or look.running or taken:
            return cause
        line = cause.line if told.reason else f"the start command {outcome}"
        return kinds.FailureCause(kinds.START_COMMAND_UNRUNNABLE, line)

    def _outlive_login(self, how: launch.LaunchOptions, look: Look) -> bool:
        """Take the service out of any session that it is still in, and return whether it outlives that."""
        if not how.scope:
            return True
        logind.move_to_new_scope(how.scope, list(filter(logind.is_in_login_session, look.pids)))
        return not any(map(logind.is_killed_at_logout, look.state.main))

    def other_user(self, proof: dict) -> str | None:
        """A warning if the service, of which this is the ``proof``, runs as another user than it did."""
        users = [self._node.processes.user(process["pid"]) for process in proof["pids"]]
        now = sorted({user["uid"] for user in users if user})
        if not self._user or not now or self._user["uid"] in now:
            return None
        was, name = logind.get_user_name(self._user["uid"]), self._node.service.name
        user = logind.get_user_name(now[0])
        return f"{name} ran as the user {was}, but now runs as {user}. Make its start command switch to {was}."

    def _stop(self, restarts: Restarts) -> None:
        offline.stop_service(self._node, self._node.probe.describe(self._node.probe.look(self._seen)), None, restarts)

    def _take_down(self) -> str:
        """Stop a service that may take its timestamps from the wrong place, and say how that went."""
        restarts = Restarts(self._node)
        try:
            self._stop(restarts)
        except Refusal as refusal:
            return f"Stop the service now: it may repeat timestamps. {refusal.found}"
        self._watch.restore_files()
        if restarts.pids:
            return f"{restarts.found} Pause whatever restarts it now: the service may repeat timestamps."
        return "The run has stopped the service, and installed its own file again."
