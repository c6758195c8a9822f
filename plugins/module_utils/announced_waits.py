# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets code on the controller say what it waits for, where its task's usual description would be wrong."""

from __future__ import annotations

from typing import Callable, NamedTuple, Optional


class AnnouncedWait(NamedTuple):
    """What is awaited, in words that follow "waits for", and for how many more ``seconds`` at most."""

    subject: str
    seconds: float


Listener = Callable[[Optional[AnnouncedWait]], None]

_LISTENERS: list[Listener] = []
"""At most one: that of the action which runs in this process. A module on a host has none."""


def listen_to_waits(listener: Listener) -> None:
    """Pass each wait that this process announces to ``listener``, and None when it is over."""
    _LISTENERS[:] = [listener]


def announce_wait(subject: str, seconds: float) -> None:
    """Say that the task now waits for ``subject``. That holds until the next announcement, or the end of the task."""
    for listener in _LISTENERS:
        listener(AnnouncedWait(subject, seconds))


def announce_end_of_wait() -> None:
    """Say that the announced wait is over, so that the task's usual description holds again."""
    for listener in _LISTENERS:
        listener(None)
