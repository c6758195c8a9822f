# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What every service manager offers."""

from __future__ import annotations

import signal
from dataclasses import dataclass, field
from typing import NamedTuple

from ...findings import NOTE, REFUSAL, Finding
from ...snapshot import ProcessSnapshot, ServiceManagerFacts, StopConsequences

LOGGED = "The service manager's log has"


class Ending(NamedTuple):
    """How a process has ended. ``words`` follow its name, as in "was killed by SIGKILL"."""

    words: str
    is_out_of_memory: bool = False


OUT_OF_MEMORY = Ending("was killed by the kernel for lack of memory", is_out_of_memory=True)


@dataclass(frozen=True)
class State:
    """A service's state according to its manager, trusted only as far as /proc agrees.

    ``words``: text for people. ``main``: the service's main pids. ``others``: the pids that belong with them.
    ``active``: the manager has something to stop. ``coming``: the manager is about to start the service by itself.
    ``pid_files``: when each was written (ns), by name. ``hints``: the main pids that are only numbers in a file, each
    with the name of that file; the manager itself vouches for all other pids. ``published``: for a container, the
    port inside it for each port of the host; None for any other service. ``facts``: what ``Manager.recalling`` gets
    once the node is held. ``restarts``: how often the manager has restarted the service by itself; None if it does not
    count. ``ended``: how the last process ended; None if the manager does not tell.
    """

    words: str
    main: set[int]
    others: set[int]
    active: bool
    coming: bool
    pid_files: dict[str, int] = field(default_factory=dict)
    hints: dict[int, str] = field(default_factory=dict)
    published: dict[int, int] | None = None
    facts: ServiceManagerFacts = field(default_factory=ServiceManagerFacts)
    restarts: int | None = None
    ended: Ending | None = None


def ended_by(status: int, is_out_of_memory: bool = False) -> Ending:
    """Describe an exit ``status``, which is negative for a signal. A shell or an engine adds 128 to a signal."""
    if is_out_of_memory:
        return OUT_OF_MEMORY
    names = {one.value: one.name for one in signal.Signals}
    if status < 0:
        return Ending(f"was killed by {names.get(-status, f'signal {-status}')}")
    like_signal = f", which usually means {names[status - 128]}" if status - 128 in names else ""
    return Ending(f"ended with status {status}{like_signal}")


def report_slip(found: str, do: str, is_grave: bool) -> Finding:
    """Return the finding for a likely mistake in the inventory: a refusal if it ``is_grave``, else a note."""
    return Finding("probe-blind", found, do, REFUSAL if is_grave else NOTE)


class Manager:
    """One service, as its manager sees it.

    ``start`` and ``stop`` are argument lists, run in ``folder``. ``start_ends``: ``start`` leaves no process behind as
    part of the service. ``starts_as_caller``: the service runs as the user who calls ``start``. ``log_folder``: where
    the service has its logs, if that is known. ``has_pid_file``: whether it heeds the inventory's pid file.
    ``starts_on_demand``: something waited to start the service when it was held, and was stopped with it.
    ``start_leaves_a_monitor``: a process that the service needs may stay in the control group of who has started it.
    ``restarts_while_held``: it may try to start a held service over and over, and then does so at a bad moment.
    """

    start: list[str]
    stop: list[str]
    folder = "/"
    start_ends = False
    starts_as_caller = False
    log_folder = ""
    has_pid_file = False
    starts_on_demand = False
    start_leaves_a_monitor = False
    restarts_while_held = False

    def recalling(self, facts: ServiceManagerFacts) -> Manager:
        """The manager to use, given the ``facts`` of its state before the last hold; they are empty without one."""
        return self

    def state(self, remembered: ProcessSnapshot | None) -> State:
        """The service's state. Raises Refusal probe-blind if it cannot be read.

        ``remembered`` is an earlier description of the service, or None.
        """
        raise NotImplementedError

    def after_stop(self) -> StopConsequences:
        """Predict the consequences of stopping the service."""
        return {"why_not_startable": None, "stops_along": []}

    def slips(self) -> list[Finding]:
        """What looks wrong in the inventory's settings for this manager."""
        return []

    def has_barrier(self, marker: str) -> bool:
        """Whether the manager refuses to start the service while ``marker`` exists; True if it has no such feature."""
        return True

    def install_barrier(self, marker: str) -> None:
        """Make the manager refuse a start while ``marker`` exists. Raises Refusal config-not-writable."""

    def remove_barrier(self) -> bool:
        """Remove the barrier, and return whether there was one."""
        return False

    def suspend_barrier(self) -> None:
        """Disable a barrier that cannot be removed, until the next boot or ``install_barrier``. Raises Refusal."""

    def before_start(self) -> None:
        """Clear any obstacle to a start that the last call of ``state`` found."""

    def logs(self, since: float | None) -> dict[str, str]:
        """The end of each log that the manager keeps of the service, from the Unix time ``since`` if it can tell.

        The keys are the words that introduce a log in a refusal.
        """
        return {}
