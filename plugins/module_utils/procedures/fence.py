# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the coordinator of a service does for its fence: the old login is shut out while the nodes are gone."""

from __future__ import annotations

from .checks.migration import are_young
from .coordinator import Do, prove_gone
from .given import Given, Known, Seen


def gone(do: Do, given: Given, seen: Seen) -> None:
    """Require that every node is held and gone. ``young``: whether these proofs will still count at the next effect."""
    seen.proofs = prove_gone(given)
    seen.young = are_young(seen.proofs, given.known.max_proof_age)


def shut_out(do: Do, given: Given, seen: Seen) -> None:
    """Cut off any unknown client, with the timestamps in its memory. TS, read next, is above all that it wrote."""
    known = given.known
    proofs = {"nodes": given.plan.nodes_to_stop, "node_proofs": prove_gone(given), "max_proof_age": known.max_proof_age}
    _set_login(do, known, "disabled", **proofs)


def let_in(do: Do, given: Given, seen: Seen) -> None:
    """Enable the old login, which the embedded configuration carries."""
    _set_login(do, given.known, "enabled")


def _set_login(do: Do, known: Known, state: str, **proofs: object) -> None:
    login = (known.plan.fence or {})["old"]
    do("kvs_login", False, kvs=known.kvs, login=login, state=state, run_id=known.run_id, epoch=known.epoch, **proofs)
