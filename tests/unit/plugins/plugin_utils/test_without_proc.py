# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A controller without /proc, such as a Mac."""

import fcntl
import multiprocessing
import os
import tempfile
from pathlib import Path

from ansible_collections.atlasdb.timelock.plugins.module_utils.run import holder
from ansible_collections.atlasdb.timelock.plugins.plugin_utils import kubernetes_binding


def test_a_run_of_this_host_is_dead_once_its_file_is_unlocked(monkeypatch, tmp_path):
    for name, found in (("boot_id", ""), ("_pid_namespace", None), ("_stat_of", [])):
        monkeypatch.setattr(holder, name, lambda *_, found=found: found)
    with (tmp_path / "run.lock").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        status = os.stat(file.name)
        run = {**holder.holder_of("1", 1), "life_sign": {"path": file.name, "file": f"{status.st_dev}:{status.st_ino}"}}
        assert not holder.holder_gone(run)
    assert holder.holder_gone(run)
    assert not holder.holder_gone({**run, "host": "another"}) and not holder.holder_gone({**run, "boot_id": "of Linux"})


def test_a_saved_kubeconfig_can_be_read_until_its_worker_ends(monkeypatch, tmp_path):
    def work():
        os.path.isdir = lambda path: not path.startswith("/proc")
        path = Path(kubernetes_binding._write_private_file("kind: Config"))
        assert (path.parent, path.read_text(), path.stat().st_mode & 0o77) == (tmp_path, "kind: Config", 0)

    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    worker = multiprocessing.get_context("fork").Process(target=work)
    worker.start()
    worker.join()
    assert worker.exitcode == 0 and not list(tmp_path.iterdir())
