# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Puts the gate's refusal before any advice that may have the operator restart a node that runs.

Such advice comes from checks that know nothing of the store, some of them on the node itself. But a node whose store
was restored under it takes its next block from the old bound.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ..findings import NODE_RESTART, Finding
from ..refusal import Refusal
from .facts import ServiceFacts
from .nodes import HELD
from .start_by_hand import check_start_by_hand

_MENDED_BY_RESTART = ("config-invalid", "fence-shared", "probe-blind")
"""The codes of faults in a node's files, options or process, whose remedy may take a restart."""


def warn_of_restart_in_refusals(service: ServiceFacts, refusals: Sequence[Refusal]) -> list[Refusal]:
    """Return the ``refusals``. Advice that may take a restart begins with the gate's objection, if it has one."""
    objection = _describe_objection(service, refusals)
    return [
        Refusal(one.code, one.found, f"Restart no node yet. {objection} After that: {one.do}", one.concerns)
        if objection and _may_lead_to_restart(one)
        else one
        for one in refusals
    ]


def warn_of_restart_in_notes(service: ServiceFacts, notes: Sequence[Finding]) -> list[Finding]:
    """Return the ``notes``. One that may lead to a restart begins with the gate's objection, if it has one."""
    objection = _describe_objection(service, notes)
    return [
        one.copy_with(found=f"restart no node yet. {objection} For later: {one.found}")
        if objection and _may_lead_to_restart(one)
        else one
        for one in notes
    ]


def _may_lead_to_restart(finding: Finding) -> bool:
    return finding.code in _MENDED_BY_RESTART or finding.concerns == NODE_RESTART


def _describe_objection(service: ServiceFacts, findings: Sequence[Finding]) -> str | None:
    """Return the gate's reason and remedy, if it would not let the running nodes start again."""
    if not any(map(_may_lead_to_restart, findings)):
        return None
    if service.store_state is None:
        return None  # The gate cannot be asked, and the advice may be what it takes to read the store: a known limit.
    if service.request.is_new:
        return None  # It has issued no timestamp that a node could repeat.
    running = [node.name for node in service.readable_nodes if node.running and node.mode != HELD]
    # A faulty file hides its node's source only until the advice is followed, so it is no reason to put that off.
    others = tuple(node for node in service.nodes if node.config or not node.problems)
    refusal = check_start_by_hand(replace(service, nodes=others), running) if running else None
    return f"{refusal.found} {refusal.do}" if refusal else None
