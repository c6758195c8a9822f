# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Advises on a node whose file does not fit the others', because it was added or replaced, or has missed a run.

No gate judges a start by hand. So a node is told to take an embedded file only for a place in the others' leader block
that is its own, and that nobody else has taken. With any other file it could become a second leader.
"""

from __future__ import annotations

from collections.abc import Sequence

from ... import sentences
from ...readings import NOT_READ
from ...voters import LeaderBlock, is_loopback
from ..facts import ServiceFacts
from ..nodes import EMBEDDED_MODES, HELD, TIMELOCK, Node
from ..start_by_hand import offer_start_after_edit

_WITHOUT_MODEL = f"{sentences.COPY_FILES_OF_ANY} {sentences.DELETE_MARKER} {sentences.SEE_LOST_NODE}"


def needs_leader_block_by_hand(service: ServiceFacts, node: Node) -> bool:
    """Return whether a rollback can make no file for ``node``, while another node has kept one to take it from."""
    if not service.request.procedure.reactivates_bound or service.request.puts_back:
        return False
    lacks_file = node.own_mode == TIMELOCK and not node.config["former"]
    return lacks_file and any(other.config["former"] for other in service.readable_nodes)


def advise_on_node_left_held(service: ServiceFacts, node: Node) -> str:
    """Return the steps for a ``node`` that is still held, and whose kept file is not to be used."""
    if service.is_bound_invalidated:
        steps = _advise_on_file_for_timelock(service, node)
    else:
        steps = advise_on_joining_embedded_nodes(service, node)
    return f"{sentences.DISTRUST_HELD_FILE} {steps or _WITHOUT_MODEL}"


def advise_on_joining_embedded_nodes(service: ServiceFacts, node: Node) -> str | None:
    """Return the steps by which ``node`` joins the nodes that have an embedded file now; None if there are none."""
    models = [other for other in service.readable_nodes if other.mode in EMBEDDED_MODES]
    if not models:
        return None
    steps = [sentences.COPY_EMBEDDED_FILES.format(model=models[0].name)]
    if node.hold:
        steps.append(sentences.DELETE_MARKER)
    # An unfinished run starts the node, and asks the gate first. No run starts a node of an embedded service at rest.
    if service.record.has_unfinished_run:
        steps.append(sentences.DO_NOT_START)
    else:
        steps.append(offer_start_after_edit(service, sentences.RESTART))
    return _advise_on_place(service, node, models, steps)


def advise_on_node_held_by_rollback(service: ServiceFacts, node: Node, models: Sequence[Node]) -> str:
    """Return the steps for a ``node`` without an embedded file, which a rollback leaves held.

    ``models`` are the nodes that have an embedded file, or get one from the rollback.
    """
    if not models:
        return sentences.BRING_OTHERS_BACK
    copy = sentences.COPY_FILES_ONCE_SERVING.format(model=models[0].name, node=node.name)
    steps = [copy, sentences.DELETE_MARKER, sentences.DO_NOT_START]
    return _advise_on_place(service, node, models, steps)


def advise_on_node_needed_by_rollback(service: ServiceFacts, node: Node, models: Sequence[Node]) -> str:
    """Return the steps for a ``node`` without an embedded file, if the ``models`` are too few to elect a leader."""
    if service.absent or any(other.is_absent for other in service.nodes):
        # Those may have the files that are missing, and no abort can do without them.
        return sentences.BRING_OTHERS_BACK
    if node.hold:
        return sentences.ABORT_BEFORE_EDIT.format(node=node.name)
    # Its own file is edited, since a kept file has the namespace of its time, which a rename may have changed.
    steps = [sentences.ADD_KEPT_LEADER_BLOCK.format(model=models[0].name)]
    if service.record.document.get("fence"):
        steps.append(sentences.TAKE_KEPT_LOGIN)
    steps.append(sentences.DO_NOT_START)
    if not service.record.has_unfinished_run:
        steps.append(sentences.MIGRATE_TO_KEEP_FILE)
    return _advise_on_place(service, node, models, steps)


def _advise_on_file_for_timelock(service: ServiceFacts, node: Node) -> str | None:
    """TimeLock takes any number of nodes, so the node needs only a file with the service's present namespace."""
    namespace = service.record.document.get("namespace")
    models = [other for other in service.readable_nodes if other.mode == TIMELOCK and other.namespace == namespace]
    if node.workload:
        return _advise_removal(node)
    if not models:
        return None
    copy = sentences.COPY_FILES.format(node=node.name, model=models[0].name)
    return f"{copy} {sentences.DELETE_MARKER} {sentences.DO_NOT_START}"


def _advise_on_place(service: ServiceFacts, node: Node, models: Sequence[Node], steps: Sequence[str]) -> str:
    """Return the ``steps`` on the condition that a free place is the node's own; without one, how it leaves."""
    if node.workload:
        # A workload's hold is in its file, its replicas and a Secret. Only a run can release all of those.
        return _advise_removal(node)
    blocks = [model.voter.block for model in models if model.voter.block and not model.voter.leads_alone]
    if len(blocks) < len(models):
        return f"{sentences.RUNS_ALONE} {_advise_removal(node)}"
    if not _can_be_copied(blocks):
        return f"The others' leader blocks differ, so none can be copied. {_advise_removal(node)}"
    if not all(block.shows_all_names for block in blocks):
        lacks_place = f"the others' leaders lack the address of {node.name}, or another node has that as localServer"
    elif places := _list_free_places(service, node, blocks[0]):
        lacks_place = f"the address of {node.name} is not {' or '.join(places)}"
    else:
        return f"{sentences.NO_FREE_PLACE} {_advise_removal(node)}"
    return f"{sentences.RETIRE_IF.format(lacks_place=lacks_place)} {' '.join(steps)}"


def _advise_removal(node: Node) -> str:
    return (sentences.DELETE_WORKLOAD if node.workload else sentences.RETIRE_OR_CHANGE_BLOCKS).format(node=node.name)


def _can_be_copied(blocks: Sequence[LeaderBlock]) -> bool:
    """Return whether the leader ``blocks`` list the same nodes, under names that mean the same on another machine."""
    leaders = set(blocks[0].leaders)
    if any(set(block.leaders) != leaders for block in blocks):
        return False
    # A node that calls itself localhost has a list of its own. In a copy, that entry would be a second vote for the
    # new node. Only nodes that share one machine have nothing but such addresses.
    loopbacks = {url for url in leaders if is_loopback(url)}
    return loopbacks in (set(), leaders)


def _list_free_places(service: ServiceFacts, node: Node, block: LeaderBlock) -> list[str]:
    """Return the leaders of ``block`` that are the localServer of no other node, whether it was read or runs unread."""
    voters = {name: service.sources.get_voter(name, NOT_READ) for name in service.sources.find_elsewhere(HELD)}
    voters.update({other.name: other.voter for other in service.readable_nodes})
    taken = {voter.block.local_server for name, voter in voters.items() if voter.block and name != node.name}
    return [url for url in block.leaders if url not in taken]
