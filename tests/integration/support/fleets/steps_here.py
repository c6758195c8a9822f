# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A handover without Ansible: the coordinator's steps with their real modules, and nodes that obey their permits.

Store and TimeLock are PostgreSQL and the simulator, or are in memory, where a whole way takes milliseconds.
"""

from __future__ import annotations

import hashlib
import importlib
import time
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils import operations
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.epochs import OWN, STAGED, require_permit
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.action_plan import (
    MIGRATE,
    NEW_SERVER_LIST,
    RENAME,
    ROLL_BACK,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import coordinator
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.handover_step import handover_step
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard, stamp_now
from ansible_collections.atlasdb.timelock.plugins.module_utils.readings import NodeReading
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Call, Caller
from ansible_collections.atlasdb.timelock.plugins.module_utils.sources import EMBEDDED, format_timelock_source
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import store as cassandra
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.row import LIVE, decode, encode
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.opening import open_store
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock import cluster
from ansible_collections.atlasdb.timelock.plugins.module_utils.voters import LeaderBlock, Voter

from lab.timelock.cluster import Cluster
from support.databases.fake_cassandra import FakeCassandra
from support.databases.store_contract import V
from support.fleets.module_calls import call

NODES = ["n1", "n2"]
BLOCK, MARGIN = 1_000_000, 1000
WAYS = {
    "migrate": "lock prepare staged gone read fast_forward invalidate read_back restart_first report",
    "automated": "lock prepare read fast_forward let_migrate open_for_client migrated report",
    "reverse": "lock prepare quiet_stop reverse_restore reverse_raise reverse_start_first reverse_start_others"
    " reverse_open reverse_report",
    "rename": "lock prepare quiet_stop rename_read fast_forward rename_read_back restart_first report",
    "new_list": "lock prepare turn turn list_report",
    "rehearse": "lock prepare read as_before rehearsal_report",
}
KEPT_AS = {
    "lock": "lock", "quiet_stop": "quiet", "read": "read", "rename_read": "read", "fast_forward": "forwarded",
    "invalidate": "invalidated", "reverse_restore": "restored", "read_back": "read_back", "let_migrate": "read_back",
    "rename_read_back": "read_back", "reverse_raise": "read_back", "restart_first": "serving", "migrated": "serving",
    "reverse_start_first": "serving", "reverse_start_others": "serving", "put_back": "chosen",
}  # fmt: skip
"""The option by which later steps get what a step has seen."""


@dataclass
class Node:
    """A node as it outlasts a run. It serves unless it is held. ``source`` is the one that its own file names."""

    name: str
    source: str = EMBEDDED
    is_held: bool = False
    was_on_timelock: bool = False
    obeyed_epoch: int = 0

    def hash_file(self, source: str) -> str:
        return hashlib.sha256(f"{self.name} {source}".encode()).hexdigest()

    def read(self) -> NodeReading:
        held, voter = self.is_held, Voter(self.name, LeaderBlock(self.name, tuple(NODES), len(NODES)))
        return NodeReading(
            self.source, self.hash_file(self.source), voter.as_data(), obeyed_epoch=self.obeyed_epoch,
            has_marker=held, is_held=held, is_held_and_down=held, is_down=held, is_running=not held, serves=not held,
            was_running=True, was_on_timelock=self.was_on_timelock, taken=stamp_now(),
        )  # fmt: skip


class World:
    """A service's nodes, its store and its TimeLock."""

    kvs: dict
    timelock: dict
    session_wait = 0.0

    def __init__(self):
        self.nodes = {name: Node(name) for name in NODES}

    def do(self, module: str, **arguments) -> dict:
        return call(importlib.import_module(f"{operations.__name__}.{module}"), **arguments)

    def store(self) -> dict:
        return self.do("timestamp_info", kvs=self.kvs)

    def take_timestamp(self, namespace: str) -> int:
        return self.do("timelock_info", namespace=namespace, fresh_timestamp=True, **self.timelock)["fresh_timestamp"]

    def take_block(self) -> None:
        raise NotImplementedError

    def connect(self) -> None:
        """A client that nobody has named opens a session."""
        raise NotImplementedError


class Real(World):
    def __init__(self, database, timelock: Cluster):
        super().__init__()
        self.kvs, self.timelock, self._database = database.kvs, {"servers": timelock.urls}, database
        # A session that was closed is listed for a moment longer.
        self.session_wait = 60.0

    def take_block(self) -> None:
        self._database.run(f"UPDATE _timestamp SET last_allocated = last_allocated + {BLOCK}")

    def connect(self) -> None:
        self._database.session()
        self.session_wait = 0.0


class InMemory(World):
    """``counters`` has each namespace's last timestamp. The store lists its ``sessions``, as PostgreSQL does."""

    def __init__(self, monkeypatch):
        super().__init__()
        self.rows, self.counters, self.sessions = FakeCassandra(V), Counter(), []
        self.kvs, self.timelock = {**self.rows.kvs, "hosts": ["memory"]}, {"servers": ["http://memory:1"]}
        monkeypatch.setattr(cassandra, "CassandraConnection", lambda _kvs: self.rows)
        monkeypatch.setattr(cluster, "TimeLock", lambda urls, **_options: _TimeLock(self.counters, urls))
        monkeypatch.setattr(cassandra.CassandraStore, "sessions", lambda _store: self.sessions)
        monkeypatch.setattr(cassandra.CassandraStore, "session_view", lambda _store: {"complete": True})

    def take_block(self) -> None:
        self.rows.cells[LIVE] = encode(decode(self.rows.cells[LIVE]) + BLOCK)

    def connect(self) -> None:
        self.sessions.append({"user": "stranger", "application": "", "address": "192.0.2.9", "port": 40000})

    def punch(self, timestamp: int) -> None:
        self.rows.punches.insert(0, (int(time.time() * 1000), timestamp))


class _TimeLock:
    quorum, requests = 1, 1

    def __init__(self, counters: Counter, urls: list):
        self._counters, self.urls, self.leader = counters, urls, urls[0]

    def nodes(self) -> list:
        return [{"url": self.leader, "code": None, "is_leader": True, "clock_ahead": None, "uuid": "1"}]

    def namespaces(self) -> list:
        return list(self._counters)

    def ping(self, _namespace: str) -> dict:
        return {"leader": self.leader, "answers": [{"url": self.leader, "leader": self.leader}]}

    def fresh_timestamp(self, namespace: str) -> int:
        self._counters[namespace] += 1
        return self._counters[namespace]

    def fast_forward(self, namespace: str, timestamp: int) -> None:
        self._counters[namespace] = max(self._counters[namespace], timestamp)


@pytest.fixture
def world(request, monkeypatch, tmp_path):
    """In memory, unless the test's parameter says "real"."""
    no_waiting = SimpleNamespace(time=time.time, monotonic=time.monotonic, sleep=lambda _seconds: None)
    monkeypatch.setattr(coordinator, "time", no_waiting)
    if getattr(request, "param", None) != "real":
        yield InMemory(monkeypatch)
        return
    with Cluster(tmp_path / "timelock", nodes=1) as timelock:
        yield Real(request.getfixturevalue("database"), timelock)


class Run(Caller):
    """One run that takes the service the ``way``. A test changes ``known``, ``plan`` and the nodes' ``readings``.

    ``results`` replaces, by task, the result of the last node that has had that task.
    ``asked`` has the modules of the last step with their arguments. ``after`` is called with each module that has run.
    """

    def __init__(self, world: World, way: str, namespace: str = "orders"):
        super().__init__()
        self.world, self.steps, self.given, self.results, self.asked = world, WAYS[way].split(), {}, {}, []
        self.after: Callable[[str], object] = lambda _module: None
        self.nodes_work = True
        self.readings = {name: node.read() for name, node in world.nodes.items()}
        self._way, self._turn = way, 0
        self._done: dict[str, dict] = {
            task: {} for task in ("staged", "stopped", "tried", "configured", "started", "put_back")
        }
        store, new = world.store(), "renamed" if way == "rename" else namespace
        direction = {"reverse": ROLL_BACK, "rename": RENAME, "new_list": NEW_SERVER_LIST}.get(way, MIGRATE)
        self.plan = {
            **{key: store[key] for key in ("bound", "backup", "identity", "corroboration", "record")},
            "todo": direction, "store": store["state"], "namespace": new, "nodes": NODES, "nodes_to_stop": NODES,
            "turns": [NODES[:1], NODES[1:]] if way == "new_list" else [],
            "rehearsal": "whole" if way == "rehearse" else None, "sessions_seen": NODES,
        }  # fmt: skip
        self.known = {
            "service": "orders", "nodes": NODES, "run_id": f"to-{way}", "epoch": 0,
            "direction": direction, "playbook": f"{way}.yml", "timelock": world.timelock, "kvs": world.kvs,
            "namespace": new, "left_namespace": namespace, "max_proof_age": 3000.0, "margin": str(MARGIN),
            "view": {"kind": "store"}, "ignore_sessions": [], "other_clients": [], "down_since": time.time(),
            "all_are_down": True, "all_were_seen": True, "may_miss_clients": False, "quiet_wait": 0.0,
            "window_limit": 0, "first_nodes": NODES if way == "reverse" else NODES[:1],
        }  # fmt: skip

    @property
    def guard(self) -> Guard:
        return Guard(self.known["run_id"], self.known["epoch"])

    def until(self, step: str | None = None) -> Run:
        """Take the steps before ``step``, which must succeed."""
        while self.steps and self.steps[0] != step:
            result = self.take(self.steps.pop(0))
            assert not result.get("failed"), result
        return self

    def take(self, step: str, **more) -> dict:
        if self._done["staged"] and step != "staged" and self._way != "new_list":
            self._stop(self.plan["nodes_to_stop"])
        if self.nodes_work:
            self._let_first_node_work(step)
        known = {**self.known, "plan": self.plan, "session_wait": self.world.session_wait}
        self.asked = []
        options = {"step": step, "known": known, "turn": self._turn, **self._of_nodes(), **self.given, **more}
        readings = {name: reading._asdict() for name, reading in self.readings.items()}
        result = handover_step(options, self, {"readings": readings})
        assert "exception" not in result, result["exception"]
        self.given.update({KEPT_AS[step]: result} if step in KEPT_AS else {})
        if not result.get("failed"):
            self._follow(step, result)
        return result

    def perform(self, call: Call) -> dict:
        module, arguments = call.module, call.arguments
        self.asked.append((module, arguments))
        at_once = {"moved_seconds": 0.0, "quiet_seconds": 0.0} if module == "timelock_info" else {}
        result = self.world.do(module, **{**arguments, **at_once})
        self.after(module)
        return result

    def _let_first_node_work(self, step: str) -> None:
        if step == "migrated":
            with closing(open_store(self.world.kvs)) as store:
                assert not store.read().guarded, "A client refuses a closed store."
                store.invalidate(store.read().bound, self.guard)
        if step in ("restart_first", "migrated"):
            self.world.take_timestamp(self.known["namespace"])
        if step == "reverse_start_first":
            self.world.take_block()

    def _follow(self, step: str, result: dict) -> None:
        """Do on the nodes what the role does after a ``step`` that has succeeded."""
        target = EMBEDDED if self._way == "reverse" else format_timelock_source(self.known["namespace"])
        if step == "lock":
            self.known["epoch"] = result["epoch"]
        elif step == "prepare":
            after = (
                {"mode": EMBEDDED} if target == EMBEDDED else {"mode": "timelock", "namespace": self.known["namespace"]}
            )
            for name in (name for name, part in result["parts"].items() if part["stages"]):
                self._answer("staged", name, sha256=self.world.nodes[name].hash_file(target), after=after)
        elif step == "turn":
            self._stop(result["nodes"])
            self._turn += 1
        for name in result.get("nodes", ()) if result.get("permits") else ():
            node, permit = self.world.nodes[name], result["permits"].get(name, {"files": {}})
            if step in ("as_before", "let_back"):
                if node.is_held:
                    require_permit(permit, self.guard, node.hash_file(node.source), OWN)
                self._answer("put_back", name)
            else:
                require_permit(permit, self.guard, node.hash_file(target), STAGED)
                node.source, node.was_on_timelock = target, True
                self._answer(
                    *(("configured", name, "configured") if step == "quiet_stop" else ("started", name, "serving"))
                )
            node.is_held = step == "quiet_stop"

    def _stop(self, names: list) -> None:
        """Hold and stop each node once: its proofs keep the time at which they were taken."""
        for name in names:
            if name not in self._done["stopped"]:
                self.world.nodes[name].is_held = True
                self._answer("stopped", name, "hold", "process")
                if self._way == "rehearse":
                    self._answer("tried", name)

    def _answer(self, task: str, name: str, *kinds: str, **more) -> None:
        self.world.nodes[name].obeyed_epoch = self.guard.epoch
        proof = {**vars(self.guard), "node": name, "seen_before": True, "taken": stamp_now()}
        self._done[task][name] = {"seconds": 1, "proofs": [{**proof, "kind": kind} for kind in kinds], **more}

    def _of_nodes(self) -> dict:
        found = {}
        for task, done in {**self._done, "sights": {name: {"serves": True} for name in NODES}}.items():
            assert done or task not in self.results, f"No node has had the task {task}."
            replaced = {max(done): self.results[task]} if task in self.results else {}
            found[task] = [{**done, **replaced}.get(name, {"skipped": True}) for name in NODES] if done else []
        return found


def begun(world: World, way: str, step: str) -> Run:
    """A run that has come to ``step``, of a service that was migrated before if the ``way`` needs that."""
    if way in ("reverse", "rename", "new_list"):
        Run(world, "migrate").until()
    return Run(world, way).until(step)


def after_a_rollback(world: World, way: str, step: str | None) -> Run:
    """A run that has come to ``step``, on a store that a rollback has left closed."""
    begun(world, "reverse", "lock").until()
    return Run(world, way).until(step)
