# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the run of another container is known to be gone."""

from __future__ import annotations

import multiprocessing
import os
import shutil
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_gone, holder_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.liveness_lock import LivenessLockKeeper

FORK = multiprocessing.get_context("fork")


def in_a_worker(work):
    told = FORK.Queue()
    worker = FORK.Process(target=lambda: told.put(work()))
    worker.start()
    result = told.get(timeout=30)
    worker.join()
    return result


def holder_in(folder, keeper):
    sign = in_a_worker(lambda: keeper.create_lock(str(folder / "one.lock")))
    return {**holder_of("one", os.getpid()), "host": "job-1", "pid_namespace": "pid:[1]", "life_sign": sign}


def end(keeper):
    """What the end of this process would do."""
    for one in keeper._socket_pair:
        os.close(one)


@pytest.fixture
def ended(tmp_path):
    keeper = LivenessLockKeeper()
    holder = holder_in(tmp_path, keeper)
    end(keeper)
    assert holder_gone(holder)
    return holder


def test_a_run_is_gone_with_its_last_process_and_not_with_the_worker_that_took_the_lock(tmp_path):
    keeper, done = LivenessLockKeeper(), FORK.Event()
    holder = holder_in(tmp_path, keeper)
    assert not holder_gone(holder)
    service = FORK.Process(target=done.wait, args=(30,))
    service.start()
    end(keeper)
    meanwhile = holder_gone(holder)
    done.set()
    service.join()
    assert (meanwhile, holder_gone(holder)) == (False, True)


def test_a_thousand_services_share_one_file(tmp_path):
    keeper = LivenessLockKeeper()
    assert len({keeper.create_lock(str(tmp_path / "one.lock"))["file"] for _service in range(1000)}) == 1
    assert os.listdir(tmp_path) == ["one.lock"]
    end(keeper)


def test_there_is_no_sign_that_would_cease_with_a_worker_nor_one_without_a_folder(tmp_path):
    assert in_a_worker(lambda: LivenessLockKeeper().create_lock(str(tmp_path / "one.lock"))) is None
    keeper = LivenessLockKeeper()
    assert keeper.create_lock(str(tmp_path / "nowhere/one.lock")) is None
    end(keeper)


@pytest.mark.parametrize(
    "other", [{"boot_id": "other"}, {"user": "other"}, *({"life_sign": sign} for sign in (None, {}, {"path": None}))]
)
def test_nothing_is_known_of_another_machine_or_user_or_without_a_sign(ended, other):
    assert not holder_gone({**ended, **other})


def test_a_file_that_is_missing_or_a_copy_proves_nothing(ended):
    path = Path(ended["life_sign"]["path"])
    moved = path.rename(path.with_suffix(".moved"))
    assert not holder_gone(ended)
    shutil.copy(moved, path)
    assert not holder_gone(ended)
