# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One module at a time works on a node's files."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import time
from collections.abc import Iterator

from ...refusal import Refusal
from . import disk
from .names import Beside

_POLL_SECONDS = 0.05
_EFFECTS = ("changed", "switched", "started")
"""The keys of a module's result that say what it has done."""


@contextlib.contextmanager
def node_lock(beside: Beside, run_id: str, timeout: float, call_id: str | None, result: dict) -> Iterator[None]:
    """Hold the node's lock, and remove the half-written files of a killed module.

    Waits up to ``timeout`` seconds, then raises Refusal operator-locked. The lock belongs to the open file, so a
    suspended process keeps it. A killed process loses it, unless a service manager command that it started still runs.

    An earlier attempt with the same ``call_id`` has lost its connection. It is awaited for as long as it works, and
    what it has done is added to ``result``. One that was killed counts as a change.
    """
    descriptor = _acquire(beside, timeout, call_id)
    try:
        earlier = _earlier_attempt(descriptor, call_id)
        done = earlier.get("done", ["changed"]) if earlier else []
        signature = {"pid": os.getpid(), "run_id": run_id, "call_id": call_id}
        _sign(descriptor, beside, signature)
        for path in beside.leftovers():
            disk.discard(path)
        try:
            yield
        finally:
            result.update(dict.fromkeys(done, True))
            with contextlib.suppress(Refusal):  # the work is done, also if the disk is full now
                _sign(descriptor, beside, {**signature, "done": [key for key in _EFFECTS if result.get(key)]})
    finally:
        os.close(descriptor)


def _earlier_attempt(descriptor: int, call_id: str | None) -> dict:
    """The lock's signature if it is one of the same call, else nothing."""
    content = os.pread(descriptor, 4096, 0)
    with contextlib.suppress(ValueError):  # it is being written
        if call_id and call_id.encode() in content:
            return json.loads(content)
    return {}


def _sign(descriptor: int, beside: Beside, signature: dict) -> None:
    try:
        os.ftruncate(descriptor, 0)
        os.pwrite(descriptor, json.dumps(signature).encode(), 0)
    except OSError as error:
        raise disk.not_writable(beside.lock, error) from error


def _acquire(beside: Beside, timeout: float, call_id: str | None) -> int:
    deadline = time.monotonic() + timeout
    while True:
        try:
            descriptor = os.open(beside.lock, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
        except OSError as error:
            raise disk.not_writable(beside.lock, error) from error
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            if _is_still_there(descriptor, beside.lock):
                return descriptor
        except BlockingIOError:
            earlier = _earlier_attempt(descriptor, call_id)
            if earlier and os.path.exists(f"/proc/{earlier['pid']}"):
                deadline = time.monotonic() + max(timeout, 1)
            if time.monotonic() >= deadline:
                holder = os.pread(descriptor, 200, 0).decode("utf-8", "replace")
                os.close(descriptor)
                raise Refusal(
                    "operator-locked",
                    f"Another module still works on {beside.path} after {timeout:g} s of waiting: {holder}.",
                    "Wait until that process has ended, then run the playbook again. If it hangs, find out why"
                    " before you end it.",
                ) from None
        os.close(descriptor)
        time.sleep(_POLL_SECONDS)


def _is_still_there(descriptor: int, path: str) -> bool:
    try:
        return os.path.samestat(os.fstat(descriptor), os.stat(path))
    except FileNotFoundError:
        return False
