# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a fence: the old login is shut out while the nodes are gone."""

from __future__ import annotations

from typing import Any, cast

from ..operations.kvs_login import kvs_login
from ..stores.record import Fence
from .checks.migration import are_young
from .coordinator import Coordinator
from .results import NodeProofs
from .standing import prove_gone, taking_part
from .step_input import ServiceContext, StepInput


def gone(caller: Coordinator, inputs: StepInput) -> NodeProofs:
    """Require that every node is held and gone."""
    proofs = prove_gone(inputs)
    return NodeProofs(proofs=proofs, young=are_young(proofs, inputs.context.max_proof_age))


def shut_out(caller: Coordinator, inputs: StepInput) -> None:
    """Cut off any unknown client, with the timestamps in its memory. TS, read next, is above all that it wrote."""
    proofs = {"nodes": taking_part(inputs, inputs.plan.nodes_to_stop), "node_proofs": prove_gone(inputs)}
    _set_login(caller, inputs.context, "disabled", max_proof_age=inputs.context.max_proof_age, **proofs)


def let_in(caller: Coordinator, inputs: StepInput) -> None:
    """Enable the old login, which the embedded configuration carries."""
    _set_login(caller, inputs.context, "enabled")


def _set_login(caller: Coordinator, context: ServiceContext, state: str, **proofs: Any) -> None:
    login = cast(Fence, context.plan.fence)["old"]
    kvs_login(caller, kvs=context.kvs, login=login, state=state, run_id=context.run_id, epoch=context.epoch, **proofs)
