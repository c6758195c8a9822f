# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who takes the numbered steps of one of the runbook's first five sections, and no other advice.

Unlike Reader, this one types a printed command only where a step says so. So the steps alone must bring the service up.
"""

from __future__ import annotations

import re

from .history import Event
from .reader import DoesNotApply, Reader, understands
from .world import SERVICE, Violation

PLAYBOOK = "ansible-playbook -i inventory.yml atlasdb.timelock."
_COMMAND = rf"{re.escape(PLAYBOOK)}\w+(?: --limit {SERVICE})?(?: -e \S+)*"
_EXAMPLE = rf"In the example, [^:]*: ({_COMMAND})"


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
        """The heading of the section to which a step has sent the operator."""

    def follow_runbook(self, heading, host=None, newcomers=()):
        try:
            super().follow_runbook(heading, host, newcomers)
        except _LeavesSection:
            return

    def _type_printed(self, offers):
        if not offers:
            raise Violation("the screen has not printed the command that the step names")
        self.typed.append(offers[0].command)
        self._type(offers[0].command)

    def _leave_for(self, heading):
        self.sent_to = heading
        raise _LeavesSection

    @understands(
        "Do not start (?:the|any) node by hand", "do not give it its old configuration file",
        "Leave the node in the inventory", "The run then continues with the other nodes",
        r"A host that does not answer may still be running the service\. No run can check your confirmation, [^.]*",
        r"Do not give any node its old configuration file\. Embedded timestamps would be lower [^.]*",
        r"For any other process, see \[the table below\]",
        r"Never start the dead node by hand, because [^.]*",
        r"When the run has finished, \[remove the node, replace it, or bring it back\]",
    )  # fmt: skip
    def _leave_as_it_is(self):
        pass

    # Commands.

    @understands("[Tt]ype the first command that (?:the run|the status|the run or the status) has printed")
    def _type_first_command(self):
        self._type_printed(self._screen.offers)

    @understands(
        r"Type the printed command that confirms the node as down\. If the run has printed none, add (-e \S+) to its"
        " first command"
    )
    def _type_confirming_command(self, option):
        printed = [offer for offer in self._screen.offers if option in offer.command]
        completed = [offer._replace(command=f"{offer.command} {option}") for offer in self._screen.offers]
        self._type_printed(printed or completed)

    @understands(_EXAMPLE)
    def _note_example(self, command):
        self.examples.append(command)

    @understands(f"Show the state of the service: ({_COMMAND})")
    def _type_from_page(self, command):
        playbook, _blank, options = command.removeprefix(PLAYBOOK).partition(" ")
        self._type(f"{playbook}.yml {options}".strip())
        self._screen = self._simulation.screen

    @understands(rf"Check that the status counts every (other )?node in the column UP[^:]*: ({_COMMAND})")
    def _check_nodes_are_up(self, leaves_one_out, command):
        self._type_from_page(command)
        count = len(self._world.listed) - bool(leaves_one_out)
        if not re.search(rf"(?m)^{SERVICE} .* {count}/\d+ ", self._screen.text):
            raise Violation("the steps have not brought the nodes up", self._screen.text)

    # A node does not start.

    @understands(r"Read the line Cause, and the service's log on the node\. Fix the error, on the node or in [^.]*")
    def _fix_errors(self):
        if "Cause (node-unhealthy)" not in self._screen.text:
            raise Violation("the screen has no line with the cause", self._screen.text)
        self._simulation.replay([Event("repair", host.name) for host in self._world.listed])

    # The run was killed.

    @understands(r"Check on the run's controller that the run has really ended\. .*: pgrep -af ansible-playbook")
    def _check_run_has_ended(self):
        """No run of the simulator is alive between two commands."""

    @understands(r"If the state is embedded or migrated and every node is up, the run has left nothing to finish\. .*")
    def _leave_if_nothing_is_unfinished(self):
        if re.search(rf"(?m)^{SERVICE} +(embedded|migrated) .* (\d+)/\2 ", self._screen.text):
            raise _LeavesSection

    # A node is dead.

    @understands(r"Test whether Ansible can reach its host: ansible -i inventory\.yml (\S+) -m ansible\.builtin\.ping")
    def _ping(self, name):
        self._find_hosts(name)

    @understands("If you can bring the host back, do so")
    def _bring_host_back(self):
        if not self._can_bring_host_back:
            raise DoesNotApply
        self._simulation.replay([Event("come_back", host.name) for host in self._subjects])

    @understands("skip the remaining steps")
    def _skip_remaining_steps(self):
        raise _LeavesSection

    @understands("Otherwise power the machine off, and keep it off")
    def _power_off(self):
        self._shut_down_for_good("it")

    # Somebody else is connected.

    @understands(r"Log in to the machine with that address, and find the process that has the port\. .*: sudo ss .*")
    def _find_client(self):
        number = int(re.search(r" from 127\.0\.1\.(\d+) ", self._screen.text)[1])
        self._subjects = [host for host in (*self._world.hosts, self._world.stray) if host.number == number]

    @understands("If the process is an AtlasDB client of this database, stop it now, and keep it from starting again")
    def _stop_client(self):
        self._stop("it")

    @understands(
        r"If that client issued its own timestamps while the nodes were running, the data may be damaged\. Do not"
        r" continue here, but follow \[(.*?)\]"
    )
    def _leave_if_damaged(self, heading):
        if self._world.has_met_stray:
            self._leave_for(heading)

    # TimeLock is down.

    @understands(r"If TimeLock's data is lost, do not start an empty .*\. Do not continue here, but follow \[(.*?)\]")
    def _leave_if_data_is_lost(self, heading):
        if not (self._world.has_timelock or self._world.namespaces):
            self._leave_for(heading)

    @understands("Start the TimeLock servers with their own data, or repair the network, until a majority [^.]*")
    def _start_timelock(self):
        self._world.has_timelock = True
