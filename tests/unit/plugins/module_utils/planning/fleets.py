# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fleets as the plan sees them: a healthy one, of which each test spoils a part."""

from __future__ import annotations

import copy

from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.fleet import plan_fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import REASONS
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal

SERVERS = ["https://tl-1:8421", "https://tl-2:8421", "https://tl-3:8421"]
IDENTITY = {
    "type": "postgres",
    "system_identifier": "7",
    "timeline": 1,
    "database": "orders",
    "database_oid": 16384,
    "schema": "public",
    "table": "_timestamp",
    "position": 1000,
}


CLOCK = 1_790_000_000.0
"""When the nodes were looked at, by their own clocks; they have been running for a day."""


def look(number: int, mode: str = "leader", running: bool = True) -> dict:
    """What client_config_info says of node ``number``."""
    return {
        "config": {
            "mode": mode,
            "namespace": "orders",
            "version": "0.905.0",
            "former": True,
            "login": "orders",
            "quorum": 1,
            "timelock": {"servers": SERVERS} if mode == "timelock" else None,
            "shared": {
                "mode": "timelock" if mode == "timelock" else "leader",
                "namespace": "orders",
                "store": "relational",
                "kvs": {"hosts": ["db"], "database": "orders"},
                "leader_count": 0 if mode == "timelock" else 1,
            },
        },
        "digest": f"digest of {mode} {number}",
        "kvs": {"type": "postgres"},
        "problems": [],
        "planned": {"diff": "", "changed": True},
        "ports": [8080],
        "unit": "orders",
        "servers": SERVERS,
        "probe": {
            "hold": {"run_id": "earlier"} if mode == "held" else None,
            "hold_intact": mode == "held",
            "epoch": {"service": "orders", "epoch": 3, "run_id": "earlier"} if mode == "held" else None,
            "hold_undone": False,
            "seen_before": mode == "held",
            "stops_along": [],
            "manager_state": "active" if running else "inactive",
            "health": {"ok": running, "detail": "200" if running else "refused"},
            "process": {
                "running": running,
                "listening": [8080] if running else [],
                "listening_own": [8080] if running else [],
                "sockets": [{"local": f"10.0.0.{number}:5000", "remote": "10.0.9.9:5432"}] if running else [],
                "older_than_file": False,
                "started_at": CLOCK - 86400 if running else None,
            },
            "clock": CLOCK,
        },
    }


def node(number: int, service: str = "orders", **more) -> dict:
    """Node ``number`` of ``service``, as fleet_plan takes it."""
    return {
        "name": f"{service}-{number}",
        "service": service,
        "host": f"10.0.0.{number}",
        "port": "22",
        "config_path": f"/opt/{service}/install.yml",
        "runtime_path": "",
        "unit": service,
        "pid_file": "",
        "stop_command": "",
        "adopt_namespace": False,
        "accept_unproven": "",
        "accept_identity": "",
        "migration": "manual",
        "is_new": False,
        "variables": {"atlasdb_version": "0.905.0"},
        "look": look(number),
        **more,
    }


def of_modes(*modes: str, running: bool = True, config=(), probe=(), **more) -> list:
    """A node of orders in each mode, with ``config`` and ``probe`` besides in its look. A held one does not run."""
    made = []
    for number, mode in enumerate(modes, 1):
        one = look(number, mode, running and mode != "held")
        one["config"].update(copy.deepcopy(config))
        one["probe"].update(copy.deepcopy(probe))
        made.append(node(number, look=one, **more))
    return made


def three(mode: str = "leader", running: bool = True, **more) -> list:
    """Three such nodes that are alike."""
    return of_modes(mode, mode, mode, running=running, **more)


def nodes(*states: str) -> list:
    """Nodes of orders. Each state is a mode, and any of "down", "seen" (by a run), "sick" and "shop" (a namespace).

    "held" alone is held with its embedded file, and "held timelock" with one for TimeLock.
    """
    made = []
    for number, words in enumerate(map(str.split, states), 1):
        one = look(number, words[0], running=words[0] != "held" and "down" not in words)
        config, probe = one["config"], one["probe"]
        probe["start_command"] = "systemctl start orders"
        probe["seen_before"] |= "seen" in words
        probe["health"]["ok"] &= "sick" not in words
        if words[0] == "held":
            probe["hold"]["epoch"] = 3
        if "timelock" in words:
            config.update(look(number, "timelock")["config"], mode=words[0])
        if "shop" in words:
            config["namespace"] = config["shared"]["namespace"] = "shop"
        made.append(node(number, look=one))
    return made


def store(**more) -> dict:
    """A store that is active at 2,000,000 and shows a session of each of three nodes."""
    return {
        "state": "active",
        "bound": 2_000_000,
        "backup": None,
        "code": None,
        "reason": None,
        "empty_table": False,
        "corroboration": [],
        "identity": IDENTITY,
        "missing_rights": [],
        "filled": None,
        "record": None,
        "view": {"kind": "store", "addresses": [], "ports": [], "hosts": [], "unseen": []},
        "sessions": [
            {"user": "orders", "application": "PostgreSQL JDBC Driver", "address": f"10.0.0.{number}", "port": 5000}
            for number in (1, 2, 3)
        ],
        **more,
    }


def invalidated(**more) -> dict:
    """A store that is invalidated at 2,000,000."""
    return store(state="invalidated", bound=None, backup=2_000_000, **more)


def absent(**more) -> dict:
    """A store without a timestamp table."""
    return store(state="absent", bound=None, code="bound-absent", reason="There is no table.", **more)


def record(**more) -> dict:
    """The record of a run that did not finish, and whose process is gone."""
    return {
        "epoch": 3,
        "holder": {"run_id": "earlier", "user": "alice", "host": "ops-1", "since": "2026-01-01T00:00:00Z", "pid": 1},
        "unfinished": True,
        "namespace": "orders",
        "servers": SERVERS,
        "nodes": ["orders-1", "orders-2", "orders-3"],
        "identity": copy.deepcopy(IDENTITY),
        "sessions_seen": ["orders-1", "orders-2", "orders-3"],
        "numbers": {"bound": "2000000"},
        **more,
    }


def finished(**more) -> dict:
    """The record of a run that has finished."""
    return record(unfinished=False, holder=None, **more)


def settings(**more) -> dict:
    """The settings of plan_fleet for three nodes of orders."""
    return {
        "playing": ["orders-1", "orders-2", "orders-3"],
        "servers": SERVERS,
        "take_over": None,
        "holder_gone": lambda holder: True,
        "holder_lives": lambda holder: False,
        "is_task_file_absent": lambda path: False,
        "is_young": lambda holder: True,
        "refuse_suspended": lambda holder, found: None,
        "resolve": lambda host: {"orders.example.org": ["10.0.0.1"]}.get(host, [host]),
        "known_clients": [],
        "kept": None,
        "skip_refused": False,
        "direction": "migrate",
        "server_version": None,
        "repair": False,
        "highest_issued": None,
        **more,
    }


def telling(members: list, settings: dict) -> list:
    """``members`` with the reasons among ``settings``, which are their service's and no longer among those then."""
    reasons = {name: settings.pop(name) for name in (*REASONS, "confirmed_down") if name in settings}
    return [{**node, **reasons} for node in members]


TIMELOCK = {"refusals": [], "namespaces": []}
LISTED = {"refusals": [], "namespaces": ["orders"]}
NO_QUORUM = {"refusals": [Refusal("timelock-unreachable", "No quorum.")], "namespaces": []}
NO_STORE = {"refusal": Refusal("kvs-unreachable", "No answer.")}


def plan(members=None, found=None, timelock=None, **asked) -> dict:
    """The plan of a fleet, by default the healthy one. ``found`` is the store of orders, or the stores by service."""
    members = telling(members or three(), asked)
    stores = found if found and "orders" in found else {"orders": found or store()}
    return plan_fleet(members, stores, timelock or TIMELOCK, settings(**asked))


def orders(members=None, found=None, timelock=None, **asked) -> dict:
    """What that plan says of orders."""
    return plan(members, found, timelock, **asked)["services"]["orders"]


def status(members=None, found=None, timelock=None, **asked) -> dict:
    """What status.yml makes of that plan."""
    return fleet_status(plan(members, found, timelock, **asked))


def way_out(found, stores, timelock, **asked):
    """The plan of resume.yml or abort.yml, which read the services once to choose, and once more to plan."""
    read = plan_fleet(found, stores, timelock, settings(**asked, choices={}))["services"]
    choices = {name: one["choice"] for name, one in read.items()}
    return plan_fleet(found, stores, timelock, settings(**asked, choices=choices))


def codes(planned: dict) -> list[str]:
    """The codes of the refusals in the plan of a service or of a fleet."""
    return [refusal["code"] for refusal in planned["refusals"]]


def notes(planned: dict, kind: str) -> list[str]:
    """The notes of a service's plan that are of this ``kind``: "accepted", "unchecked" or "note"."""
    return [text for text, one in zip(planned["notes"], planned["note_kinds"], strict=True) if one["kind"] == kind]
