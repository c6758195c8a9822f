# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the nodes that a run would start on TimeLock get through to it, by what each node has tried."""

from __future__ import annotations

from collections.abc import Container, Mapping

from ...client_config.versions import parse_version
from ...findings import NAMED_NODE, NODE_REACH, NOTE, REFUSAL, UNCHECKED, Finding, FindingData, note, note_unchecked
from ...node.tls.reach import ROUTE_CODE
from ...refusal import Refusal
from ..course import LEFT_ALONE, NOTHING, Course
from ..facts import Findings, Service
from ..grouping import grouped
from ..nodes import Node

_SAY_SO = "If a proxy or a hook opens the route, say so in timelock_reach_unchecked: it is then not checked."


def check_nodes_reach_timelock(service: Service, course: Course) -> Findings:
    """Refusals for nodes whose start is sure to fail. Notes on those whose start may fail, or was not checked."""
    if course.todo in (NOTHING, LEFT_ALONE):
        return []
    started = [node for node in service.nodes if node.name in course.stop or not node.serves]
    names = grouped((finding, node.name) for node in started for finding in _findings(node, service))
    return [_name_nodes(finding, ", ".join(nodes)) for finding, nodes in names.items()]


def _name_nodes(finding: Finding, nodes: str) -> Finding:
    """Return what the plan says of a ``finding`` that these ``nodes`` have in common."""
    if finding.kind is UNCHECKED:
        return note_unchecked(f"on {nodes}, {finding.found}", NODE_REACH)
    if finding.refuses:
        do = f"{finding.do} {_SAY_SO}" if finding.code == ROUTE_CODE else finding.do
        return Refusal(finding.code, f"{nodes} would not start: {finding.found}.", do, NAMED_NODE)
    return note(f"{nodes} may not get timestamps: {finding.found}. {finding.do}".rstrip("."), NODE_REACH)


def _findings(node: Node, service: Service) -> list[Finding]:
    reach = node.facts.get("reach")
    if not reach:
        return []
    of_stores = [_for_its_client(Finding.of(one), node) for one in reach["findings"]]
    if reach["unchecked"]:
        said = f"the route to TimeLock and the handshake, by timelock_reach_unchecked ({reach['unchecked']})"
        return [*map(_unsure, of_stores), Finding("", said, kind=UNCHECKED)]
    if service.timelock.refusals:  # the controller has met the cause, and names it
        return of_stores
    of_servers = _of_servers(reach["servers"], service.timelock.silent)
    if not reach["detours"]:
        return of_stores + of_servers
    detour = f"the route that the service takes to TimeLock with its {', '.join(reach['detours'])}"
    return [*of_stores, *map(_unsure, of_servers), Finding("", detour, kind=UNCHECKED)]


def _for_its_client(finding: Finding, node: Node) -> Finding:
    try:
        is_sure = parse_version(node.config.get("version", "")) >= parse_version(finding.sure_since)
    except Refusal:  # no version makes it sure, or the client's is not known
        return finding
    return finding.copy_with(kind=REFUSAL) if is_sure else finding


def _unsure(finding: Finding) -> Finding:
    return finding.copy_with(kind=NOTE) if finding.refuses else finding


def _of_servers(tried: Mapping[str, FindingData | None], silent: Container[str]) -> list[Finding]:
    """One finding for each cause. A client needs only the leader, so nothing is sure while one server may answer."""
    failed = {url: Finding.of(finding) for url, finding in tried.items() if finding}
    hopeless = len(failed) == len(tried) and all(one.refuses for one in failed.values())
    # The plan has a note on a server that does not answer the controller either.
    told = [url for url in failed if hopeless or url not in silent]
    urls = grouped((failed[url], url) for url in told)
    found = [one.copy_with(found=f"at {', '.join(where)}: {one.found}") for one, where in urls.items()]
    return found if hopeless else [_unsure(one) for one in found]
