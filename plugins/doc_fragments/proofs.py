# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the options by which an effect is handed what it depends on."""

from __future__ import annotations


class ModuleDocFragment:
    """Used as C(extends_documentation_fragment: atlasdb.timelock.proofs)."""

    DOCUMENTATION = r"""
attributes:
  check_mode:
    description: Reads the store, checks the proofs, and changes nothing.
    support: full
  diff_mode:
    description: Shows state, bound and backup before and after.
    support: full
options:
  nodes:
    description: All nodes of the service, by name. Each needs the proofs C(hold) and C(process).
    type: list
    elements: str
    default: []
  offline_proofs:
    description:
      - The proofs that the nodes are offline. They are RV(atlasdb.timelock.node_offline#module:proofs) of each node,
        and then RV(atlasdb.timelock.kvs_sessions_info#module:proof). The run that has the service's lock must have
        taken all of them.
      - The sessions must have been checked after the last node was held. For a store that does not list its clients,
        M(atlasdb.timelock.node_offline) returns a C(kvs_sockets) proof. One for each node can replace that check. To
        invalidate or open a live bound, you then also need a fence or O(accept_unproven).
    type: list
    elements: dict
    default: []
  timelock_proof:
    description: The RV(atlasdb.timelock.timelock_fast_forward#module:timelock_proof) that TimeLock is above the bound.
    type: dict
  accept_unproven:
    description:
      - The reason for continuing although proofs are missing. The result includes it.
      - It counts for nothing against what the store or its record shows.
      - A proof that is given is still checked, and so is the lock of its run. If no proof is given at all, no other run
        may have the service's lock.
    type: str
  max_proof_age:
    description:
      - The maximum age of a proof, in seconds. The age is measured by the controller's wall clock and by its clock
        since boot. The larger value counts.
    type: float
    default: 300.0
"""

    OPENING = r"""
options:
  idle_seconds:
    description:
      - The seconds within which every AtlasDB client writes to the table C(_punch), even an idle or a starting one.
        Raise it if the service sets C(punchIntervalMillis). With too low a value, a waiting client can be missed.
    type: float
    default: 90.0
    version_added: 1.0.0
"""
