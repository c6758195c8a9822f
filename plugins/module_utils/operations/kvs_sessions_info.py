# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Look at who has a session at a key-value service."""

from __future__ import annotations

import time
from contextlib import closing
from functools import partial

from ..addresses import AddressSet
from ..arguments import KVS
from ..client_config.service_route import DRIVERS_NAME
from ..proofs import SERVICE_KIND, stamp_now
from ..refusal import Refusal
from ..stores.clients.messages import AWAIT_THE_LOCK, advice, holders
from ..stores.clients.pgbouncer import read_console
from ..stores.clients.sessions import NODES, listed, sessions_of, strangers, with_spare_lists
from ..stores.opening import open_store
from ..stores.session_names import words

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
    "view": {"type": "dict"},
    "in_the_way": {"type": "dict"},
}


def kvs_sessions_info(params: dict, check_mode: bool) -> dict:
    """Other clients' sessions, or the proof that there are none; see the module's RETURN.

    Raises Refusal kvs-session-open, kvs-lock-held or proof-missing where ``refuse`` asks for that.
    """
    pooler, earlier = (params["view"] or {}).get("pooler", {}), params["in_the_way"]
    deadline = time.monotonic() + params["wait"]
    known = AddressSet(params["known_clients"])
    with closing(open_store(params["kvs"])) as store:
        while True:
            taken = stamp_now()
            identity = store.identity()
            seen = sessions_of(store, params["ignore_sessions"], params["host_looks"], pooler)
            read = partial(read_console, params["kvs"], database=identity.get("database"))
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
    if params["refuse"]:
        if locks:
            raise Refusal("kvs-lock-held", f"The timestamp table is locked by {holders(locks)}.", AWAIT_THE_LOCK)
        do = advice(sessions, _names(params), params["ignore_sessions"]) if "server" in seen else None
        require_nobody(sessions, view["unseen"] if earlier is None else [], params["accept_unproven"], do)
    complete = earlier is None and view["kind"] != NODES and not view["unseen"]
    stamps = [taken, *(look["taken"] for look in params["host_looks"] if look["host"] in view["hosts"])]
    proof = None
    if complete and not sessions and params["run_id"]:
        proof = {
            "kind": SERVICE_KIND,
            "service": params["service"],
            "run_id": params["run_id"],
            "epoch": params["epoch"],
            "seen_before": params["seen_before"],
            "kvs_identity": identity,
            "taken": min(stamps, key=lambda stamp: stamp["boot"]),
        }
    return {
        "changed": False,
        "sessions": sessions,
        "complete": complete,
        "unseen": view["unseen"],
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


def _names(params: dict) -> list:
    """The names of the nodes' own sessions: by the plan, or else as most services have them."""
    usual = {"user": params["kvs"]["service_user"] or params["kvs"]["user"], "application": DRIVERS_NAME}
    return (params["view"] or {}).get("names") or [usual]


def require_nobody(sessions: list, unseen: list, accept_unproven: str | None, do: str | None = None) -> None:
    """Raise Refusal if another client has a session, or if hosts are ``unseen`` and that was not accepted."""
    if sessions:
        found = f"The store still has sessions of others: {words(sessions)}."
        raise Refusal("kvs-session-open", found, do)
    if unseen and not accept_unproven:
        raise Refusal("proof-missing", " ".join(unseen))
