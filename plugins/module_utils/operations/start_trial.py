# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tries what the next start of a running node needs: its login, its rights in the store, and its files for TLS."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from dataclasses import replace
from typing import Any, NamedTuple

from ..client_config.node_facts import NodeConfig, find_config_in_pod, info_of
from ..client_config.reading import ClientConfig
from ..client_config.store_settings import read_login
from ..client_config.versions import parse_version
from ..findings import NOTE, REFUSAL, UNCHECKED, WOULD_NOT_START, WRONG_PASSWORD, Finding, FindingData
from ..planning.grouping import group_by_key
from ..planning.nodes import Node
from ..planning.store_snapshot import StoreSnapshot, is_locked_out
from ..refusal import Refusal
from ..run.operation import Result
from ..snapshot import LoginTestResult, NodeSnapshot, StartTrial, StartTrials
from ..stores.interface import KeyspaceDemand, StartingClients, Store, judge_denial_of_disabled_login
from ..stores.opening import open_store
from .kvs_login_info import PASSWORD_PLUGIN, try_login_by_route


class NodeCalls(NamedTuple):
    """Runs kvs_login_info with these options, and node_info with these ``required_files``."""

    try_login: Callable[[Result], Result]
    find_files: Callable[[list[str]], Mapping[str, Any]]


def try_starts(
    facts: NodeSnapshot, node: NodeConfig, params: Mapping[str, Any], calls: NodeCalls
) -> tuple[StartTrials, list[dict[str, str]]]:
    """Return what a start would meet, and the logins that the controller must try since the node cannot.

    ``params`` are those of client_config_info, and ``facts`` is its result so far.
    """
    files = node.transformed(params["reverse"], params["rename_to"]) if facts["planned"]["changed"] else None
    present, planned = (_drop_stand_in_password(node.read_as_service(one), facts, params) for one in (None, files))
    detours = reach["detours"] if (reach := facts["probe"].get("reach")) else ()
    unchecked = bool(params["reach_unchecked"] or facts["probe"]["java_options"] or detours)
    # The fence has checks of its own for the new login.
    is_new_login = params["new_login"] and not params["reverse"] and planned.login != present.login
    tried = {"present": _try_login(facts, present, calls, unchecked)}
    if (planned.start_needs.login, planned.way) == (present.start_needs.login, present.way):
        tried["planned"] = tried["present"]
    elif not is_new_login:
        tried["planned"] = _try_login(facts, planned, calls, unchecked)
    elif planned.way == present.way and _has_reached_no_server(tried["present"]):
        tried["planned"] = tried["present"]  # Another login would get no further.
    before = _try_start(facts, present, tried["present"], calls)
    is_same = planned.start_needs == present.start_needs and tried.get("planned") is tried["present"]
    after = before if is_same else _try_start(facts, planned, tried.get("planned"), calls)
    logins = {"present": present.start_needs.login, "planned": planned.start_needs.login}
    left = [{**login, "files": name} for name, result in tried.items() if not result and (login := logins[name])]
    return {"present": before, "planned": after}, left


def _has_reached_no_server(tried: LoginTestResult | None) -> bool:
    return bool(tried and tried["unreached"] and not tried["sessions"] and not tried["denied"])


def _drop_stand_in_password(config: ClientConfig, facts: NodeSnapshot, params: Mapping[str, Any]) -> ClientConfig:
    """Return the ``config`` without its login, if the service may get another password than the file has.

    An init container or a start script may replace any word of a template. Its password counts only if it is also in a
    pod's file or a variable, or is the fence's. To send another could lock the account.
    """
    probe, login = info_of(facts), config.start_needs.login
    if not (login and ((probe.get("workload") or {}).get("template") or probe.get("named_instead"))):
        return config
    in_pod = find_config_in_pod(probe, dict(params))
    known = (in_pod and in_pod.read_as_service().start_needs.login, params["new_login"])
    if login in known or login["password"] in (probe.get("environment") or {}).values():
        return config
    return replace(config, start_needs=config.start_needs._replace(login=None))


def _try_login(
    facts: NodeSnapshot, config: ClientConfig, calls: NodeCalls, has_other_route: bool
) -> LoginTestResult | None:
    """If the file hides its password, the operator's for the same login still tests all else."""
    needs, route, kvs = config.start_needs, config.way, config.kvs or {}
    login = needs.login or read_login(config.login, kvs.get("password") if kvs.get("user") == config.login else None)
    if not (login and route) or (facts["probe"].get("workload") and PASSWORD_PLUGIN not in route["unreproduced"]):
        return None
    # A pooler gives its session the name of its last client, and the plan knows the service's sessions by that name.
    tried = try_login_by_route(facts, route, {**login, "application": route["application"]}, calls.try_login)
    if tried["wrong_password"] and not (needs.login and tried["denied"]):
        return None
    return {**tried, "unreached": []} if has_other_route else tried


def _try_start(
    facts: NodeSnapshot, config: ClientConfig, login_tried: LoginTestResult | None, calls: NodeCalls
) -> StartTrial:
    needs = config.start_needs
    has_files = needs.files and not facts["probe"].get("workload")
    return StartTrial(
        login=needs.login["username"] if needs.login else config.login,
        shows_password=bool(needs.login),
        login_tried=login_tried,
        findings=_describe_lost_files(calls.find_files(sorted(set(needs.files)))) if has_files else [],
        replication_factor=needs.replication_factor,
    )


def _describe_lost_files(found: Mapping[str, Any]) -> list[FindingData]:
    kind = NOTE if found.get("overrides_tls_stores") else REFUSAL
    faults = (("missing_files", "does not exist"), ("unreadable_files", "the service's user cannot read"))
    do = "Put a file there that the service can read, or correct the path."
    return [
        Finding(WOULD_NOT_START, f"The configuration names {path}, which {fault}.", do, kind).as_stop_check_entry()
        for key, fault in faults
        for path in found.get(key, ())
    ]


def try_store_for_start(
    store: Store, kvs: Result, logins: Sequence[Mapping[str, str]], nodes: Sequence[Node], view: StoreSnapshot
) -> StoreSnapshot:
    """Return what the controller finds against a start of the ``nodes``. It tries each of the ``logins`` once."""
    trials = [node.facts["start_trials"]["planned"] for node in nodes if "start_trials" in node.facts]
    if not trials:
        return {}
    # Clients behind a pooler share its sessions. A node that got a new one has met no limit.
    are_sharing = view.get("shown") or any(
        trial["login_tried"] and trial["login_tried"]["sessions"] for trial in trials
    )
    fenced = next((trial["login"] for trial in trials if is_locked_out(view, trial["login"])), None)
    clients = StartingClients(1 if are_sharing else sum(node.replicas for node in nodes), _list_demands(nodes), fenced)
    users = group_by_key(((one["username"], one["password"]), (one["node"], one["files"])) for one in logins)
    faults: dict[tuple[str, str], Finding] = {}
    for (user, password), starts in users.items():
        is_tried = (user, password) == (kvs["user"], kvs["password"])
        if not is_tried and (fault := _log_in({**kvs, "user": user, "password": password}, view)):
            faults.update(dict.fromkeys(starts, fault))
    return {"start_obstacles": store.check_start(clients), "login_faults": faults}


def _list_demands(nodes: Sequence[Node]) -> frozenset[KeyspaceDemand]:
    demands = set()
    for node in nodes:
        trials = node.facts.get("start_trials")
        if trials and node.config["version"] and (factor := trials["planned"]["replication_factor"]):
            demands.add(KeyspaceDemand(factor, parse_version(node.config["version"])))
    return frozenset(demands)


def _log_in(kvs: Result, view: StoreSnapshot) -> Finding | None:
    try:
        with closing(open_store(kvs)) as store:
            if kvs["type"] != "postgres":  # There the catalog has the rights, and a query renames a pooler's session.
                store.read()
    except Refusal as refusal:
        if is_locked_out(view, kvs["user"]):
            kind = judge_denial_of_disabled_login(refusal.found)
            return kind and Finding(WOULD_NOT_START, refusal.found, kind=kind)
        is_sure = refusal.code == "kvs-denied"
        if kvs["type"] == "postgres":  # Its rules depend on the address, and a pooler has logins of its own.
            has_session = any(session["user"] == kvs["user"] for session in view["sessions"])
            is_sure = refusal.concerns == WRONG_PASSWORD and has_session
        return Finding(WOULD_NOT_START, refusal.found, kind=REFUSAL if is_sure else UNCHECKED)
    return None
