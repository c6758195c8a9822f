# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The state of a service according to its pid files."""

from __future__ import annotations

import os

from ...refusal import Refusal
from ...snapshot import ProcessSnapshot
from ..processes.procfs import Process, Processes
from .interface import State

# A process always starts before its pid file is written. This margin only covers the clocks' resolution.
_GRAIN_SECONDS = 2


def state_of(paths: list[str], folder: str, processes: Processes, remembered: ProcessSnapshot | None) -> State:
    """The state according to these pid files. ``folder`` is used by the service and by hardly anything else."""
    main: dict[int, str] = {}
    words, written = [], {}
    for path in paths:
        try:
            with open(path, encoding="ascii", errors="replace") as file:
                text, written[path] = file.read(100).strip(), os.fstat(file.fileno()).st_mtime_ns
        except FileNotFoundError:
            words.append(f"no file {path}")
            continue
        except OSError as error:
            is_denied = isinstance(error, PermissionError)
            do = "Run the task with become, as root." if is_denied else "Correct atlasdb_pid_file."
            raise Refusal("probe-blind", f"{path} cannot be read: {error.strerror}.", do) from error
        process = processes.get(int(text)) if text.isdigit() else None
        if process is None:
            words.append(f"{path} names no running process")
        elif _is_another(process, written[path], remembered, path) or _is_stale(
            process, written[path], folder, processes
        ):
            words.append(f"{path} is stale: pid {process.pid} now belongs to another process")
        else:
            words.append(f"{path} names process {process.pid}")
            main[process.pid] = path
    said = "; ".join(words) or f"no pid file in {folder}"
    return State(said, set(main), set(), active=bool(main), coming=False, pid_files=written, hints=main)


def _is_another(process: Process, written: int, remembered: ProcessSnapshot | None, path: str) -> bool:
    """Whether the pid file is unchanged since the last look, but a newer process has reused its pid."""
    if remembered is None or remembered["pid_files"].get(path) != written:
        return False
    return any(seen["pid"] == process.pid and seen["start"] < process.start for seen in remembered["pids"])


def _is_stale(process: Process, written: int, folder: str, processes: Processes) -> bool:
    """Whether the process is newer than its pid file, and unrelated to the service.

    The times alone are not enough: the clock may have been set since, which would hide a live process.
    """
    younger = processes.started_at(process) > written / 1e9 + _GRAIN_SECONDS
    return younger and not processes.touches(process.pid, folder)
