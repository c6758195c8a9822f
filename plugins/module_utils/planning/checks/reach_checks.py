# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the nodes which a run would start on TimeLock can connect to it, by each node's own connection test."""

from __future__ import annotations

from collections.abc import Container, Mapping

from ...client_config.versions import parse_version
from ...findings import (
    NAMED_NODE,
    NODE_REACH,
    REFUSAL,
    UNCHECKED,
    Finding,
    FindingData,
    build_note,
    build_unchecked_note,
)
from ...node.tls.reach import ROUTE_FINDING_CODE
from ...refusal import Refusal
from ..action_plan import LEFT_ALONE, NOTHING, ActionPlan
from ..facts import Findings, ServiceFacts
from ..grouping import group_by_key
from ..nodes import Node

_SKIP_CHECK_ADVICE = (
    "If the service connects through a proxy, or a hook opens the route, set timelock_reach_unchecked to that reason."
)


def check_nodes_reach_timelock(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return refusals for nodes that are sure not to reach TimeLock, and notes where that is unsure or unchecked."""
    if action_plan.todo in (NOTHING, LEFT_ALONE):
        return []
    started = [node for node in service.nodes if node.name in action_plan.stop or not node.serves]
    started = [node for node in started if node.name not in service.broken_node_names]
    names = group_by_key((finding, node.name) for node in started for finding in _collect_node_findings(node, service))
    return [_add_node_names_to_finding(finding, ", ".join(nodes)) for finding, nodes in names.items()]


def _add_node_names_to_finding(finding: Finding, nodes: str) -> Finding:
    """Return a ``finding`` of the TimeLock connection test, reworded to name the ``nodes`` that it concerns."""
    if finding.kind is UNCHECKED:
        check = "Check yourself that the service can connect to TimeLock from there, or its start will fail"
        return build_unchecked_note(f"on {nodes}, {finding.found}. {check}", NODE_REACH)
    if finding.is_refusal:
        do = f"{finding.do} {_SKIP_CHECK_ADVICE}" if finding.code == ROUTE_FINDING_CODE else finding.do
        return Refusal(finding.code, f"{nodes} would not start: {finding.found}.", do, NAMED_NODE, predicts_start=True)
    return build_note(f"{nodes} may not get timestamps: {finding.found}. {finding.do}".rstrip("."), NODE_REACH)


def _collect_node_findings(node: Node, service: ServiceFacts) -> list[Finding]:
    reach = node.facts.get("reach")
    if not reach:
        return []
    of_tls_stores = [_make_refusal_if_client_affected(Finding.from_data(data), node) for data in reach["findings"]]
    if reach["unchecked"]:
        skipped = f"the connection to TimeLock, because timelock_reach_unchecked is set ({reach['unchecked']})"
        return [*map(Finding.as_note, of_tls_stores), Finding("", skipped, kind=UNCHECKED)]
    if service.timelock.refusals:  # the controller has met the cause, and names it
        return of_tls_stores
    of_servers = _summarize_server_failures(reach["servers"], service.timelock.silent)
    if not reach["detours"]:
        return of_tls_stores + of_servers
    detour = f"the service's own route to TimeLock, which uses {', '.join(reach['detours'])}"
    return [*of_tls_stores, *map(Finding.as_note, of_servers), Finding("", detour, kind=UNCHECKED)]


def _make_refusal_if_client_affected(finding: Finding, node: Node) -> Finding:
    try:
        is_sure = parse_version(node.config.get("version", "")) >= parse_version(finding.sure_since)
    except Refusal:  # no version makes it sure, or the client's is not known
        return finding
    return finding.copy_with(kind=REFUSAL) if is_sure else finding


def _summarize_server_failures(results: Mapping[str, FindingData | None], silent: Container[str]) -> list[Finding]:
    """Return one finding for each cause of a node's failed connections to TimeLock's servers.

    A client needs only the leader, so nothing is sure while one server may answer.
    """
    failed = {url: Finding.from_data(finding) for url, finding in results.items() if finding}
    all_refuse = len(failed) == len(results) and all(finding.is_refusal for finding in failed.values())
    # The plan has a note on a server that does not answer the controller either.
    reported = [url for url in failed if all_refuse or url not in silent]
    urls = group_by_key((failed[url], url) for url in reported)
    findings = [finding.copy_with(found=f"at {', '.join(where)}: {finding.found}") for finding, where in urls.items()]
    return findings if all_refuse else [finding.as_note() for finding in findings]
