# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stage the new configuration beside the old one before the outage, tied to the hash of its source."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

from ..refusal import Refusal
from ..snapshot import HoldMarker, StagedFileInfo
from .files import disk
from .files.epoch import Run
from .files.names import Beside
from .files.plain_file import require_plain

_KEYS = ("source_sha256", "sha256", "epoch", "run_id", "mode", "uid", "gid", "with_runtime")
STAGE_AGAIN = "Pause whatever changes or removes the dot files in that folder. The next run prepares the file again."


class NewConfigFiles(NamedTuple):
    """The content of a node's new configuration files. ``runtime`` is None if the runtime file stays as it is."""

    install: bytes
    runtime: bytes | None


@dataclass(frozen=True)
class Source:
    """The source of a staged file: the configuration, or the kept original while the node is held."""

    sha256: str
    ownership: disk.Ownership


def source_of(beside: Beside, marker: HoldMarker | None) -> Source:
    """The source that a staged file must be made from now. Pass ``marker`` only for the held file."""
    if marker is not None:
        return Source(marker["sha256"], disk.Ownership(marker["mode"], marker["uid"], marker["gid"]))
    require_plain(beside.path)
    current = disk.read(beside.path)
    if current is None:
        raise Refusal(
            "config-missing",
            f"{beside.path} does not exist.",
            "If the path is wrong, correct atlasdb_config_path or atlasdb_runtime_config_path. Otherwise"
            " restore the file.",
        )
    return Source(disk.sha256(current), disk.Ownership.of(beside.path))


def read_about(beside: Beside) -> StagedFileInfo | None:
    """The note of the staged file; None if nothing is staged."""
    return disk.read_json(beside.staged_about, _KEYS)


def plan(
    beside: Beside,
    run: Run,
    content: bytes,
    expected_source: str,
    marker: HoldMarker | None,
    with_runtime: str | None,
    embedded: bool = False,
    from_timelock: bool = False,
) -> StagedFileInfo:
    """The note that staging would write.

    ``with_runtime``: the hash of the matching runtime file, or None. ``embedded``: the new file is for embedded
    timestamps. ``from_timelock``: its source is for TimeLock.

    A file that was switched in already keeps its note, which records what to put back. Raises Refusal config-changed if
    the source is not ``expected_source``.
    """
    about: StagedFileInfo = {"with_runtime": with_runtime, "embedded": embedded, "from_timelock": from_timelock}
    source = source_of(beside, marker)
    sha256 = disk.sha256(content)
    before = read_about(beside)
    if marker is None and before is not None and before["sha256"] == source.sha256 == sha256 == expected_source:
        return {**before, "epoch": run.epoch, "run_id": run.run_id, **about}
    if source.sha256 != expected_source:
        raise Refusal(
            "config-changed",
            f"{beside.path} has changed since the run read it: its SHA-256 was {expected_source[:16]}, and is"
            f" {source.sha256[:16]} now.",
        )
    return {
        "source_sha256": source.sha256, "sha256": sha256, "epoch": run.epoch, "run_id": run.run_id,
        "mode": source.ownership.mode, "uid": source.ownership.uid, "gid": source.ownership.gid,
        **about,
    }  # fmt: skip


def is_staged(beside: Beside, about: StagedFileInfo, content: bytes) -> bool:
    return read_about(beside) == about and disk.read(beside.staged) == content


def stage(beside: Beside, about: StagedFileInfo, content: bytes) -> None:
    """Lay the new file beside the old one. A file without its note counts as nothing staged.

    The files of the outage get the old one's owner. That is tried now, on an empty one.
    """
    disk.prepare(beside.next, b"", disk.Ownership(0o600, about["uid"], about["gid"]))
    disk.discard(beside.next)
    disk.discard(beside.staged_about)
    disk.write(beside.staged, content, disk.private())
    disk.write_json(beside.staged_about, about)


def unstage(beside: Beside) -> bool:
    """Remove the staged file and its note, and return whether either existed."""
    about = disk.discard(beside.staged_about)
    return disk.discard(beside.staged) or about


def require_source_unchanged(beside: Beside, marker: HoldMarker | None) -> None:
    """Raise Refusal config-changed if a file is staged and its source has changed since."""
    about = read_about(beside)
    if about is None:
        return
    source = source_of(beside, marker).sha256
    if source not in (about["source_sha256"], about["sha256"]):
        raise Refusal(
            "config-changed",
            f"{beside.path} has changed since the run prepared the new configuration: its SHA-256 was"
            f" {about['source_sha256'][:16]} then, and is {source[:16]} now.",
        )


def require_staged(beside: Beside) -> StagedFileInfo:
    """The note of the staged file. Raises Refusal config-changed if nothing is staged, or the file is damaged."""
    about = read_about(beside)
    if about is None:
        raise Refusal("config-changed", f"The prepared new file for {beside.path} is missing.", STAGE_AGAIN)
    staged = disk.read(beside.staged)
    if staged is None or disk.sha256(staged) != about["sha256"]:
        raise Refusal("config-changed", f"The prepared file {beside.staged} was changed or removed.", STAGE_AGAIN)
    return about
