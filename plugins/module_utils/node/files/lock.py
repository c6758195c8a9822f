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
from collections.abc import Callable, Iterator
from typing import NamedTuple

from ...refusal import FailedStart, Refusal
from . import disk
from .names import Beside

_POLL_SECONDS = 0.05
_SIGNATURE_BYTES = 1 << 20
WARNINGS = "to_warn_of"
"""The key of a module's result under which it collects its warnings."""
BACKGROUND_SECONDS = "seconds_in_background"
"""The key of a module's result that says how long its work has taken in the background."""
_CARRIED = ("changed", "switched", "started", "rewritten", "held", "seen", "noticed", WARNINGS, BACKGROUND_SECONDS)
"""The keys of a module's result that say what it has done and met. Proofs are always taken anew."""


class NodeModuleCall(NamedTuple):
    """A call of a node module."""

    run_id: str
    lock_timeout: float
    id: str | None = None
    """The ID stays the same when Ansible repeats the call after a lost connection."""
    work: str = ""
    """A call that leaves its work to the background shares this name with the call that waits for it."""
    detach: Callable[[], None] | None = None
    """Ends the call, and returns in a process of the background."""
    epoch: int = 0
    """That of the run. While the call waits, ``is_wanted`` tells the calls of earlier runs."""


@contextlib.contextmanager
def node_lock(beside: Beside, call: NodeModuleCall, result: dict) -> Iterator[bool]:
    """Hold the node's lock, and remove the half-written files of a killed module.

    Waits up to the call's ``lock_timeout``, then raises Refusal operator-locked. The lock belongs to the open file, so
    a suspended process keeps it. A killed process loses it, unless a service manager command that it started still
    runs.

    An earlier attempt at the call has lost its connection, or works in the background. It is awaited for as long as it
    works, and what it has done is added to ``result``. One that was killed counts as a change. Raises the refusal that
    the background has met, and yields whether the background has done all of the work.
    """
    descriptor = _acquire(beside, call)
    try:
        earlier = _earlier_attempt(descriptor, call)
        done = earlier.get("done", {"changed": True}) if earlier else {}
        if call.detach:
            call.detach()
        signature = {"pid": os.getpid(), "run_id": call.run_id, "call_id": call.id, "left": call.detach and call.work}
        _sign(descriptor, beside, signature)
        for path in beside.leftovers():
            disk.discard(path)
        end: dict = {}
        began = time.monotonic()
        try:
            if "refusal" in earlier:
                told, cause = earlier["refusal"], earlier.get("failed_start")
                raise FailedStart(*told, *cause) if cause else Refusal(*told)
            yield "succeeded" in earlier
            end = {"succeeded": True}
        except Refusal as refusal:
            cause = [refusal.cause_kind, refusal.cause] if isinstance(refusal, FailedStart) else None
            end = {"refusal": [refusal.code, refusal.found, refusal.do], "failed_start": cause}
            raise
        finally:
            result.update({key: value for key, value in done.items() if not result.get(key)})
            if call.detach:
                result.setdefault(BACKGROUND_SECONDS, time.monotonic() - began)
            done = {key: result[key] for key in _CARRIED if result.get(key)}
            with contextlib.suppress(Refusal):  # the work is done, also if the disk is full now
                _sign(descriptor, beside, {**signature, "done": done, **(end if call.detach else {})})
    finally:
        os.close(descriptor)


def _signature(descriptor: int) -> dict:
    with contextlib.suppress(ValueError):  # it is being written
        if isinstance(signature := json.loads(os.pread(descriptor, _SIGNATURE_BYTES, 0)), dict):
            return signature
    return {}


def _earlier_attempt(descriptor: int, call: NodeModuleCall) -> dict:
    """The lock's signature if it is one of the same call, or of the same work in the background; else nothing."""
    signature = _signature(descriptor)
    is_repeated = call.id and signature.get("call_id") == call.id
    is_left = call.work and (signature.get("run_id"), signature.get("left")) == (call.run_id, call.work)
    return signature if is_repeated or is_left else {}


def _sign(descriptor: int, beside: Beside, signature: dict) -> None:
    try:
        os.ftruncate(descriptor, 0)
        os.pwrite(descriptor, json.dumps(signature).encode(), 0)
    except OSError as error:
        raise disk.not_writable(beside.lock, error) from error


def _acquire(beside: Beside, call: NodeModuleCall) -> int:
    timeout = call.lock_timeout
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
            earlier = _earlier_attempt(descriptor, call)
            if earlier and os.path.exists(f"/proc/{earlier['pid']}"):
                deadline = time.monotonic() + max(timeout, 1)
            if time.monotonic() >= deadline:
                holder = os.pread(descriptor, 200, 0).decode("utf-8", "replace")
                os.close(descriptor)
                raise Refusal(
                    "operator-locked",
                    f"Another task is still working on {beside.path} after {timeout:g} s: {holder}.",
                    "Wait until the process with that pid has ended. If it hangs, find out why before you kill it.",
                ) from None
        if call.epoch:
            _try_bytes(descriptor, fcntl.LOCK_SH, call.epoch, 1)
        time.sleep(_POLL_SECONDS)
        os.close(descriptor)


def is_wanted(beside: Beside, epoch: int) -> bool:
    """Whether a call of a run after ``epoch`` waits for the node's lock.

    A call that waits locks the byte at its epoch, which needs no room on the disk, and ends with the call.
    """
    try:
        descriptor = os.open(beside.lock, os.O_RDWR | os.O_NOFOLLOW | os.O_CLOEXEC)
    except OSError:
        return False
    # On NFS the node's lock itself covers every byte, also the first one.
    wanted = _try_bytes(descriptor, fcntl.LOCK_EX, 0, 1) and not _try_bytes(descriptor, fcntl.LOCK_EX, epoch + 1, 0)
    os.close(descriptor)
    return wanted


def _try_bytes(descriptor: int, kind: int, start: int, length: int) -> bool:
    """Lock these bytes until the file is closed, and return whether that worked. The length 0 has no end."""
    try:
        fcntl.lockf(descriptor, kind | fcntl.LOCK_NB, length, start)
    except (OSError, OverflowError):
        return False
    return True


def _is_still_there(descriptor: int, path: str) -> bool:
    try:
        return os.path.samestat(os.fstat(descriptor), os.stat(path))
    except FileNotFoundError:
        return False
