# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who can run no playbook, and does what the held files say. It knows nothing but their text."""

from __future__ import annotations

import json
import re
from typing import TYPE_CHECKING, NamedTuple

from .faults import kept_file
from .restores import enable_old_login
from .wording import sentences
from .world import CONFIG, INVALIDATED, Host, Violation, World, parse

if TYPE_CHECKING:
    from .simulation import Simulation

_COMMAND = re.compile(r"(?m)^#   mv (\S+) \S+ && rm (\S+)$")
_NUMBERED_LINE = re.compile(r"(?m)^#   \d+\. (.*)$")


class Release(NamedTuple):
    """A held file's offer: if all ``conditions`` are true, move the ``kept`` file back and delete the ``marker``."""

    conditions: list[str]
    kept: str
    marker: str


def read_release(host: Host) -> Release | None:
    """Return the release that the file of ``host`` offers; None if it offers none, or is no held file."""
    text = host.content.decode()
    command = _COMMAND.search(text)
    if not command:
        return None
    return Release(_NUMBERED_LINE.findall(text), kept=command[1], marker=command[2])


def follow_held_files(simulation: Simulation) -> None:
    """Release the held nodes and start all nodes, if every held file offers that and each of its lines is true."""
    world = simulation.world
    releases = {host: read_release(host) for host in world.hosts if not parse(host.content)}
    if not releases or not all(releases.values()):
        return
    if not all(_is_true(line, world, host) for host, release in releases.items() for line in release.conditions):
        return
    simulation.note_manual_step("the held files, whose lines are all true. It releases the nodes, and starts them.")
    for host, release in releases.items():
        kept, _changed = host.files.pop(release.kept)
        world.write(host, CONFIG, kept)
        del host.files[release.marker]
    enable_old_login(world)  # The held file also says to undo a fence.
    for host in world.hosts:
        world.start(host)


def _is_true(line: str, world: World, host: Host) -> bool:
    """Return whether this ``line`` in the held file of ``host`` is true. Raises Violation if it is unknown."""
    files = [parse(kept_file(other) or other.content) for other in world.hosts]
    epoch_of_hold = json.loads(host.files[host.marker][0])["epoch"]
    truths = {
        sentences.NO_RUN_IS_ALIVE: not world.late,
        sentences.ALL_NODES_ARE_KNOWN: all(other.is_reachable and other.is_listed for other in world.hosts),
        sentences.NO_CLIENT_RUNS: not any(other.client for other in (*world.hosts, world.stray)),
        sentences.NO_FILE_IS_FOR_TIMELOCK: all(file and not file.namespace for file in files),
        sentences.ONE_ELECTION_COVERS_ALL: len(world.hosts) == world.size,
        sentences.STORE_IS_THE_SAME: epoch_of_hold > world.last_epoch_before_restore,
        sentences.STORE_IS_ACTIVE: world.store != INVALIDATED,
    }
    if line not in truths:
        raise Violation("the operator cannot check a line of the held file", line)
    return truths[line]
