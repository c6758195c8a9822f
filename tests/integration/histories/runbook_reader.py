# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who takes the numbered steps of one of the runbook's first five sections, and no other advice.

Unlike Reader, this one types a printed command only where a step says so. So the steps alone must bring the service up.
"""

from __future__ import annotations

import re

from .history import Event
from .manual import PLAYBOOK
from .reader import DoesNotApply, Meaning, Reader
from .world import Violation


class _LeavesSection(Exception):
    """A step says that the later ones do not apply."""


class RunbookReader(Reader):
    """Follows the steps in a ``simulation`` whose last screen has sent the operator to the runbook."""

    def __init__(self, simulation, can_bring_host_back=False):
        super().__init__(simulation)
        self._can_bring_host_back = can_bring_host_back
        self._screen = simulation.screen
        self.typed = []
        """The printed commands that the steps had the operator type."""
        self.examples = []
        """The commands that the steps give as their examples."""
        self.sent_to = None
        """The anchor of the section to which a step has sent the operator."""

    def follow_runbook(self, anchor, host=None, newcomers=()):
        try:
            super().follow_runbook(anchor, host, newcomers)
        except _LeavesSection:
            return

    def _get_meanings(self, anchor):
        return _SECTIONS[anchor]

    def _type_printed(self, offers):
        self.examples += self._step.commands
        if not offers:
            raise Violation("the screen has not printed the command that the step names")
        self.typed.append(offers[0].command)
        self._type(offers[0].command)

    def _leave_for_link(self):
        [self.sent_to] = self._step.links
        raise _LeavesSection

    # Commands.

    def _type_first_command(self):
        self._type_printed(self._screen.offers)

    def _type_confirming_command(self):
        [option] = self._step.names
        printed = [offer for offer in self._screen.offers if option in offer.command]
        completed = [offer._replace(command=f"{offer.command} {option}") for offer in self._screen.offers]
        self._type_printed(printed or completed)

    def _type_from_page(self):
        [command] = self._step.commands
        playbook, _blank, options = command.removeprefix(PLAYBOOK).partition(" ")
        self._screen = self._type(f"{playbook}.yml {options}".strip())

    def _check_nodes_are_up(self):
        up, _slash, _all = self._screen.status["up"].partition("/")
        if up != str(len(self._world.listed) - len(self._shut_down)):
            raise Violation("the steps have not brought the nodes up", self._screen.text)

    # A node does not start.

    def _fix_errors(self):
        if self._screen.cause != "node-unhealthy":
            raise Violation("the screen has no line with the cause", self._screen.text)
        self._simulation.replay([Event("repair", host.name) for host in self._world.listed])

    # The run was killed.

    def _leave_if_nothing_is_unfinished(self):
        status = self._screen.status
        if status["state"] in self._step.names and set(status["nodes"].values()) == {"serving"}:
            raise _LeavesSection

    # A node is dead.

    def _ping(self):
        [command] = self._step.commands
        self._find_hosts(command)

    def _bring_host_back(self):
        if not self._can_bring_host_back:
            raise DoesNotApply
        self._simulation.replay([Event("come_back", host.name) for host in self._subjects])

    def _skip_remaining_steps(self):
        raise _LeavesSection

    # Somebody else is connected.

    def _find_client(self):
        number = int(re.search(r"\b127\.0\.1\.(\d+)", self._screen.text)[1])
        self._subjects = [host for host in (*self._world.hosts, self._world.stray) if host.number == number]

    def _leave_if_damaged(self):
        if self._world.has_met_stray:
            self._leave_for_link()

    # TimeLock is down.

    def _leave_if_data_is_lost(self):
        if not (self._world.has_timelock or self._world.namespaces):
            self._leave_for_link()

    def _start_timelock(self):
        self._world.has_timelock = True


_NOTHING = Meaning()
_TYPE_FIRST = Meaning([RunbookReader._type_first_command])
_CHECK = Meaning([RunbookReader._type_from_page, RunbookReader._check_nodes_are_up])
_SECTIONS = {
    "a-node-does-not-start": [_NOTHING, Meaning([RunbookReader._fix_errors]), _TYPE_FIRST, _CHECK],
    "the-run-was-killed": [
        _NOTHING,
        _NOTHING,  # No run of the simulator is alive between two commands.
        Meaning([RunbookReader._type_from_page]),
        Meaning([RunbookReader._leave_if_nothing_is_unfinished], ["embedded", "migrated"]),
        _TYPE_FIRST,
        _CHECK,
    ],
    "a-node-is-dead": [
        Meaning([RunbookReader._ping]),
        Meaning(
            [RunbookReader._bring_host_back, RunbookReader._type_first_command, RunbookReader._skip_remaining_steps]
        ),
        Meaning([RunbookReader._shut_down_for_good]),
        Meaning([RunbookReader._type_confirming_command]),
        _CHECK,
        _NOTHING,
    ],
    "somebody-else-is-connected": [
        _NOTHING,
        Meaning([RunbookReader._find_client]),
        Meaning([RunbookReader._stop]),
        Meaning([RunbookReader._leave_if_damaged]),
        _TYPE_FIRST,
        _CHECK,
    ],
    "timelock-is-down": [
        _NOTHING,
        Meaning([RunbookReader._leave_if_data_is_lost]),
        Meaning([RunbookReader._start_timelock]),
        _TYPE_FIRST,
        _CHECK,
    ],
}
"""What each step of these sections asks for."""
