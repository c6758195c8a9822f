# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Watches the punches for clients of TimeLock, before a closed store is opened or a bound is made live on a waiver.

With ``initializeAsync: true``, a client with a file for TimeLock stays up on a closed store, and migrates it within ten
seconds of the opening (AsyncInitializer.java, TimeLockMigrator.java). Its node's file and process do not show that. Its
punches do: it takes their timestamps from TimeLock, and an embedded client takes them from the store's current block.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from datetime import datetime, timezone
from typing import NamedTuple

from ..bound import ACTIVE, StoreState
from ..gate.epochs import require_guard
from ..proofs import Guard
from ..refusal import Refusal
from .bound_changes import require_standbys
from .interface import Change, Store
from .punch import PunchTimeAndTimestamp
from .session_names import SessionUserAndApp

IDLE_SECONDS = 90.0
"""A client punches once a minute. The rest is for one that is starting."""

BLOCK = 1_000_000
"""The embedded service issues no timestamp that is further below the bound (PersistentUpperLimit.java)."""

_RECENT_BLOCKS = 4
"""A punch has a timestamp of the last minute, in which a change of leader may have begun a new block."""

_ONE_PUNCH_EACH_MS = 58_000
_LOOK_SECONDS = 5.0
_CLOCKS_AHEAD_SECONDS = (600, 10 * 365 * 86_400)
"""Punches are read up to both times, lest those of a wrong clock be missed, or displace the others."""


class Clients(NamedTuple):
    """What the caller knows of a store's clients.

    ``nodes`` are the service's, or empty for those on record. ``are_proved`` says that each has a proof that it serves
    or is stopped, and ``is_nobody_connected`` that the store is proved to have no session. A node's sessions have the
    user and application in ``session_names``. Every client punches within ``idle_seconds``.
    """

    nodes: tuple[str, ...]
    are_proved: bool
    is_nobody_connected: bool
    session_names: SessionUserAndApp
    idle_seconds: float


def open_closed_store(store: Store, before: StoreState, guard: Guard | None, clients: Clients, check: bool) -> Change:
    """Open the ``store`` to AtlasDB's own migration, or in ``check`` mode refuse what that would refuse.

    Raises Refusal ``kvs-client-waiting``, ``proof-missing``, and as ``Store.open_up`` does.
    """
    require_guard(store.record(), guard)
    if not clients.is_nobody_connected:
        punches = _watch_embedded_punches(store, before.bound or 0, clients.idle_seconds)
        if not clients.are_proved:
            _require_no_silent_client(store, clients, _count_writers(punches))
    if check:
        require_standbys(store)
        return Change(True, before, StoreState(ACTIVE, bound=before.bound))
    return store.open_up(guard)


def _watch_embedded_punches(store: Store, bound: int, seconds: float) -> set[PunchTimeAndTimestamp]:
    """Return the punches of a period of ``seconds`` in which all came from the block of ``bound``, or a later one."""
    punches = _watch(store, bound - _RECENT_BLOCKS * BLOCK, seconds)
    if any(punch.timestamp < bound - BLOCK for punch in punches):
        # By now an embedded client has left the earlier block behind.
        return _watch(store, bound - BLOCK, seconds)
    return punches


def require_no_writer(store: Store, seconds: float) -> None:
    """Refuse if any client punches within ``seconds``. A store that is seen to have no session is not watched."""
    if store.session_view()["complete"] and not store.sessions():
        return
    try:
        punches = next(filter(None, _poll_new_punches(store, seconds)), None)
    except Refusal:
        return  # The proof is missing then, which the caller's waiver covers.
    if punches:
        latest = max(punch.timestamp for punch in punches)
        found = f"A client still uses TimeLock: it has just recorded the timestamp {latest} in the table _punch."
        raise Refusal("timelock-not-quiet", found, "Check that the task names the right service, and stop its clients.")


def _poll_new_punches(store: Store, seconds: float) -> Iterator[set[PunchTimeAndTimestamp]]:
    """Yield, every few seconds until ``seconds`` have passed, all punches that were written since the call."""
    times = [int((time.time() + seconds + ahead) * 1000) for ahead in _CLOCKS_AHEAD_SECONDS]
    earlier = _read_punches_anew(store, times)
    deadline, is_last_look = time.monotonic() + seconds, False
    while not is_last_look:
        time.sleep(max(0.0, min(_LOOK_SECONDS, deadline - time.monotonic())))
        is_last_look = time.monotonic() >= deadline
        yield _read_punches_anew(store, times) - earlier


def _read_punches_anew(store: Store, times: list[int]) -> set[PunchTimeAndTimestamp]:
    store.forget_punch_scan()
    return {punch for until in times for punch in store.punch_rows(until)}


def _watch(store: Store, lowest: int, seconds: float) -> set[PunchTimeAndTimestamp]:
    """Return the punches of the next ``seconds``; refuse at the first that is below ``lowest`` or above the bound."""
    punches: set[PunchTimeAndTimestamp] = set()
    for punches in _poll_new_punches(store, seconds):
        # The bound is read second: a timestamp is issued only after the bound is above it.
        state = store.read()
        if state.bound is None:
            raise Refusal("bound-moved", f"The run did not open the closed store, because it became {state.state}.")
        for punch in punches:
            if not lowest <= punch.timestamp <= state.bound:
                raise _refuse_foreign_punch(punch, state.bound)
    return punches


def _refuse_foreign_punch(punch: PunchTimeAndTimestamp, bound: int) -> Refusal:
    at = datetime.fromtimestamp(punch.at // 1000, timezone.utc)
    return Refusal(
        "kvs-client-waiting",
        f"The store stays closed, because a client that uses TimeLock is waiting to migrate it. At {at:%H:%M:%S} UTC"
        f" that client recorded the timestamp {punch.timestamp} in the table _punch, which does not fit the embedded"
        f" bound {bound}.",
    )


def _count_writers(punches: set[PunchTimeAndTimestamp]) -> int:
    """Return how many clients wrote the ``punches``: the most that lie less than a minute apart."""
    return max(
        (sum(0 <= other.at - first.at < _ONE_PUNCH_EACH_MS for other in punches) for first in punches), default=0
    )


def _require_no_silent_client(store: Store, clients: Clients, writers: int) -> None:
    """Refuse unless ``writers`` accounts for every client. One that cannot reach TimeLock waits, and writes no punch.

    Clients are counted by their addresses. If the store does not tell them apart so, every node counts as one.
    """
    own = [one for one in store.sessions() if clients.session_names.items() <= one.items()]
    addresses = sorted({one.get("address", "") for one in own})
    if len(addresses) > writers:
        expected = f"clients are connected from {', '.join(address or 'a hidden address' for address in addresses)}"
        do = "Stop each client that does not serve."
    else:
        record = store.record()
        nodes = clients.nodes or (record.document.get("nodes") if record else None) or ()
        if len(addresses) == writers or len(nodes) <= writers:
            return
        expected = f"the service has the nodes {', '.join(nodes)}"
        do = (
            "Stop each node that does not serve, and check on its host that it has no process. In a task of your own,"
            " list only the running nodes in the option nodes."
        )
    found = (
        f"The store stays closed, because a client may be waiting to migrate it. In {clients.idle_seconds:.0f} s,"
        f" only {writers} client(s) recorded an embedded timestamp in the table _punch, but {expected}."
    )
    raise Refusal("proof-missing", found, do)
