# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the nodes which a run would stop can start again. A process lives on what it got at its own start."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

from ...findings import NAMED_NODE, NOTE, REFUSAL, UNCHECKED, WOULD_NOT_START, Finding, build_note, build_unchecked_note
from ...refusal import Refusal
from ...snapshot import StartTrial
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..facts import Findings, ServiceFacts
from ..grouping import group_by_key
from ..nodes import Node

_Files = Literal["present", "planned"]
_LOGIN_ADVICE = (
    "Write a login that works into the node's file, or let this one in again. atlasdb_kvs_overrides does not change"
    " what the service uses."
)
_ADDRESS_ADVICE = "Correct the store's address in the node's file, or make the store reachable there as it was."


def check_nodes_would_start(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse to stop a node that serves and is sure not to start as the run intends. All other obstacles are notes.

    A run that ends an outage is never refused, since a node's fault must cost only that node.
    """
    if action_plan.todo not in RUN_ACTIONS:
        return []
    is_urgent = service.is_in_between or service.request.rolls_back_without_timelock
    found = [
        (obstacle if node.serves and not is_urgent else obstacle.as_note(), node.name)
        for node in service.nodes
        if node.name in action_plan.stop and "start_trials" in node.facts
        for obstacle in _list_obstacles(service, node)
    ]
    return [_name_nodes(obstacle, ", ".join(names)) for obstacle, names in group_by_key(found).items()]


def _list_obstacles(service: ServiceFacts, node: Node) -> Findings:
    """Return the obstacles to the node's start. Those of its present file alone would only hinder a restore."""
    trials = node.facts["start_trials"]
    intended: _Files = "present" if service.request.rehearsal else "planned"
    of_store = service.store.get("start_obstacles", [])
    # PostgreSQL was asked for the rights of the present login.
    has_other_rights = node.config.get("way") and trials[intended]["login"] != trials["present"]["login"]
    obstacles = [
        *map(Finding.from_data, node.probe.get("start_obstacles", ())),
        *(map(Finding.as_note, of_store) if has_other_rights else of_store),
        *_judge_trial(service, node, intended),
    ]
    return obstacles + [one.as_note() for one in _judge_trial(service, node, "present") if one not in obstacles]


def _judge_trial(service: ServiceFacts, node: Node, files: _Files) -> Findings:
    trial, fault = node.facts["start_trials"][files], service.store.get("login_faults", {}).get((node.name, files))
    of_login = fault.copy_with(do=_LOGIN_ADVICE) if fault else _judge_login(service, trial)
    hidden = None if trial["shows_password"] else Finding("", "The file does not show its password.", kind=UNCHECKED)
    return [*map(Finding.from_data, trial["findings"]), *filter(None, [of_login or hidden])]


def _judge_login(service: ServiceFacts, trial: StartTrial) -> Finding | None:
    login, tried = trial["login"], trial["login_tried"]
    if tried is None:
        return None
    if tried["sessions"]:
        if not all(_is_elsewhere(session, service.store.get("identity", {})) for session in tried["sessions"]):
            return None
        found = f"Its file leads to {tried['sessions'][0]['at']}, and there to another database than the run has read."
        return Finding(WOULD_NOT_START, found, "Correct the store's address in that file, or in atlasdb_kvs_overrides.")
    reasons = "; ".join((*tried["denied"], *tried["untried"]))
    kind = REFUSAL if set(tried["untried"]) == set(tried["unreached"]) else NOTE if tried["denied"] else UNCHECKED
    if kind is UNCHECKED:
        return Finding("", f"The test of the login {login} has no result: {reasons}.", kind=kind)
    found = f"The login {login} of its file gets no new session: {reasons}."
    return Finding(WOULD_NOT_START, found, _LOGIN_ADVICE if tried["denied"] else _ADDRESS_ADVICE, kind)


def _is_elsewhere(session: Mapping[str, object], identity: Mapping[str, object]) -> bool:
    """Only whole numbers are compared. A server may withhold one, and Ansible masks one that contains the password."""
    pairs = ((str(session.get(key)), str(identity.get(key))) for key in ("system_identifier", "database_oid"))
    return any(one.isdecimal() and other.isdecimal() and one != other for one, other in pairs)


def _name_nodes(obstacle: Finding, nodes: str) -> Finding:
    if obstacle.kind is UNCHECKED:
        return build_unchecked_note(f"whether {nodes} can log in to the store again. {obstacle.found.rstrip('.')}")
    if obstacle.is_refusal:
        return Refusal(obstacle.code, f"{nodes} would not start again. {obstacle.found}", obstacle.do, NAMED_NODE)
    return build_note(f"{nodes} may not start again. {obstacle.found} {obstacle.do}".rstrip("."))
