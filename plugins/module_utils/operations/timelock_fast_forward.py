# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring a namespace of TimeLock above a timestamp."""

from __future__ import annotations

from typing import Any

from ..arguments import TIMELOCK
from ..bound import parse_number
from ..run.operation import Caller, Result, operation
from ..timelock.cluster import (
    PROOF_SCOPE_OPTIONS,
    build_fresh_timestamp_proof,
    create_timelock_client,
    fast_forward_past_timestamp,
    read_proof_scope_options,
)

ARGUMENT_SPEC = {
    **TIMELOCK,
    "namespace": {"type": "str", "required": True},
    "timestamp": {"type": "str", "required": True},
    **PROOF_SCOPE_OPTIONS,
}


@operation(ARGUMENT_SPEC)
def timelock_fast_forward(
    caller: Caller,
    *,
    namespace: str,
    timestamp: str,
    **options: Any,
) -> Result:
    """Fast-forward the namespace where it is not above the timestamp already; see the module's RETURN.

    ``options`` are those of TIMELOCK and PROOF_SCOPE_OPTIONS.
    Raises Refusal as ``fast_forward_past_timestamp`` does, and ValueError for a timestamp that is not spelt in
    decimal digits, or if only some of the proof's arguments are given.
    """
    number = parse_number(timestamp, "timestamp")
    given = read_proof_scope_options(options)
    timelock = create_timelock_client(options)
    found = fast_forward_past_timestamp(timelock, namespace, number, caller.check_mode)
    taken = found.pop("taken")
    proof = build_fresh_timestamp_proof(timelock, namespace, given, found["fresh_timestamp"], taken)
    return {**found, "timelock_proof": proof}
