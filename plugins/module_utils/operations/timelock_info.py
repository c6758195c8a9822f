# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look at a TimeLock cluster."""

from __future__ import annotations

from typing import Any

from ..arguments import TIMELOCK
from ..proofs import stamp_now
from ..run.operation import Caller, Result, operation
from ..timelock.cluster import (
    PROOF_SCOPE_OPTIONS,
    build_fresh_timestamp_proof,
    create_timelock_client,
    inspect_cluster,
    read_proof_scope_options,
    require_namespace_idle,
    sleep_for_rest_of_idle_period,
    wait_until_client_uses_namespace,
)
from ..timelock.namespace import require_namespace

ARGUMENT_SPEC = {
    **TIMELOCK,
    "namespace": {"type": "str"},
    "fresh_timestamp": {"type": "bool", "default": False},
    "quiet_since": {"type": "dict"},
    "quiet_seconds": {"type": "float", "default": 15.0},
    "moved_since": {"type": "dict"},
    "moved_seconds": {"type": "float", "default": 15.0},
    **PROOF_SCOPE_OPTIONS,
}


@operation(ARGUMENT_SPEC)
def timelock_info(
    caller: Caller,
    *,
    namespace: str | None = None,
    fresh_timestamp: bool = False,
    quiet_since: Result | None = None,
    quiet_seconds: float = 15.0,
    moved_since: Result | None = None,
    moved_seconds: float = 15.0,
    **options: Any,
) -> Result:
    """The cluster's state, and the next timestamp of a namespace if requested; see the module's RETURN.

    ``options`` are those of TIMELOCK and PROOF_SCOPE_OPTIONS.
    Raises Refusal as ``inspect_cluster`` does, and ``timelock-not-quiet``. Raises ValueError for ``fresh_timestamp``
    without a namespace, for ``quiet_since`` or ``moved_since`` without ``fresh_timestamp``, for both of them together,
    and if only some of the proof's arguments are given.
    """
    if namespace is not None:
        require_namespace(namespace)
    elif fresh_timestamp:
        raise ValueError("fresh_timestamp needs a namespace.")
    since = [name for name, given in (("quiet_since", quiet_since), ("moved_since", moved_since)) if given]
    if since and not fresh_timestamp:
        raise ValueError(f"{since[0]} needs fresh_timestamp.")
    if len(since) > 1:
        raise ValueError("Set only one of quiet_since and moved_since.")
    given, fresh = read_proof_scope_options(options), fresh_timestamp and not caller.check_mode
    earlier = quiet_since if fresh else None
    if earlier:
        sleep_for_rest_of_idle_period(earlier, quiet_seconds)
    # TimeLock's timeout starts here, after the wait.
    timelock, taken = create_timelock_client(options), stamp_now()
    if fresh and moved_since:
        found = wait_until_client_uses_namespace(
            lambda: inspect_cluster(create_timelock_client(options), namespace), moved_since, moved_seconds
        )
    else:
        found = {**inspect_cluster(timelock, namespace if fresh else None), "moved": None}
    if earlier:
        require_namespace_idle(earlier, found)
    proof = build_fresh_timestamp_proof(timelock, namespace, given, found["fresh_timestamp"], taken)
    proof = proof and {**proof, "was_idle": bool(earlier)}
    quiet_from = earlier["quiet_from"] if earlier else stamp_now()
    return {"changed": False, **found, "quiet_from": quiet_from, "timelock_proof": proof}
