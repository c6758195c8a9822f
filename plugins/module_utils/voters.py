# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A node's part in an election, as it was read from its leader block. gate/election.py judges it."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, NamedTuple

PLACEHOLDER = "${"
"""A value with this in it is known only to the node."""

LOOPBACK = re.compile(r"(localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1\])(?=[:/]|$)")


class LeaderBlock(NamedTuple):
    """What a leader block says. A value that is not known is empty, or 0."""

    local_server: str = ""
    leaders: tuple[str, ...] = ()
    quorum: int = 0

    @classmethod
    def from_data(cls, data: Mapping[str, Any]) -> LeaderBlock:
        return cls(data["local_server"], tuple(data["leaders"]), data["quorum"])

    def as_data(self) -> dict[str, Any]:
        return {**self._asdict(), "leaders": list(self.leaders)}

    @property
    def size(self) -> int:
        """How many nodes it has room for; 0 if that is not known. The client insists that a quorum is a majority."""
        return len(self.leaders) or max(2 * self.quorum - 1, 0)

    @property
    def shows_all_names(self) -> bool:
        """Whether it shows every leader and which of them is its own node. A placeholder would hide that."""
        return self.local_server in self.leaders and PLACEHOLDER not in "".join(self.leaders)

    @property
    def shuts_out_strangers(self) -> bool:
        """Whether each process picks its ``localServer`` from the list. The client does not start with any other."""
        is_fixed_list = any(not (PLACEHOLDER in url or is_loopback(url)) for url in self.leaders)
        return self.local_server not in self.leaders and (is_fixed_list or self.quorum > 1)


class Voter(NamedTuple):
    """A node with the embedded file that it runs with, or would get."""

    name: str
    block: LeaderBlock | None
    """None if the file has no leader block."""
    processes: int = 1
    spare: int = 0
    """How many more processes somebody may start with the file, such as an autoscaler."""
    machine: str = ""
    """The host that a loopback address means to it; empty if it shares that with no other node."""
    shared_file: str = ""
    """Nodes that have the same one cannot start without each other."""

    @classmethod
    def from_data(cls, data: Mapping[str, Any]) -> Voter:
        block = LeaderBlock.from_data(data["block"]) if data["block"] else None
        return cls(**{**data, "block": block})

    def as_data(self) -> dict[str, Any]:
        return {**self._asdict(), "block": self.block.as_data() if self.block else None}

    @property
    def leads_alone(self) -> bool:
        """Whether each of its processes issues timestamps without asking another."""
        return self.block is None or self.block.quorum == 1


def strip_scheme(url: str) -> str:
    return url.rpartition("://")[2].rstrip("/").lower()


def is_loopback(url: str) -> bool:
    return bool(LOOPBACK.match(strip_scheme(url)))
