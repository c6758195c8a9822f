# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that fence off unknown clients, by disabling the old database login while the nodes are stopped."""

from __future__ import annotations

from typing import Any, cast

from ..operations.kvs_login import kvs_login
from ..stores.record import FenceOldAndNewLogins
from .coordinator import StepModuleCaller
from .node_progress import exclude_dropped_nodes, prove_nodes_stopped
from .permits import must_stop_again
from .results import NodeStateProofs
from .step_input import ServiceContext, StepInput


def gone(caller: StepModuleCaller, inputs: StepInput) -> NodeStateProofs:
    """Refuse unless every node is held and its process has exited; return the proofs."""
    proofs = prove_nodes_stopped(inputs)
    return NodeStateProofs(proofs=proofs, young=not must_stop_again(inputs, proofs))


def shut_out(caller: StepModuleCaller, inputs: StepInput) -> None:
    """Disable the old database login, to cut off any unknown client that still has timestamps in its memory.

    The handover bound (TS), which is read next, is above all that such a client wrote.
    """
    proofs = {
        "nodes": exclude_dropped_nodes(inputs, inputs.plan.nodes_to_stop),
        "node_proofs": prove_nodes_stopped(inputs),
    }
    _set_old_login_state(caller, inputs.context, "disabled", max_proof_age=inputs.context.max_proof_age, **proofs)


def let_in(caller: StepModuleCaller, inputs: StepInput) -> None:
    """Enable the old database login again, which the configuration for embedded timestamps uses."""
    _set_old_login_state(caller, inputs.context, "enabled")


def _set_old_login_state(caller: StepModuleCaller, context: ServiceContext, state: str, **proofs: Any) -> None:
    login = cast(FenceOldAndNewLogins, context.plan.fence)["old"]
    kvs_login(caller, kvs=context.kvs, login=login, state=state, run_id=context.run_id, epoch=context.epoch, **proofs)
