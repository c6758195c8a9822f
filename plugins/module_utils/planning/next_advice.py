# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines the advice on what to type next, which next_command.py chooses and the plan of a service carries."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ..playbook_command import PlaybookCommand, format_command
from ..stored_command import read_command

STATUS_COMMAND = PlaybookCommand("status.yml")

_COMMAND_FIELDS = ("do", "otherwise", "again", "repair")


class NextCommandAdvice(NamedTuple):
    """The commands that the operator should run next for a service."""

    do: PlaybookCommand | None = None
    """The command that finishes the unfinished run, starts the nodes that are down, or migrates the service."""
    refusals: Sequence[Mapping[str, Any]] = ()
    """The refusals that must be fixed before the plan accepts the command ``do``."""
    otherwise: PlaybookCommand | None = None
    """Another command that the plan accepts now. It undoes the run, or goes on with nodes confirmed to be down."""
    again: PlaybookCommand | None = None
    """The command that repeats what the last run has tried in vain, if the service needs nothing."""
    start: Sequence[str] = ()
    """The nodes to start by hand: they have the right file, and no run would start them."""
    stay_held: Sequence[Mapping[str, Any]] = ()
    """The reasons why the command ``do`` would not start some of the nodes that it reaches."""
    otherwise_effect: str = ""
    """What the command ``otherwise`` does and which nodes it stops, as words that follow "to"."""
    take_over: str | None = None
    """The run whose lock each command must take over, if the operator finds that it has died."""
    client: str | None = None
    """The unknown client that a command must confirm to be down, unless it locks that client out."""
    repair: PlaybookCommand | None = None
    """The repair that the service needs. Unless it only accepts what has happened, it is also ``do``."""

    @classmethod
    def from_result(cls, stored: Mapping[str, Any]) -> NextCommandAdvice:
        """Read the advice from a module's result or from a journal, which keep each command as text."""
        commands = {name: read_command(stored.get(name)) for name in _COMMAND_FIELDS}
        return cls(**{**stored, **commands})

    def result(self) -> dict[str, Any]:
        """Return the advice as the dictionary that fleet_plan returns."""
        fields = self._asdict()
        return {**fields, **{name: format_command(fields[name]) for name in _COMMAND_FIELDS if fields[name]}}

    @property
    def has_command(self) -> bool:
        """Whether the advice names any playbook to run."""
        return any(getattr(self, name) for name in _COMMAND_FIELDS)
