# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Look at the bound of a key-value service."""

from __future__ import annotations

import time
from contextlib import closing
from dataclasses import asdict

from ..arguments import KVS
from ..refusal import Refusal
from ..stores.interface import Store
from ..stores.opening import open_store

ARGUMENT_SPEC = {"kvs": KVS, "written": {"type": "bool", "default": False}, "written_before": {"type": "dict"}}

_AHEAD_SECONDS = 3600
"""The seconds that a client's clock may be ahead. A punch dated further ahead would hide all later ones."""


def timestamp_info(params: dict, check_mode: bool) -> dict:
    """The bound of the key-value service, in whatever state; see the module's RETURN.

    Raises Refusal ``timelock-not-quiet`` where a client has written since ``written_before``.
    """
    earlier = params["written_before"]
    with closing(open_store(params["kvs"])) as store:
        found = {"changed": False, **describe_store(store)}
        if params["written"] or earlier is not None:
            found.update(_written(store))
    written = found.get("written")
    if written and "written" in (earlier or {}) and written != earlier["written"]:
        said = "No node is to run now, and a client has written down a timestamp meanwhile"
        raise Refusal("timelock-not-quiet", f"{said}: the last one there is {written['timestamp']}.")
    return found


def _written(store: Store) -> dict:
    """The clients' latest punch, as ``written``; empty if it cannot be read."""
    try:
        [punch] = store.punches([int((time.time() + _AHEAD_SECONDS) * 1000)])
    except Refusal:
        return {}
    return {"written": punch and asdict(punch)}


def describe_store(store: Store) -> dict:
    """The state of the bound in ``store``, as a module result. Writes nothing; raises Refusal as the store does."""
    # The corroboration is read first: a running service writes a number there only after its bound is above it.
    corroboration = store.corroboration()
    state = store.read()
    record, risk = store.record(), store.record_at_risk()
    return {
        "state": state.state,
        "bound": state.bound,
        "backup": state.backup,
        "guarded": state.guarded,
        "code": state.code,
        "reason": state.reason,
        "empty_table": state.empty_table,
        "corroboration": corroboration,
        "identity": store.identity(),
        "missing_rights": store.missing_rights(),
        "record_at_risk": risk and {"found": risk.found, "do": risk.do},
        "filled": store.filled_table() if state.bound is None and state.backup is None else None,
        "record": record and {"epoch": record.epoch, "holder": record.holder, **record.document},
    }
