# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who holds a lock, and when that process is known to be gone."""

from __future__ import annotations

import fcntl
import multiprocessing
import os
import pwd
import signal
import subprocess
import time

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import (
    holder_gone,
    holder_lives,
    holder_of,
    holder_of_worker,
    is_young,
    refuse_suspended,
)

FORK = multiprocessing.get_context("fork")
PATIENCE_SECONDS = 30


@pytest.fixture
def ended():
    """The holder of a process that has ended."""
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        holder = holder_of("one", process.pid)
        assert not holder_gone(holder)
    return holder


def test_a_user_without_a_name_can_hold_a_lock(monkeypatch):
    """A container that is run as any user, of whom its passwd knows nothing."""
    for name in ("LOGNAME", "USER", "LNAME", "USERNAME"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(pwd, "getpwuid", {}.__getitem__)
    holder = holder_of("one", os.getpid())
    assert holder["user"] == f"uid-{os.getuid()}"
    assert not holder_gone(holder)


def test_a_process_that_runs_here_lives_whoever_its_user_is():
    holder = holder_of("one", os.getpid())
    assert holder_lives({**holder, "user": "other"})
    assert not holder_lives({**holder, "boot_id": "other"})


def test_a_run_in_another_container_lives_while_its_life_sign_is_locked(ended, tmp_path):
    with open(tmp_path / "run.lock", "w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        status = os.fstat(file.fileno())
        sign = {"path": file.name, "file": f"{status.st_dev}:{status.st_ino}"}
        holder = {**ended, "pid_namespace": "other", "life_sign": sign}
        assert holder_lives(holder)
    assert not holder_lives(holder)


def test_a_suspended_run_is_called_so_with_the_way_to_wake_it(ended):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        holder = holder_of("one", process.pid)
        assert refuse_suspended(holder, "Held.") is None
        process.send_signal(signal.SIGSTOP)
        os.waitpid(process.pid, os.WUNTRACED)
        refusal, elsewhere = (refuse_suspended(one, "Held.") for one in (holder, {**holder, "boot_id": "other"}))
        process.send_signal(signal.SIGCONT)
    assert refusal.found.startswith("Held. ") and f"kill -CONT {process.pid} " in refusal.do
    assert elsewhere is None and refuse_suspended(ended, "Held.") is None


def test_a_process_that_has_ended_is_gone_also_if_another_has_its_number_now(ended):
    assert holder_gone(ended) and not holder_lives(ended)
    assert holder_gone({**holder_of("one", os.getpid()), "start": "1"})


def test_a_process_that_has_ended_is_gone_before_anybody_has_waited_for_it():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        holder = holder_of("one", process.pid)
        process.kill()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        assert holder_gone(holder)


@pytest.mark.parametrize("key", ["user", "host", "boot_id", "pid_namespace"])
def test_of_a_process_elsewhere_or_a_holder_that_names_none_nothing_is_known(ended, key):
    unknown = {**ended, key: "other"}, {**ended, key: None}, {**ended, "start": None}, {"run_id": "one"}
    assert [holder for holder in unknown if holder_gone(holder)] == []


def _worker(waiting, go_on, told) -> None:
    waiting.set()
    go_on.wait(PATIENCE_SECONDS)
    try:
        told.put(holder_of_worker("one")["pid"])
    except Refusal as refusal:
        told.put(refusal.code)


def _controller(waiting, go_on, told) -> None:
    FORK.Process(target=_worker, args=(waiting, go_on, told)).start()


@pytest.mark.parametrize("killed", [False, True])
def test_a_worker_whose_controller_was_killed_holds_nothing_in_the_name_of_whoever_is_its_parent_now(killed):
    waiting, go_on, told = FORK.Event(), FORK.Event(), FORK.Queue()
    controller = FORK.Process(target=_controller, args=(waiting, go_on, told))
    controller.start()
    assert waiting.wait(PATIENCE_SECONDS)
    if killed:
        controller.kill()
        controller.join()
    go_on.set()
    assert told.get(timeout=PATIENCE_SECONDS) == ("operator-lock-lost" if killed else controller.pid)
    controller.join()


@pytest.mark.parametrize(
    ("ago", "young"), [(0, True), (3000, True), (-3000, True), (4000, False), (90_000, False), (None, False)]
)
def test_a_lock_is_young_for_an_hour(ago, young):
    at = None if ago is None else time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - ago))
    assert is_young({"since": at}) == young and is_young(holder_of("one", os.getpid()))
