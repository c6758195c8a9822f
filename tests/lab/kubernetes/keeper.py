# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stays outside of the cluster's namespaces and control group, which it makes, and removes when the cluster has ended.

    python -m lab.kubernetes.keeper FOLDER GROUP [OWNER]

The cluster ends at a SIGTERM, and when the process OWNER has gone, be it killed.
"""

from __future__ import annotations

import signal
import subprocess
import sys
import time
from pathlib import Path

from lab import processes
from lab.hosts.host import kill_group
from lab.layout import write_whole

NAMESPACES = ("--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup")


def keep(folder: Path, group: Path, owner: processes.Process | None) -> None:
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit())
    group.mkdir()
    try:
        machine = subprocess.Popen(
            ["unshare", *NAMESPACES, "--propagation=private", "--fork", "--kill-child", "--mount-proc",
             sys.executable, "-m", "lab.kubernetes.machine", folder],
            preexec_fn=lambda: (group / "cgroup.procs").write_text("0"),
        )  # fmt: skip
        write_whole(folder / "pid", str(machine.pid))
        while machine.poll() is None and (owner is None or processes.is_alive(owner)):
            time.sleep(0.5)
    finally:
        kill_group(group)


if __name__ == "__main__":
    keep(Path(sys.argv[1]), Path(sys.argv[2]), processes.identify(int(sys.argv[3])) if sys.argv[3:] else None)
