# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the changes of the bound share in any store: the reading for the gate, and what they return."""

from __future__ import annotations

from dataclasses import asdict

from ..bound import StoreState
from ..gate.proof_rules import Proofs
from ..readings import StoreReading
from ..refusal import Refusal
from .interface import Change, Store


def describe(state: StoreState) -> dict:
    """A state as a module returns it."""
    return {"state": state.state, "bound": state.bound, "backup": state.backup, "guarded": state.guarded}


def read_for_gate(store: Store, state: StoreState | None = None) -> StoreReading:
    """Read what the gate decides by. A ``state`` that is given is one that no client is moving."""
    corroboration = store.corroboration()
    found, record = asdict(state or store.read()), store.record()
    return StoreReading.from_result(
        {**found, "corroboration": corroboration, "identity": store.identity(), "record": record and record.flatten()}
    )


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
