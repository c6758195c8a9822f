# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the nodes which a run would stop can start again."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Literal

from ...findings import (
    NAMED_NODE,
    NODE_RESTART,
    NOTE,
    REFUSAL,
    UNCHECKED,
    WOULD_NOT_START,
    Finding,
    build_accepted_risk_note,
    build_note,
    build_unchecked_note,
)
from ...refusal import Refusal
from ...snapshot import LoginTestResult, StartTrial
from ...stores.interface import judge_denial_of_disabled_login
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..facts import Findings, ServiceFacts
from ..grouping import group_by_key
from ..nodes import Node
from ..store_snapshot import is_locked_out
from .jdbc_driver import check_driver_speaks_scram, check_server_type_is_known, choose_primary_server_type

_Files = Literal["present", "planned"]
_LOGIN_ADVICE = (
    "Correct the login and password in the node's configuration file, or make the database accept them again."
    " atlasdb_kvs_overrides does not change what the service uses."
)
_OLD_LOGIN_ADVICE = (
    "The rollback gives the node its login and password from before the migration. Make the database accept them again,"
    " but leave the login disabled."
)
_ADDRESS_ADVICE = (
    "Correct the database's address in the node's configuration file, or make that address reachable from the node. If"
    " the route opens only later, give the reason in timelock_reach_unchecked."
)
_PRIMARY_ADVICE = "Check that the node's configuration names the primary."
_HBA_ADVICE = "Allow the login from the node's address in that server's pg_hba.conf, and reload the server."
_PARAMETER_ADVICE = "Make the server or its pooler accept that parameter: the JDBC driver sends it at each login."
_CERTIFICATE_ADVICE = "Give the server a valid certificate, from an authority that is in the node's sslrootcert."
_REJECTED_PARAMETER = re.compile('startup parameter|parameter "')
_ACCEPT_ADVICE = "If you know that the start will work, give the reason in timelock_accept_start_risk."
_OTHER_DATABASE = "other database"
"""Marks the finding that the run would hand over another store than the node uses, which no reason can accept."""
_OTHER_DATABASE_ADVICE = (
    "If the service's data is at that address, set hosts, port and database in atlasdb_kvs_overrides to it. If not,"
    " correct the address in the node's configuration file."
)


def check_nodes_would_start(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse to stop a node that serves and is sure not to start as the run intends. All other obstacles are notes.

    A run that ends an outage is never refused, since a node's fault must cost only that node.
    """
    if action_plan.todo not in RUN_ACTIONS:
        return []
    is_urgent = service.is_in_between or service.request.rolls_back_without_timelock

    def refuses(obstacle: Finding, node: Node) -> bool:
        if obstacle.concerns == _OTHER_DATABASE and service.can_wait(action_plan):
            return True
        return node.serves and not is_urgent

    found = [
        (obstacle if refuses(obstacle, node) else obstacle.as_note(), node.name)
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
    # PostgreSQL was asked for the rights of the present login, or of the fenced one.
    login = trials[intended]["login"]
    was_asked = login == trials["present"]["login"] or is_locked_out(service.store, login)
    has_other_rights = node.config.get("way") and not was_asked
    obstacles = [
        *map(Finding.from_data, node.probe.get("start_obstacles", ())),
        *(map(Finding.as_note, of_store) if has_other_rights else of_store),
        *_judge_trial(service, node, intended),
    ]
    return obstacles + [one.as_note() for one in _judge_trial(service, node, "present") if one not in obstacles]


def _judge_trial(service: ServiceFacts, node: Node, files: _Files) -> Findings:
    trial, fault = node.facts["start_trials"][files], service.store.get("login_faults", {}).get((node.name, files))
    do = _OLD_LOGIN_ADVICE if is_locked_out(service.store, trial["login"]) else _LOGIN_ADVICE
    of_login = fault.copy_with(do=do) if fault else _judge_login(service, node, trial, do)
    of_login = of_login and doubt_unless_reproduced(of_login, node)
    hidden = Finding("", "The password in the configuration is encrypted or a placeholder.", kind=UNCHECKED)
    of_login = of_login or (None if trial["shows_password"] else hidden)
    of_driver = check_server_type_is_known(node), check_driver_speaks_scram(node, trial["login"], trial["login_tried"])
    found = [*map(Finding.from_data, trial["findings"]), *filter(None, [of_login, *of_driver])]
    # The start script may generate the file that the service reads, with other addresses and paths.
    is_template = node.probe.get("named_instead")
    return [one.as_note() if is_template and one.concerns != _OTHER_DATABASE else one for one in found]


def _judge_login(service: ServiceFacts, node: Node, trial: StartTrial, do: str) -> Finding | None:
    login, tried = trial["login"], trial["login_tried"]
    if tried is None:
        return None
    sessions = tried["sessions"]
    writable = [session for session in sessions if not session.get("is_read_only")]
    used = writable[:1] or sessions
    if used and all(is_other_database(session, service.store.get("identity", {})) for session in used):
        found = f"The configuration leads to another database (at {used[0]['at']}) than the plan has read."
        return Finding(WOULD_NOT_START, found, _OTHER_DATABASE_ADVICE, concerns=_OTHER_DATABASE)
    # A hook may open the route before the start.
    is_sure = set(tried["untried"]) == set(() if node.facts.get("has_stop_hook") else tried["unreached"])
    has_known_order = len(node.store_servers) > 1 and all(host for host, _port in node.store_servers)
    has_choice = has_known_order and is_sure and (writable or not tried["untried"])
    takes_first = (route := node.config.get("way")) and route["takes_first_server"]
    if takes_first and has_choice and sessions and sessions[0]["is_read_only"]:
        found = f"The driver takes the first server that admits it, and {sessions[0]['at']} is read-only."
        do = f"Put targetServerType={choose_primary_server_type(node)} into the node's URL."
        return Finding(WOULD_NOT_START, found, do)
    if is_admitted_where_needed(tried, node):
        return None
    denied, reasons = tried["denied"], "; ".join((*tried["denied"], *tried["untried"]))
    if not reasons:
        return Finding(WOULD_NOT_START, f"The login {login} gets only read-only sessions.", _PRIMARY_ADVICE, NOTE)
    is_sure &= not writable
    if denied and is_locked_out(service.store, login):
        kinds = {REFUSAL if "pg_hba.conf" in one else judge_denial_of_disabled_login(one) for one in denied}
        if None in kinds:
            return None
        is_sure &= kinds == {REFUSAL}
        denied = denied if REFUSAL in kinds else []
    if not (is_sure or denied or tried["unreached"]):
        return Finding("", f"The test of the login {login} had no clear result: {reasons}.", kind=UNCHECKED)
    who = f"The login {login}" if tried["denied"] else "The service"
    found = f"{who} cannot open a new database session: {reasons}."
    if not denied:
        do = _CERTIFICATE_ADVICE if "certificate verify failed" in reasons else _ADDRESS_ADVICE
    elif all(map(_advise_on_rule, denied)):
        do = _advise_on_rule(denied[0])
    return Finding(WOULD_NOT_START, found, do, REFUSAL if is_sure else NOTE)


def _advise_on_rule(denial: str) -> str:
    """Return what to do about a ``denial`` that is not about the login or its password; else an empty text."""
    if "pg_hba.conf" in denial:
        return _HBA_ADVICE
    return _PARAMETER_ADVICE if _REJECTED_PARAMETER.search(denial) else ""


def is_admitted_where_needed(tried: LoginTestResult, node: Node) -> bool:
    """Return whether a trial got a session that the client would use: at a primary, the node's own if any denies."""
    admitted = {session["at"] for session in tried["sessions"] if not session.get("is_read_only")}
    return bool(admitted & {ends["remote"] for ends in node.process.sockets} if tried["denied"] else admitted)


def doubt_unless_reproduced(failure: Finding, node: Node) -> Finding:
    """Return the ``failure`` of a login as a note, if the trial has not connected as the node's client would."""
    route = node.config.get("way")
    if not (route and route.get("unreproduced")) or failure.kind is UNCHECKED or failure.concerns == _OTHER_DATABASE:
        return failure
    doubt = f"The service also connects with {', '.join(route['unreproduced'])}, which this test does not reproduce."
    return failure.copy_with(found=f"{failure.found} {doubt}", kind=NOTE)


def lift_accepted_risks(service: ServiceFacts, findings: Iterable[Finding]) -> Findings:
    """Make a note of each refusal that only predicts a failed start, if the operator has given a reason for that."""
    reason = service.request.accept_start_risk

    def lift(refusal: Finding) -> Finding:
        if reason:
            return build_accepted_risk_note(reason, refusal.found)
        may_end_with_command = refusal.code in ("config-tls-missing", "timelock-tls")
        do = f"{_ACCEPT_ADVICE} Otherwise: {refusal.do}" if may_end_with_command else f"{refusal.do} {_ACCEPT_ADVICE}"
        return Refusal(refusal.code, refusal.found, do, refusal.concerns)

    return [lift(one) if one.is_refusal and one.predicts_start else one for one in findings]


def is_other_database(session: Mapping[str, object], identity: Mapping[str, object]) -> bool:
    """Only whole numbers are compared. A server may withhold one, and Ansible masks one that contains the password."""
    pairs = ((str(session.get(key)), str(identity.get(key))) for key in ("system_identifier", "database_oid"))
    return any(one.isdecimal() and other.isdecimal() and one != other for one, other in pairs)


def _name_nodes(obstacle: Finding, nodes: str) -> Finding:
    if obstacle.kind is UNCHECKED:
        found = f"whether {nodes} can log in to the database after a restart. {obstacle.found.rstrip('.')}"
        return build_unchecked_note(f"{found}. Test the service's login yourself before the run")
    if obstacle.is_refusal:
        found, is_prediction = f"{nodes} would not start again. {obstacle.found}", obstacle.concerns != _OTHER_DATABASE
        return Refusal(obstacle.code, found, obstacle.do, NAMED_NODE, predicts_start=is_prediction)
    return build_note(f"{nodes} may not start again. {obstacle.found} {obstacle.do}".rstrip("."), NODE_RESTART)
