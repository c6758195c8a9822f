# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Look at who has a session at a key-value service."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import closing
from functools import partial

from ..addresses import AddressSet
from ..arguments import KVS
from ..client_config.service_route import DEFAULT_APPLICATION_NAME
from ..proofs import SESSIONS, stamp_now
from ..refusal import Refusal
from ..run.operation import Caller, Result, operation
from ..stores.clients.messages import TABLE_LOCK_ADVICE, build_session_advice, describe_lock_holders
from ..stores.clients.pgbouncer import read_pgbouncer_connections
from ..stores.clients.poolers import HostSocketSnapshot
from ..stores.clients.sessions import (
    NODES,
    StoreHosts,
    View,
    list_gaps,
    list_unconfirmed_gaps,
    listed,
    sessions_of,
    strangers,
    with_spare_lists,
)
from ..stores.opening import open_store
from ..stores.session_names import SessionUserAndApp, describe_sessions

UNSEEN_HOST = "unseen host"
"""What the refusal concerns if no session was seen, but not every place was checked."""

HOST_LOOKS = {"type": "list", "elements": "dict", "default": []}
KNOWN_CLIENTS = {"type": "list", "elements": "str", "default": []}
IGNORE_SESSIONS = {
    "type": "list",
    "elements": "dict",
    "default": [],
    "options": {"user": {"type": "str", "required": True}, "application": {"type": "str", "required": True}},
}

ARGUMENT_SPEC = {
    "kvs": KVS,
    "ignore_sessions": IGNORE_SESSIONS,
    "host_looks": HOST_LOOKS,
    "known_clients": KNOWN_CLIENTS,
    "wait": {"type": "float", "default": 0.0},
    "seen_before": {"type": "bool", "default": False},
    "service": {"type": "str"},
    "run_id": {"type": "str"},
    "epoch": {"type": "int"},
    "refuse": {"type": "bool", "default": False},
    "accept_unproven": {"type": "str"},
    "confirmed_hosts": {"type": "list", "elements": "str", "default": []},
    "view": {"type": "dict"},
    "in_the_way": {"type": "dict"},
}


@operation(ARGUMENT_SPEC)
def kvs_sessions_info(
    caller: Caller,
    *,
    kvs: Result,
    ignore_sessions: Sequence[SessionUserAndApp] = (),
    host_looks: Sequence[HostSocketSnapshot] = (),
    known_clients: Sequence[str] = (),
    wait: float = 0.0,
    seen_before: bool = False,
    service: str | None = None,
    run_id: str | None = None,
    epoch: int | None = None,
    refuse: bool = False,
    accept_unproven: str | None = None,
    confirmed_hosts: Sequence[str] = (),
    view: View | None = None,
    in_the_way: Result | None = None,
) -> Result:
    """Other clients' sessions, or the proof that there are none; see the module's RETURN.

    Raises Refusal kvs-session-open, kvs-lock-held or proof-missing where ``refuse`` asks for that.
    """
    planned, earlier = view or {}, in_the_way
    pooler = planned.get("pooler", {})
    deadline = time.monotonic() + wait
    known = AddressSet(known_clients)
    with closing(open_store(kvs)) as store:
        while True:
            taken = stamp_now()
            identity = store.identity()
            seen = sessions_of(store, ignore_sessions, StoreHosts(host_looks), pooler)
            read = partial(read_pgbouncer_connections, kvs, database=identity.get("database"))
            if pooler.get("consoles"):
                seen.update(listed([read(one) for one in pooler["consoles"]], seen))
            seen = with_spare_lists(seen, read)
            view, sessions, locks = seen["view"], strangers(seen["sessions"], known, seen["view"]), []
            if earlier is not None:
                sessions, locks = _still_there(earlier, seen)
            # A session from a host's look stays, however often the store is asked again.
            waiting = [session for session in sessions if "at" not in session]
            if not (waiting or locks) or len(waiting) < len(sessions) or time.monotonic() >= deadline:
                break
            time.sleep(0.1)
    unseen = list_unconfirmed_gaps(view, confirmed_hosts)
    if refuse:
        if locks:
            raise Refusal(
                "kvs-lock-held", f"The timestamp table is locked by {describe_lock_holders(locks)}.", TABLE_LOCK_ADVICE
            )
        names = planned.get("names") or [usual_session_names(kvs)]
        do = build_session_advice(sessions, names, ignore_sessions) if "server" in seen else None
        require_nobody(sessions, unseen if earlier is None else [], accept_unproven, do)
    complete = earlier is None and view["kind"] != NODES and not unseen
    stamps = [taken, *(look["taken"] for look in host_looks if look["host"] in view["hosts"])]
    taken, proof = min(stamps, key=lambda stamp: stamp["boot"]), None
    if complete and not sessions and run_id:
        proof = {
            "kind": SESSIONS,
            "service": service,
            "run_id": run_id,
            "epoch": epoch,
            "seen_before": seen_before,
            "kvs_identity": identity,
            "taken": taken,
        }
    return {
        "changed": False,
        "sessions": sessions,
        "complete": complete,
        "unseen": view["unseen"],
        "gaps": list_gaps({**view, "unasked": planned.get("unasked", [])}),
        "taken": taken if set(planned.get("hosts", ())) <= {look["host"] for look in host_looks} else None,
        "proof": proof,
        "identity": identity,
    }


def _still_there(earlier: dict, seen: dict) -> tuple[list, list]:
    """The sessions and the locks among ``earlier`` that have not gone."""
    now = [_which(one) for one in seen["sessions"]]
    held = seen.get("server", {}).get("locks", [])
    sessions = [one for one in earlier.get("sessions", []) if "at" in one or _which(one) in now]
    return sessions, [one for one in earlier.get("locks", []) if one in held]


def _which(session: dict) -> list:
    return [session.get(key) for key in ("user", "application", "address", "port", "since")]


def usual_session_names(kvs: Result) -> SessionUserAndApp:
    """The user and application name that the sessions of most services' nodes have."""
    return {"user": kvs["service_user"] or kvs["user"], "application": DEFAULT_APPLICATION_NAME}


def require_nobody(sessions: list, unseen: list, accept_unproven: str | None, do: str | None = None) -> None:
    """Raise Refusal if another client has a session, or if hosts are ``unseen`` and that was not accepted."""
    if sessions:
        found = f"Other clients still have sessions at the store: {describe_sessions(sessions)}."
        raise Refusal("kvs-session-open", found, do)
    if unseen and not accept_unproven:
        raise Refusal("proof-missing", " ".join(unseen), "Make those hosts reachable for Ansible again.", UNSEEN_HOST)
