# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The memory and the processor time that a run of Ansible takes while it lasts, read from /proc."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

SAMPLE_SECONDS = 0.2
SAMPLES_A_MEMORY = 5
"""To read a process's memory, the kernel walks all its pages."""
TICKS = os.sysconf("SC_CLK_TCK")

Span = tuple[float, float]
"""A beginning and an end, by `time.time`."""


class Sample(NamedTuple):
    """Processor seconds until `at`: of the whole machine, and of the run with its workers and what they waited for."""

    at: float
    machine: float
    run: float


class Usage(NamedTuple):
    """`memory`: the largest proportional set size of the run with its workers, in MiB."""

    memory: float = 0
    samples: Sequence[Sample] = ()

    def between(self, span: Span) -> tuple[float, float]:
        """The processor seconds of the machine and of the run, between the samples nearest to the span's ends."""
        first, last = map(self._nearest, span)
        return last.machine - first.machine, last.run - first.run

    def _nearest(self, at: float) -> Sample:
        return min(self.samples, key=lambda one: abs(one.at - at))


def watch(run: subprocess.Popen[bytes]) -> Usage:
    """Waits for the run's end."""
    memory, samples = 0, []
    while run.poll() is None:
        with contextlib.suppress(OSError):  # a worker has just ended
            pids = [str(run.pid), *Path(f"/proc/{run.pid}/task/{run.pid}/children").read_text().split()]
            samples.append(Sample(time.time(), _busy_seconds(), sum(map(_processor_seconds, pids))))
            if len(samples) % SAMPLES_A_MEMORY == 1:
                memory = max(memory, sum(map(_kibibytes, pids)))
        with contextlib.suppress(subprocess.TimeoutExpired):
            run.wait(SAMPLE_SECONDS)
    return Usage(memory / 1024, samples)


def _busy_seconds() -> float:
    user, nice, system, _idle, _iowait, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / TICKS


def _processor_seconds(pid: str) -> float:
    """Its own, and those of the children that it has waited for."""
    return sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15])) / TICKS


def _kibibytes(pid: str) -> int:
    with contextlib.suppress(OSError):  # it has ended, and has no memory any more
        return sum(map(int, re.findall(r"^Pss: +(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.MULTILINE)))
    return 0
