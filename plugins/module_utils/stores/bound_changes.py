# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the changes of the bound share in any store: the reading for the gate, and what they return."""

from __future__ import annotations

import time
from dataclasses import asdict

from ..bound import StoreState
from ..gate.proof_rules import Proofs
from ..proofs import age, stamp_now
from ..readings import StoreReading
from ..refusal import Refusal
from .interface import STORE_AWAY, Change, Store
from .punch import CLOCK_AHEAD_SECONDS, PunchScan
from .record import RecordedRunState

_RECENT_SCAN_SECONDS = 30.0
"""For so long a scan of the punches counts as the present state: the few tasks that decide a restore and permit it."""


def describe(state: StoreState) -> dict:
    """A state as a module returns it."""
    return {"state": state.state, "bound": state.bound, "backup": state.backup, "guarded": state.guarded}


def read_bound(store: Store, state: StoreState | None = None) -> dict:
    """Read what the gate decides by, as a module returns it. A ``state`` that is given is one that no client moves."""
    # The corroboration is read first: a running service writes a number there only after its bound is above it.
    corroboration = store.corroboration()
    state, record = state or store.read(), store.record()
    run = record.document if state.bound and record and record.document.get("unfinished") else RecordedRunState()
    punched = _date_new_block(store, run, state.bound)
    return {
        **asdict(state),
        "taken": stamp_now(),
        "corroboration": corroboration,
        "identity": store.identity(),
        "record": record and record.flatten(),
        "fenced": _is_fenced(store, run),
        "punched": punched,
        "punch_scan": _judge_scan(store.get_punch_scan(), state.bound, punched),
    }


def _judge_scan(scan: PunchScan | None, bound: int | None, punched: float | None) -> PunchScan | None:
    """Return the ``scan`` with what later calls need of it, and with whether it can show that a block is unused."""
    if scan is None:
        return None
    judged = scan.copy()
    judged.setdefault("bound", bound)
    judged.setdefault("punched", punched)

    # A client may have written into the part that was not read, or since the scan.
    is_recent = 0 <= age(scan["taken"], stamp_now()) <= _RECENT_SCAN_SECONDS
    has_same_bound = judged["bound"] == bound
    judged["is_conclusive"] = scan["is_whole"] and is_recent and has_same_bound
    return judged


def _date_new_block(store: Store, run: RecordedRunState, bound: int | None) -> float | None:
    """Return the time of the latest punch from a block that was taken since the ``run`` last recorded the bound."""
    recorded = int(run.get("sides", {}).get("own_bound", 0))
    if not 0 < recorded < (bound or 0):
        return None
    scan = store.get_punch_scan()
    if scan and "punched" in scan:
        return scan["punched"]  # An earlier call has made the scan, and only that one had its rows.
    try:
        rows = store.punch_rows(int((time.time() + CLOCK_AHEAD_SECONDS) * 1000))
    except Refusal:
        return None
    return max((row.at / 1000 for row in rows if recorded < row.timestamp <= bound), default=None)


def _is_fenced(store: Store, run: RecordedRunState) -> bool:
    fence = run.get("fence")
    try:
        return bool(fence and (login := store.login(fence["old"])) and login.shut_out)
    except Refusal as refusal:
        if refusal.code == STORE_AWAY:
            raise
        return False  # A login that may not read the fence cannot lift it either.


def read_for_gate(store: Store, state: StoreState | None = None) -> StoreReading:
    return StoreReading.from_result(read_bound(store, state))


def change_result(change: Change, proofs: Proofs) -> dict:
    """What an effect did, as a module returns it."""
    return {
        "changed": change.changed,
        "before": describe(change.before),
        **describe(change.after),
        "diff": {"before": describe(change.before), "after": describe(change.after)},
        "accepted_unproven": proofs.accept_unproven,
        "standbys": [asdict(standby) for standby in change.standbys],
    }


def already_made(store: Store, state: StoreState, check_mode: bool) -> Change:
    """The change that an earlier run has made. That run may have left it on the primary alone."""
    if check_mode:
        require_standbys(store)
    return Change(False, state, state, () if check_mode else store.await_standbys())


def require_standbys(store: Store) -> None:
    """Refuse, without writing, if a change would wait for a standby that is away."""
    for finding in store.replication():
        if finding.code == "kvs-standby-away":
            raise Refusal(finding.code, finding.found)


def require_in_time(elapsed: float, limit: float) -> None:
    """Raise Refusal window-too-long if a service has been down for more than ``limit`` seconds; 0 is no limit."""
    if limit and elapsed > limit:
        found = f"The service has been down for {elapsed:.1f} s, longer than the limit of {limit:.1f} s."
        raise Refusal("window-too-long", found)
