# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Look at the bound of a key-value service."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import closing
from dataclasses import asdict

from ..arguments import KVS
from ..refusal import Refusal
from ..run.operation import Caller, Result, operation
from ..stores.bound_changes import read_bound
from ..stores.interface import Store
from ..stores.opening import open_store
from ..stores.punch import CLOCK_AHEAD_SECONDS

ARGUMENT_SPEC = {
    "kvs": KVS,
    "written": {"type": "bool", "default": False},
    "written_before": {"type": "dict"},
    "clocks_ahead": {"type": "list", "elements": "int", "default": []},
    "await_standbys": {"type": "bool", "default": False},
}

_WATCHED_SECONDS = 600
"""New punches are looked for up to so long after a clock's present time. Those of another clock may be dated later."""


@operation(ARGUMENT_SPEC)
def timestamp_info(
    caller: Caller,
    *,
    kvs: Result,
    written: bool = False,
    written_before: Result | None = None,
    clocks_ahead: Sequence[int] = (),
    await_standbys: bool = False,
) -> Result:
    """The bound of the key-value service, in whatever state; see the module's RETURN.

    Raises Refusal ``timelock-not-quiet`` where a client has written since ``written_before``.
    """
    with closing(open_store(kvs)) as store:
        found = {"changed": False, **describe_store(store)}
        if written or written_before is not None:
            found.update(_written(store, _watched(written_before, clocks_ahead)))
        if await_standbys and not caller.check_mode:
            found["standbys"] = [asdict(standby) for standby in store.await_standbys()]
    punch = _written_since(written_before or {}, found)
    if punch:
        said = "All nodes are stopped, but a client has written a timestamp into the store"
        raise Refusal("timelock-not-quiet", f"{said}: the latest is {punch['timestamp']}.")
    return found


def _watched(earlier: Result | None, clocks_ahead: Sequence[int]) -> list:
    """The times before which the punches are compared: those of the earlier look, or one for each clock."""
    if earlier is not None:
        return [one["until"] for one in earlier.get("written_lately") or []]
    now = int(time.time())
    return [(now + ahead + _WATCHED_SECONDS) * 1000 for ahead in sorted({0, *clocks_ahead})]


def _written(store: Store, watched: list) -> dict:
    """The clients' latest punch, and their punches before the ``watched`` times; empty if they cannot be read."""
    try:
        [punch] = store.punches([int((time.time() + CLOCK_AHEAD_SECONDS) * 1000)])
        lately = [{"until": until, "punches": [asdict(row) for row in store.punch_rows(until)]} for until in watched]
    except Refusal:
        return {}
    return {"written": punch and asdict(punch), "written_lately": lately}


def _written_since(earlier: dict, now: dict) -> dict | None:
    """A punch that the look ``earlier`` did not have."""
    for before, after in zip(earlier.get("written_lately") or [], now.get("written_lately") or []):
        for punch in after["punches"]:
            if punch not in before["punches"]:
                return punch
    return now.get("written") if "written" in earlier and now.get("written") != earlier["written"] else None


def describe_store(store: Store) -> dict:
    """The state of the bound in ``store``, as a module result. Writes nothing; raises Refusal as the store does."""
    found, risk = read_bound(store), store.record_at_risk()
    return {
        **found,
        "missing_rights": store.missing_rights(),
        "record_at_risk": risk and risk.as_text_and_advice(),
        "replication": [finding.as_replication_entry() for finding in store.replication()],
        "filled": store.filled_table() if found["bound"] is None and found["backup"] is None else None,
    }
