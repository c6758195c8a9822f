# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of a service's fence, which shuts out the old login and replaces it with a new one."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ...findings import Finding, build_note, build_unchecked_note
from ...gate.second_service import check_fenced_service
from ...identity import Identity, same_kvs
from ...refusal import Refusal
from ...sentences import ENABLE_LOGIN, GIVE_UP_FENCE
from ...stores.clients.messages import select_sessions_matching_nodes
from ...stores.clients.poolers import exclude_unused_poolers
from ...stores.interface import AT_RESET
from ...stores.record import FenceOldAndNewLogins, FlatHandoverRecord
from ...stores.session_names import describe_sessions
from ..action_plan import RUN_ACTIONS, ActionPlan
from ..facts import ServiceFacts
from ..grouping import describe_difference
from ..nodes import TIMELOCK, Node
from ..store_snapshot import LoginFenceSnapshot, StoreSnapshot, StoreSnapshots
from ..timestamp_sources import get_target_source
from .jdbc_driver import check_driver_speaks_scram
from .start_checks import doubt_unless_reproduced, is_admitted_where_needed, is_other_database

_KNOWN = (
    "Check that all Cassandra nodes are up, and that the login works. If its password is encrypted in the service's"
    " configuration, give it as service_login in atlasdb_kvs_overrides."
)
_LET_IT_IN = "Add the new login to the server's pg_hba.conf, or to the connection pooler's users. Then reload it."
_SAME_PLACE = "Correct hosts, port and database in atlasdb_kvs_overrides: they must name the nodes' database."
_REPLICATE_APART = "Give each standby, subscriber and backup a login of its own."
_OWN_LOGINS = f"Remove user= from the connection pooler's entry for the database. If you cannot, {GIVE_UP_FENCE}."


def old_login(nodes: list[Node], record: FlatHandoverRecord) -> str | None:
    """The login to shut out: the one that an unfinished run has on record, else that of the ``nodes``.

    If all nodes are on TimeLock, it is the old login that the handover recorded.
    """
    on_record = record.get("fence")
    embedded = [node.config.get("login") for node in nodes if node.own_mode not in (None, TIMELOCK)]
    if on_record and (record["unfinished"] or not embedded):
        return on_record["old"]
    switched = [node.config.get("login") for node in nodes] if record.get("unfinished") else []
    return next((login for login in (*embedded, *switched) if login), None)


def shuts_out_the_old_login(service: ServiceFacts, course: ActionPlan) -> list:
    """Refusals and notes on the fence: its planned effect before a migration, or its state afterwards."""
    look, record = service.store.get("fence"), service.record
    if service.store_state is None or look is None:
        return []
    if course.only_back:
        return lets_the_old_login_in(service, course)
    if not service.all_nodes_readable:
        return _check_none_is_cut_off(service, look) if course.changes_store and look["new"] else []
    if not course.changes_store:
        return _weakened(look, record.document.get("fence"))
    refusals = against_shutting_out(service, look) or _check_new_login_keeps_role(service, course, look)
    return refusals + _announced(service, look)


def _check_new_login_keeps_role(service: ServiceFacts, course: ActionPlan, look: LoginFenceSnapshot) -> list[Refusal]:
    """Refuse a new login whose sessions would not act as the old role. They might find another timestamp table."""
    loss = (look["trial"] or {}).get("role_loss")
    if not loss or not service.can_wait(course):
        return []
    if loss == AT_RESET and not exclude_unused_poolers(service.store["view"].get("pooler")):
        return []
    when = " once the nodes' pooler has reset a session" if loss == AT_RESET else ""
    found = f"This release of PostgreSQL does not let the new login {look['new']} act as its default role{when}."
    do = f"Update PostgreSQL to 12.22, 13.18, 14.15, 15.10, 16.6, 17.2 or later. If you cannot, {GIVE_UP_FENCE}."
    return [Refusal("fence-login", found, do)]


def against_shutting_out(service: ServiceFacts, look: LoginFenceSnapshot) -> list:
    """Refusals to shut out the service's old login, from a ``look`` at the fence."""
    record = service.record
    before = record.document.get("fence")
    fenced = (before["old"] if before else None) == look["old"]
    if look["new"] is None:
        # If the store does not show the old login, the record says whether anything was taken from it.
        whole = look["state"]["enabled"] if look["state"] else look["old"] not in (record.document.get("taken") or {})
        if not fenced or whole:
            return []
        found = f"An earlier run disabled the login {before['old']}, and gave {service.name} the login {before['new']}"
        return [Refusal("fence-changed", f"{found}, but atlasdb_kvs_new_login is not set now.")]
    if look.get("refusal"):
        return [look["refusal"]]
    if changed := _changed(service, look, before if record.has_unfinished_run else None):
        return [changed]
    if cut_off := _check_none_is_cut_off(service, look):
        return cut_off
    if unknown := _unknown(service, look):
        return [unknown]
    return _of_old(look, fenced) + (_of_new(look, service.store) or _from_the_nodes(service, look["new"]))


def lets_the_old_login_in(service: ServiceFacts, course: ActionPlan) -> list:
    """Refusals to let the old login in again, for a service that is to go back."""
    look, fence = service.store.get("fence"), service.record.document.get("fence")
    if (
        service.store_state is None
        or not service.all_nodes_readable
        or look is None
        or not fence
        or not course.changes_store
    ):
        return []
    return _against_letting_in(service, look, fence) + check_no_service_behind_fence(service, course)


def check_no_service_behind_fence(service: ServiceFacts, course: ActionPlan) -> list[Finding]:
    """Refuse a run that lifts the fence, while a second timestamp service is on record behind it."""
    fenced = check_fenced_service(service.store_reading) if course.todo in RUN_ACTIONS else None
    return [service.request.refuse_unless_accepted(fenced)] if fenced else []


def _against_letting_in(service: ServiceFacts, look: LoginFenceSnapshot, fence: FenceOldAndNewLogins) -> list[Refusal]:
    if look["new"] != fence["new"]:
        found = f"The migration of {service.name} replaced the database login {fence['old']} with {fence['new']}."
        return [Refusal("fence-changed", f"{found} A rollback needs {fence['new']} in atlasdb_kvs_new_login.")]
    if look.get("refusal"):
        return [look["refusal"]]
    if look["state"] is None:
        return [_refuse_dropped_login(look["old"])]
    return _rights(look)


def _changed(service: ServiceFacts, look: LoginFenceSnapshot, before: FenceOldAndNewLogins | None) -> Refusal | None:
    """The nodes of one service never have more than two logins: one that is shut out, and one that is not."""
    if before and (before["old"], before["new"]) != (look["old"], look["new"]):
        found = f"An unfinished run of {service.name} is replacing the login {before['old']} with {before['new']}"
        return Refusal("fence-changed", f"{found}. This run would replace {look['old']} with {look['new']}.")
    return None


def _check_none_is_cut_off(service: ServiceFacts, look: LoginFenceSnapshot) -> list[Refusal]:
    """Refuse a fence that would shut out nodes on TimeLock, which the run does not give the new login."""
    left = [node.name for node in service.nodes if node.mode == TIMELOCK and node.config.get("login") == look["old"]]
    if not service.record.document.get("fence"):
        recorded, target = service.recorded_timestamp_sources, get_target_source(service)
        left += [name for name in service.absent if recorded.get(name) == target]
    found = f"The fence would disable the login {look['old']}, which {', '.join(left)} already uses on TimeLock."
    return [Refusal("fence-changed", found, f"For this service, {GIVE_UP_FENCE}.")] if left else []


def _unknown(service: ServiceFacts, look: LoginFenceSnapshot) -> Refusal | None:
    named = {node.name: node.config.get("login") for node in service.nodes if node.own_mode != TIMELOCK}
    if None in named.values():
        found = (
            "The fence cannot disable the old database login: its name is encrypted or missing in the configuration."
        )
        do = f"Write the login's name in plain text. If you cannot, {GIVE_UP_FENCE}."
        return Refusal("config-secret-encrypted", found, do)
    if difference := describe_difference("their login", named):
        return Refusal("config-nodes-disagree", difference)
    if look["old"] == look["new"]:
        found = f"atlasdb_kvs_new_login names {look['new']}, which the service already uses. A fence needs a new login."
        return Refusal("fence-login", found)
    if look["state"]:
        return None
    is_fencing = service.record.has_unfinished_run and service.record.document.get("fence")
    return (_refuse_dropped_login if is_fencing else _no_such_login)(look["old"])


def _refuse_dropped_login(login: str) -> Refusal:
    found = f"The login {login}, which a fence has disabled, no longer exists. The nodes' files from before name it."
    do = "As a database administrator, create it again with its old password, but without the right to log in."
    return Refusal("fence-login", found, do)


def _no_such_login(login: str) -> Refusal:
    found = f"The database has no login {login} to disable. Only a pooler may know it, or this is the wrong server."
    do = f"If the database's address is wrong, correct it in atlasdb_kvs_overrides. Otherwise {GIVE_UP_FENCE}."
    return Refusal("fence-login", found, do)


def _of_old(look: LoginFenceSnapshot, fenced: bool) -> list:
    old, state = look["old"], look["state"]
    if state["own"]:
        return [Refusal("fence-denied", f"The fence cannot disable the login {old}, because the run itself uses it.")]
    found = _rights(look)
    if state["elsewhere"]:
        names = ", ".join(state["elsewhere"])
        said = f"The fence would disable the login {old}, which also has sessions or privileges in {names}."
        found.append(Refusal("fence-shared", said))
    # A run that has shut the login out must be able to go on.
    if state.get("replicas") and state["enabled"]:
        replicas = ", ".join(state["replicas"])
        said = f"The fence would disable the login {old}, which {replicas} uses for replication from this server."
        found.append(Refusal("fence-shared", said, _REPLICATE_APART))
    if not state["enabled"] and not fenced:
        said = f"The nodes' login {old} is already disabled, but not by any recorded run."
        found.append(Refusal("fence-login", said, ENABLE_LOGIN))
    elif look["untried"]:
        said = f"The run cannot log in as {old}, so it could not verify that the fence works: {look['untried']}"
        do = f"{_KNOWN} If you cannot, {GIVE_UP_FENCE}." if state["enabled"] else _KNOWN
        found.append(Refusal("fence-login", said, do))
    return found


def _rights(look: LoginFenceSnapshot) -> list:
    missing = look["state"]["missing_rights"]
    said = f"The run's own database login lacks the privileges to disable or enable the login {look['old']}."
    if why := look["state"].get("needs_other_login"):
        return [Refusal("fence-denied", f"{said} {why}")]
    # A login of the service must not become an administrator.
    is_the_services = look.get("user") in (look["old"], look["new"])
    do = None if is_the_services else f"As a database administrator, run: {'; '.join(missing)}."
    return [Refusal("fence-denied", said, do)] if missing else []


def _of_new(look: LoginFenceSnapshot, store: StoreSnapshot) -> list:
    new, trial = look["new"], look["trial"]
    if "refusal" in trial:
        return [Refusal("fence-login", f"The new login {new} cannot be used: {trial['refusal']}", trial.get("do"))]
    difference = same_kvs(store["identity"], trial["identity"])
    grants = f"As a database administrator, run: {'; '.join(trial['missing'])}."
    if difference:
        # A schema that the login may not use is not in its search path.
        is_denied = trial["missing"] and not trial["identity"].get("schema")
        do = grants if is_denied else "Give the new login the same search_path as the old login."
        return [Refusal("fence-login", f"The new login {new} does not reach the service's tables: {difference}.", do)]
    if trial["missing"]:
        found = f"The new login {new} lacks privileges that the service needs."
        return [Refusal("fence-login", found, grants, predicts_start=True)]
    return []


def _from_the_nodes(service: ServiceFacts, new: str) -> list:
    """A refusal unless the ``new`` login arrives in the service's database as itself, from each node that tried it."""
    denials = []
    for node in service.nodes:
        tried = node.facts.get("login_tried")
        if not tried:
            continue
        # The driver goes on to the file's next server, but may get any address of one name.
        if tried["denied"] and not (node.store_servers[1:] and is_admitted_where_needed(tried, node)):
            found = f"The new login {new} cannot log in from {node.name}. {'; '.join(tried['denied'])}."
            denials.append(
                doubt_unless_reproduced(Refusal("fence-login", found, _LET_IT_IN, predicts_start=True), node)
            )
        if too_old := check_driver_speaks_scram(node, new, tried):
            found = f"The new login {new} would not work from {node.name}. {too_old.found}"
            refusal = Refusal("fence-login", found, too_old.do, predicts_start=True)
            denials.append(doubt_unless_reproduced(refusal, node) if too_old.is_refusal else refusal.as_note())
        for session in tried["sessions"]:
            route = f"From {node.name} through {session['at']}, the new login {new}"
            if is_other_database(session, service.store["identity"]):
                return [Refusal("fence-login", f"{route} reaches another database than the run does.", _SAME_PLACE)]
            if not session["as_itself"]:
                found = f"{route} becomes another login, because a connection pooler uses one login for all clients."
                return [Refusal("fence-login", found, _OWN_LOGINS)]
    return sorted(denials, key=lambda denial: not denial.is_refusal)[:1]


def _untried(service: ServiceFacts, new: str) -> list[Finding]:
    """Notes on the nodes that could not try the ``new`` login."""
    trials = {node.name: node.facts.get("login_tried") for node in service.nodes}
    do = "Test that login from the node yourself"
    return [
        build_unchecked_note(f"whether {name} can log in to the database as {new}: {'; '.join(tried['untried'])}. {do}")
        for name, tried in trials.items()
        if tried and tried["untried"] and not tried["sessions"]
    ]


def shared(services: Mapping[str, Sequence[Node]], stores: StoreSnapshots) -> dict:
    """A refusal for each service whose old login is also used by another service on the same server."""
    users: dict = {}
    for name, nodes in services.items():
        server = _server_of((stores.get(name) or {}).get("identity") or {})
        for login in {node.config.get("login") for node in nodes if node.config.get("login") and server}:
            users.setdefault((server, login), []).append(name)
    refusals = {}
    for (_server, login), names in users.items():
        for name in names:
            look = (stores.get(name) or {}).get("fence") or {}
            if len(names) > 1 and look.get("new") and look.get("old") == login:
                others = [other for other in names if other != name]
                refusals[name] = Refusal(
                    "fence-shared",
                    f"The fence would disable the login {login}, which is also used by {', '.join(others)}.",
                )
    return refusals


def _server_of(identity: Identity):
    """The scope of a login: a PostgreSQL server or a Cassandra cluster."""
    return identity.get("system_identifier") or identity.get("started") or tuple(identity.get("host_ids") or ())


def _announced(service: ServiceFacts, look: LoginFenceSnapshot) -> list[Finding]:
    """Notes on what the fence will do, and on the sessions outside the known nodes that it will cut off."""
    if look["new"] is None or look.get("refusal"):
        return []
    own = {pair["local"] for node in service.nodes for pair in node.process.sockets}
    sessions = [one for one in service.store.get("sessions") or [] if one["user"] == look["old"]]
    others = [one for one in sessions if f"{one['address']}:{one['port']}" not in own]
    if service.store.get("shown"):
        theirs = select_sessions_matching_nodes(others, service.store["view"]["names"])
        others = [one for one in others if one["application"] and one not in theirs]
    # Such a client may connect only once a night, so no list of sessions shows it.
    users = "backup, standby or monitor" if (look["state"] or {}).get("replicas") == [] else "backup or monitor"
    found = (
        f"the fence will disable the login {look['old']}, and the nodes will use {look['new']}. If a {users} logs in as"
        f" {look['old']}, give it another login first"
    )
    cut_off = f"the fence will also lock out these sessions, which belong to no node: {describe_sessions(others)}"
    cut_off += ". Stop any AtlasDB client among them, and give other programs another login first"
    return [build_note(found), *_untried(service, look["new"]), *([build_note(cut_off)] if others else [])]


def _weakened(look: LoginFenceSnapshot, fence: FenceOldAndNewLogins | None) -> list[Finding]:
    """A note if the fence has weakened since the handover, or cannot be checked."""
    if fence and look.get("refusal"):
        reason = f"{look['refusal'].found} Check that login in the database yourself"
        return [build_note(f"the run cannot check whether the old login {fence['old']} is still disabled: {reason}")]
    if not fence or not look.get("state") or look["state"]["shut_out"]:
        return []
    found = f"the fence disabled the old login {fence['old']}, but that login is enabled or has privileges again"
    return [build_note(f"{found}. Disable it again, unless this is intended")]
