# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the gate permits and refuses, for a service of three nodes whose store has the bound 5,000,000."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.bound import ACTIVE, INVALIDATED
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate import bound_rules
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.changes import Start, decide_write
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.live_bound import require_reactivation
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.locking import begin
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.proof_rules import Proofs
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.recording import require_transition
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.second_service import (
    may_nodes_serve,
    require_no_hidden_service,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate.starts import find_outside_election
from ansible_collections.atlasdb.timelock.plugins.module_utils.proofs import Guard
from ansible_collections.atlasdb.timelock.plugins.module_utils.readings import (
    SESSIONS_NOT_READ,
    BoundReading,
    NodeReading,
    Observations,
    SessionsReading,
    StoreReading,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.sources import EMBEDDED, HELD, UNKNOWN, Sources, as_entry
from ansible_collections.atlasdb.timelock.plugins.module_utils.voters import LeaderBlock, Voter

NODES, BOUND, RUN = ("n1", "n2", "n3"), 5_000_000, Guard("one", 3)
OLD, NEW = "timelock:old", "timelock:new"
NOW = {"wall": 100.0, "boot": 100.0, "boot_id": "first"}
EARLIER = {**NOW, "wall": 99.0, "boot": 99.0}
LONG_AGO = {**NOW, "wall": -201.0, "boot": -201.0}
MOVED, SECOND = BOUND + 1_000_000, "second-timestamp-service"
NOBODY, SOMEBODY = SessionsReading("", NOW, ()), SessionsReading("one from 192.0.2.9", NOW, ())
IN_PART = NOBODY._replace(gaps=["One host was not checked."])
KVS = {
    "type": "postgres", "system_identifier": "1", "timeline": 1, "database": "orders", "database_oid": 2,
    "schema": "public", "table": "_timestamp",
}  # fmt: skip
FAILED_OVER = {**KVS, "timeline": 2}
MIGRATING = {"unfinished": True, "direction": "migrate", "namespace": "new", "nodes": NODES}
ROLLING_BACK = {**MIGRATING, "direction": "reverse", "namespace": "old"}


def each(source, **others):
    return {**dict.fromkeys(NODES, source), **others}


def entry(nodes, used=(EMBEDDED,), permitted=(), **more):
    return as_entry(Sources(nodes, list(used), dict(permitted), **more), RUN.epoch, 1)


def store(state, sides, number=BOUND, is_closed=False, witnesses=(), identity=KVS, **record):
    return StoreReading(state, number, is_closed, None, witnesses, identity, {"epoch": 3, "sides": sides, **record})


def read(own=EMBEDDED, staged=NEW, quorum=2, **others):
    """The readings of the nodes. ``others`` has further fields, by node."""
    voters = {name: Voter(name, LeaderBlock(name, NODES if quorum > 1 else (name,), quorum)) for name in NODES}
    node = NodeReading(own, "own", staged_source=staged, staged_sha256="staged", taken=NOW)
    return {name: node._replace(voter=voters[name].as_data(), **others.get(name, {})) for name in NODES}


def proof(kind, node=None, **more):
    of_run = {"run_id": "one", "epoch": 3, "taken": NOW, "kvs_identity": KVS}
    return {"kind": kind, "node": node, "seen_before": True, **of_run, **more}


def stops(names=NODES, **more):
    return [*(proof(kind, name, **more) for name in names for kind in ("hold", "process")), proof("sessions")]


def fresh(namespace, number, **more):
    return proof("timelock", namespace=namespace, fresh_timestamp=number, **more)


def write(reading, start=None, changes=(), nodes=None, **seen):
    seen = {"bounds": [BoundReading(reading.number, NOW)], **seen}
    observations = Observations(nodes or read(), max_proof_age=300.0, **seen)
    return decide_write(reading, observations, dict(changes), start, RUN, NOW)


def refusal_of(call, *arguments, **options):
    """The code of the refusal; None if the gate accepts."""
    try:
        call(*arguments, **options)
    except Refusal as refusal:
        return refusal.code
    return None


# The record of the nodes


def test_a_node_is_on_record_with_its_source_when_it_gets_a_permit_for_the_file_of_that_source():
    grant = write(store(INVALIDATED, entry(each(HELD), [NEW])), Start(NEW, ["n1"]))
    assert grant.permits == {"n1": {"run_id": "one", "epoch": 3, "files": {"staged": "staged"}}}
    assert grant.changes["sides"]["nodes"] == each(HELD, n1=NEW)


def test_a_node_without_a_file_for_the_source_gets_no_permit():
    assert write(store(INVALIDATED, entry(each(HELD), [NEW])), Start(NEW, NODES), nodes=read(staged=OLD)).permits == {}


@pytest.mark.parametrize(
    ("proofs", "waiver", "permitted", "source"),
    [
        (stops(), None, {}, HELD),
        (stops(seen_before=False), "It is down.", {}, HELD),
        (stops(seen_before=False), None, {}, EMBEDDED),
        (stops(epoch=2), None, {}, EMBEDDED),
        ([proof("process", "n1")], None, {}, EMBEDDED),
        ([proof("hold", "n1")], None, {}, EMBEDDED),
        (stops(), None, {"n1": EMBEDDED}, EMBEDDED),
    ],
)
def test_a_node_is_held_on_record_only_by_this_runs_proofs_and_without_a_permit(proofs, waiver, permitted, source):
    grant = write(store(ACTIVE, entry(each(EMBEDDED), permitted=permitted)), proofs=proofs, accept_unproven=waiver)
    assert grant.changes["sides"]["nodes"]["n1"] == source


@pytest.mark.parametrize(("confirmed", "source"), [(["n1"], HELD), (["n2"], EMBEDDED)])
def test_a_stop_that_no_probe_bears_out_makes_a_node_held_if_the_operator_has_confirmed_that_node(confirmed, source):
    grant = write(store(ACTIVE, entry(each(EMBEDDED), confirmed_down=confirmed)), proofs=stops(seen_before=False))
    assert grant.changes["sides"]["nodes"]["n1"] == source


@pytest.mark.parametrize(
    ("confirmed", "epoch", "code"), [(NODES, 3, None), (NODES[:2], 3, "proof-missing"), (NODES, 2, "proof-missing")]
)
def test_a_store_is_invalidated_on_a_confirmation_only_if_it_was_given_to_this_run(confirmed, epoch, code):
    sides = {**entry(each(EMBEDDED), confirmed_down=confirmed), "epoch": epoch}
    proofs = given(fresh("new", BOUND + 1))._replace(offline=stops(seen_before=False))
    assert refusal_of(bound_rules.require_handover_of_bound, store(ACTIVE, sides), proofs) == code


@pytest.mark.parametrize(
    ("what", "source"), [("was_told", UNKNOWN), ("is_in_doubt", UNKNOWN), ("has_failed_stop", EMBEDDED)]
)
def test_a_node_that_the_run_has_lost_sight_of_is_held_no_more(what, source):
    grant = write(store(ACTIVE, entry(each(HELD))), nodes=read(n1={what: True}), proofs=stops())
    assert grant.changes["sides"]["nodes"] == each(HELD, n1=source)


PERMITTED = entry(each(HELD, n1=NEW), permitted={"n1": NEW})


@pytest.mark.parametrize(
    ("after", "code"),
    [
        (PERMITTED, None),
        (entry(each(NEW), permitted=each(NEW)), None),
        (entry(each(HELD, n1=UNKNOWN), permitted={"n1": NEW}), None),
        ({**entry(each(HELD)), "epoch": 4}, None),
        ({**PERMITTED, "nodes": {"n1": NEW, "n2": HELD}, "confirmed_down": ["n3"]}, None),
        ({**PERMITTED, "nodes": {"n1": NEW, "n2": HELD}}, "inventory-changed"),
        (entry(each(HELD, n1=NEW)), "proof-missing"),
        (entry(each(HELD), permitted={"n1": NEW}), "proof-missing"),
        (entry(each(HELD, n1=NEW), permitted={"n1": NEW, "n2": NEW}), "proof-missing"),
        (entry(each(HELD, n1=NEW, n2=OLD), permitted={"n1": NEW, "n2": OLD}), "config-mixed-active"),
    ],
)
def test_no_write_drops_a_node_or_a_permit_or_permits_a_second_source(after, code):
    assert refusal_of(require_transition, PERMITTED, after) == code


# Starts


@pytest.mark.parametrize(
    ("reading", "source", "code"),
    [
        (store(ACTIVE, entry(each(HELD, n3=EMBEDDED), bound=BOUND)), EMBEDDED, None),
        (store(ACTIVE, entry(each(HELD, n3=NEW), bound=BOUND)), EMBEDDED, "config-mixed-active"),
        (store(ACTIVE, entry(each(HELD), [EMBEDDED, NEW], bound=BOUND)), EMBEDDED, "reverse-not-migrated"),
        (store(ACTIVE, entry(each(HELD), bound=BOUND + 1)), EMBEDDED, "bound-contradicted"),
        (store(ACTIVE, entry(each(HELD), bound=BOUND), witnesses=[BOUND + 1]), EMBEDDED, "bound-contradicted"),
        (store(ACTIVE, entry(each(HELD), bound=BOUND), numbers={"fresh": BOUND + 1}), EMBEDDED, "bound-contradicted"),
        (store(INVALIDATED, entry(each(HELD))), EMBEDDED, "bound-moved"),
        (store(INVALIDATED, entry(each(HELD, n3=NEW), [NEW])), NEW, None),
        (store(INVALIDATED, entry(each(HELD, n3=OLD), [NEW])), NEW, "config-mixed-active"),
        (store(INVALIDATED, entry(each(HELD, n3=UNKNOWN), [NEW])), NEW, "config-mixed-active"),
        (store(INVALIDATED, entry(each(HELD, gone=EMBEDDED), [NEW])), NEW, "config-mixed-active"),
        (store(INVALIDATED, entry(each(HELD, gone=EMBEDDED), [NEW], retired=["gone"])), NEW, None),
        (store(INVALIDATED, entry(each(HELD))), NEW, "proof-missing"),
        (store(INVALIDATED, entry(each(HELD), [OLD, NEW])), NEW, "proof-missing"),
        (store(INVALIDATED, entry({}, [NEW]))._replace(fault=Refusal("bound-ambiguous", "")), NEW, "bound-ambiguous"),
    ],
)
def test_a_node_starts_only_on_the_source_that_is_above_all_and_that_all_nodes_have(reading, source, code):
    assert refusal_of(write, reading, Start(source, ["n1"])) == code


SWITCH = {"proofs": stops(), "timelock_proof": fresh("new", BOUND + 1), "sessions": NOBODY}


@pytest.mark.parametrize("state", [ACTIVE, INVALIDATED])
@pytest.mark.parametrize(
    ("other", "code"),
    [
        ({}, None),
        ({"proofs": stops(NODES[:2])}, "config-mixed-active"),
        ({"proofs": stops()[:-1]}, "proof-missing"),
        ({"sessions": SESSIONS_NOT_READ}, "proof-missing"),
        ({"sessions": NOBODY._replace(taken=EARLIER)}, "proof-missing"),
        ({"bounds": [BoundReading(BOUND - 1_000_000, NOW)]}, "proof-missing"),
        ({"proofs": [*stops()[:-1], proof("sessions", taken=EARLIER)]}, "proof-missing"),
        ({"proofs": [*stops()[:-1], proof("kvs_sockets", "n1")]}, "proof-missing"),
        ({"sessions": SOMEBODY}, "kvs-session-open"),
        ({"timelock_proof": None}, "proof-missing"),
        ({"timelock_proof": fresh("new", BOUND)}, "timelock-behind"),
        ({"timelock_proof": fresh("old", BOUND + 1)}, "proof-missing"),
        ({"timelock_proof": fresh("new", BOUND + 1, epoch=2)}, "proof-missing"),
    ],
)
def test_a_service_moves_to_timelock_only_if_nobody_uses_the_store_and_timelock_is_above_it(state, other, code):
    reading = store(state, entry(each(EMBEDDED), bound=BOUND))
    assert refusal_of(write, reading, Start(NEW, ["n1"], may_change=True), **{**SWITCH, **other}) == code


@pytest.mark.parametrize("state", [ACTIVE, INVALIDATED])
def test_no_service_moves_to_timelock_from_a_store_with_a_fault_whatever_is_proved(state):
    reading = store(state, entry(each(EMBEDDED), bound=BOUND))._replace(fault=Refusal("bound-ambiguous", ""))
    assert refusal_of(write, reading, Start(NEW, ["n1"], may_change=True), **SWITCH) == "bound-ambiguous"


@pytest.mark.parametrize(
    ("last", "code"),
    [
        ([fresh("old", BOUND + 8, was_idle=True)], None),
        ([fresh("old", BOUND + 9, was_idle=True)], "timelock-behind"),
        ([fresh("old", BOUND + 8, was_idle=True, taken=EARLIER)], "proof-missing"),
        ([fresh("old", BOUND + 8)], "proof-missing"),
        ([], "proof-missing"),
    ],
)
def test_a_new_namespace_must_be_above_the_last_timestamp_of_the_idle_old_one(last, code):
    seen = {"proofs": [*stops(), *last], "timelock_proof": fresh("new", BOUND + 9), "sessions": NOBODY}
    assert refusal_of(write, store(INVALIDATED, entry(each(OLD), [OLD])), Start(NEW, NODES, True), **seen) == code


@pytest.mark.parametrize(("state", "code"), [(ACTIVE, "config-mixed-active"), (INVALIDATED, None)])
def test_a_stop_that_no_probe_bears_out_counts_only_where_the_store_refuses_the_node(state, code):
    seen = {**SWITCH, "proofs": stops(seen_before=False)}
    assert refusal_of(write, store(state, entry(each(EMBEDDED), bound=BOUND)), Start(NEW, NODES, True), **seen) == code


def test_no_node_starts_on_a_namespace_that_is_seen_to_have_lost_its_counter():
    reading = store(INVALIDATED, entry(each(NEW), [NEW]))
    assert refusal_of(write, reading, Start(NEW, NODES), timelock_proof=fresh("new", BOUND + 1)) is None
    assert refusal_of(write, reading, Start(NEW, NODES), timelock_proof=fresh("new", 7)) == "timelock-behind"


@pytest.mark.parametrize(("stopped", "code"), [(NODES, None), (NODES[:2], "config-mixed-active")])
def test_a_rollback_gives_out_embedded_files_only_when_no_node_is_left_on_timelock(stopped, code):
    reading, start = store(INVALIDATED, entry(each(OLD), [OLD])), Start(EMBEDDED, NODES, True)
    assert refusal_of(write, reading, start, nodes=read(OLD, EMBEDDED), proofs=stops(stopped)) == code


def test_no_node_is_restored_once_one_was_permitted_to_migrate_the_store_itself():
    switched = write(store(ACTIVE, entry(each(EMBEDDED), bound=BOUND)), Start(NEW, ["n1"], True), **SWITCH)
    reading = store(ACTIVE, switched.changes["sides"])
    assert refusal_of(write, reading, Start(EMBEDDED, ["n2"], True), **SWITCH) == "reverse-not-migrated"


def test_no_node_is_restored_beside_one_whose_permit_a_failover_has_lost():
    reading, nodes = store(ACTIVE, entry(each(HELD), bound=BOUND)), read(n1={"was_told": True})
    assert refusal_of(write, reading, Start(EMBEDDED, ["n2"]), nodes=nodes, proofs=stops()) == "config-mixed-active"


@pytest.mark.parametrize(
    ("quorum", "running", "permitted"), [(2, {}, {*NODES}), (1, {}, {"n1"}), (1, {"n3": EMBEDDED}, {"n3"})]
)
def test_embedded_nodes_get_permits_only_for_one_election(quorum, running, permitted):
    reading = store(ACTIVE, entry(each(HELD, **running), bound=BOUND))
    grant = write(reading, Start(EMBEDDED, NODES), nodes=read(quorum=quorum))
    assert (set(grant.permits), set(grant.left_out)) == (permitted, {*NODES} - permitted)


FOREIGN = store(ACTIVE, entry(each(HELD), bound=BOUND, own_bound=BOUND), MOVED, witnesses=[7], service="orders")
IN_DOUBT = store(ACTIVE, entry(each(HELD), bound=BOUND, own_bound=MOVED), MOVED, witnesses=[BOUND + 1])
SERVING = store(ACTIVE, entry(each(EMBEDDED), bound=BOUND, own_bound=BOUND), MOVED, witnesses=[BOUND + 1])
CLIENT = f"orders-client-{MOVED}"


@pytest.mark.parametrize(
    ("reading", "seen", "code"),
    [
        (FOREIGN, {"sessions": NOBODY}, None),
        (FOREIGN, {"sessions": SOMEBODY}, SECOND),
        (FOREIGN, {}, "proof-missing"),
        (FOREIGN, {"sessions": NOBODY._replace(taken=EARLIER)}, "proof-missing"),
        (FOREIGN, {"sessions": NOBODY, "bounds": [BoundReading(BOUND, EARLIER)]}, "proof-missing"),
        (
            FOREIGN,
            {"sessions": NOBODY._replace(taken=LONG_AGO), "bounds": [BoundReading(MOVED, LONG_AGO)]},
            "proof-missing",
        ),
        (FOREIGN, {"sessions": IN_PART}, SECOND),
        (FOREIGN._replace(is_fenced=True), {"sessions": NOBODY}, SECOND),
        (FOREIGN._replace(record={**FOREIGN.record, "sessions_seen": []}), {"sessions": NOBODY}, SECOND),
        (FOREIGN, {"sessions": IN_PART, "accept_unproven": "We have no cassandra_nodes."}, SECOND),
        (FOREIGN, {"sessions": IN_PART, "confirmed_client": CLIENT}, None),
        (FOREIGN, {"sessions": IN_PART, "confirmed_client": f"orders-client-{BOUND}"}, SECOND),
        (FOREIGN, {"confirmed_client": CLIENT}, "proof-missing"),
        (FOREIGN, {"sessions": SOMEBODY, "confirmed_client": CLIENT}, SECOND),
        (FOREIGN._replace(number=BOUND + 1), {}, None),
        (IN_DOUBT, {"sessions": IN_PART}, None),
        (IN_DOUBT, {"sessions": SOMEBODY}, SECOND),
        (IN_DOUBT, {}, "proof-missing"),
        (IN_DOUBT._replace(witnesses=[BOUND]), {"sessions": SOMEBODY}, None),
        (IN_DOUBT._replace(witnesses=[]), {"sessions": SOMEBODY}, SECOND),
        (SERVING, {"nodes": read(n1={"serves": True})}, None),
        (SERVING, {"nodes": read(n1={"serves": True, "taken": LONG_AGO})}, "proof-missing"),
        (SERVING, {"sessions": IN_PART, "proofs": stops()}, None),
        (SERVING, {"sessions": IN_PART, "proofs": stops(), "bounds": [BoundReading(BOUND, NOW)]}, SECOND),
    ],
)
def test_no_node_starts_beside_a_stranger_that_has_taken_a_block_and_may_be_there(reading, seen, code):
    assert refusal_of(write, reading, Start(EMBEDDED, NODES), **seen) == code


@pytest.mark.parametrize("sessions", [NOBODY, SESSIONS_NOT_READ, SOMEBODY, IN_PART, NOBODY._replace(taken=EARLIER)])
def test_a_service_leaves_a_foreign_block_behind_only_once_nobody_is_seen_to_have_it(sessions):
    sides = write(FOREIGN, changes={"numbers": {"bound": MOVED}}, sessions=sessions).changes["sides"]
    assert sides["bound"] == str(MOVED if sessions is NOBODY else BOUND)
    code = refusal_of(
        bound_rules.require_handover_of_bound, store(ACTIVE, sides, MOVED), given(fresh("new", MOVED + 1))
    )
    assert code == (None if sessions is NOBODY else SECOND)
    of_own_task = Proofs((), [], None, "All nodes are down.", 300.0, NOW)
    assert refusal_of(bound_rules.require_handover_of_bound, store(ACTIVE, sides, MOVED), of_own_task) == code


def only_sockets(names=NODES):
    return [*stops(names)[:-1], *(proof("kvs_sockets", name) for name in names)]


@pytest.mark.parametrize(("state", "code"), [(ACTIVE, "proof-missing"), (INVALIDATED, None)])
def test_the_nodes_own_sockets_let_a_node_start_on_timelock_only_after_the_invalidation(state, code):
    reading = store(state, entry(each(EMBEDDED), bound=BOUND))
    seen = {**SWITCH, "proofs": only_sockets(), "sessions": IN_PART}
    assert refusal_of(write, reading, Start(NEW, ["n1"], may_change=True), **seen) == code


@pytest.mark.parametrize(
    ("is_fenced", "reason", "code"), [(False, None, "proof-missing"), (True, None, None), (False, "looked", None)]
)
def test_the_nodes_own_sockets_allow_an_invalidation_only_behind_a_fence_or_with_a_reason(is_fenced, reason, code):
    reading = store(ACTIVE, entry(each(HELD)))._replace(is_fenced=is_fenced)
    proofs = given(fresh("new", BOUND + 1), NODES)._replace(offline=only_sockets(), accept_unproven=reason)
    assert refusal_of(bound_rules.require_handover_of_bound, reading, proofs) == code


@pytest.mark.parametrize(("names", "code"), [(NODES, None), (NODES[:2], None), (NODES[:1], "proof-missing")])
def test_the_sockets_of_some_nodes_prove_nothing_if_the_others_could_elect_a_leader(names, code):
    sources = Sources(dict.fromkeys(names, HELD), [EMBEDDED], {}, voters={name: read()[name].voter for name in names})
    proofs = given(None, names)._replace(offline=only_sockets(names))
    assert refusal_of(require_no_hidden_service, sources, store(ACTIVE, entry(each(HELD))), proofs) == code


@pytest.mark.parametrize(
    ("third", "confirmed", "left_out"),
    [({}, (), ["n1"]), ({"is_held": True}, (), []), ({}, ("n2",), [])],
    ids=["free", "held", "confirmed to be down"],
)
def test_a_node_that_is_down_and_not_held_counts_in_the_election(third, confirmed, left_out):
    nodes = {
        "n1": NodeReading(EMBEDDED, is_down=True, is_held=True, voter=Voter("n1", None).as_data()),
        "n2": NodeReading(EMBEDDED, is_down=True, voter=Voter("n2", None).as_data(), **third),
    }
    voters = {name: node.voter for name, node in nodes.items()}
    sources = Sources({"n1": HELD, "n2": EMBEDDED}, [EMBEDDED], {}, voters=voters, confirmed_down=confirmed)
    assert list(find_outside_election(sources, store(ACTIVE, entry(each(HELD))), nodes, ["n1"])) == left_out


@pytest.mark.parametrize(
    ("leaders", "quorum", "inventory", "running", "may_serve"),
    [
        pytest.param(2, 2, 2, 1, False, id="one of two"),
        pytest.param(2, 0, 2, 1, False, id="one of two, with a hidden quorum"),
        pytest.param(4, 3, 4, 2, False, id="two of four"),
        pytest.param(5, 3, 3, 2, False, id="two of three that are left of five"),
        pytest.param(3, 2, 5, 2, False, id="two of five, of which only three vote"),
        pytest.param(3, 2, 4, 2, True, id="two of four, of which only three vote"),
        pytest.param(3, 2, 3, 2, True, id="two of three"),
        pytest.param(3, 0, 3, 2, False, id="two of three, with a hidden quorum"),
        pytest.param(3, 0, 3, 3, True, id="all three, with a hidden quorum"),
    ],
)
def test_nodes_that_were_seen_to_serve_explain_a_new_block_only_while_they_have_a_quorum(
    leaders, quorum, inventory, running, may_serve
):
    names = [f"n{number}" for number in range(max(leaders, inventory))]
    listed, known = tuple(names[:leaders]), names[:inventory]
    voters = {name: Voter(name, LeaderBlock(name, listed, quorum)).as_data() for name in known}
    on_record = {name: EMBEDDED if name in names[:running] else HELD for name in known}
    nodes = dict.fromkeys(known, NodeReading(EMBEDDED, serves=True))
    assert may_nodes_serve(Sources(on_record, [EMBEDDED], {}, voters=voters), nodes) == may_serve


# The inventory

SERVES = {"serves": True, "is_running": True}
BEGINNING = {"unfinished": True, "direction": "migrate", "service": "orders"}
MISSING = "inventory-node-missing"


def of_five(own=EMBEDDED, **third):
    """Three nodes that serve, whose leader block lists five."""
    listed = {**SERVES, "leader_count": 5, "quorum": 3}
    return read(own, **each(listed, n3={**listed, **third}))


@pytest.mark.parametrize(
    ("state", "direction", "own", "code"),
    [
        (ACTIVE, "migrate", EMBEDDED, MISSING),
        (INVALIDATED, "reverse", OLD, MISSING),
        (INVALIDATED, "rename", OLD, None),
        (INVALIDATED, "migrate", EMBEDDED, None),
        (ACTIVE, "reverse", EMBEDDED, None),
    ],
)
def test_no_migration_or_rollback_begins_with_fewer_nodes_than_the_leader_block_lists(state, direction, own, code):
    reading, changes = store(state, entry(each(own), [own])), {**BEGINNING, "direction": direction}
    assert refusal_of(write, reading, changes=changes, nodes=of_five(own)) == code
    assert refusal_of(write, reading, changes=changes, nodes=of_five(own), accept_unproven="Two are scrapped.") is None


@pytest.mark.parametrize(("confirmed", "code"), [(["n4", "n5"], None), (["n3", "n4"], MISSING)])
def test_a_node_that_is_confirmed_down_counts_once_towards_the_leader_block(confirmed, code):
    reading = store(ACTIVE, entry(each(EMBEDDED), confirmed_down=confirmed))
    assert refusal_of(write, reading, changes=BEGINNING, nodes=of_five()) == code


@pytest.mark.parametrize(
    ("third", "code"),
    [
        ({}, MISSING),
        ({"has_marker": True}, None),
        ({"was_restarted": True}, None),
        ({"serves": False}, None),
        ({"source": NEW}, None),
    ],
)
def test_an_unfinished_run_is_refused_for_a_missing_node_only_if_it_has_stopped_none(third, code):
    reading = store(ACTIVE, entry(each(EMBEDDED)), **MIGRATING, leaders_counted=3)
    assert refusal_of(write, reading, changes=BEGINNING, nodes=of_five(**third)) == code


@pytest.mark.parametrize(
    ("of_record", "code"),
    [({"leaders_counted": 5}, None), ({"leaders_counted": 4}, MISSING), ({"leaders_counted": 0}, MISSING), ({}, None)],
    ids=["the same block", "a block that has grown", "a run that has not counted", "a run of an older release"],
)
def test_an_unfinished_run_is_refused_only_for_nodes_that_it_has_not_counted(of_record, code):
    reading = store(ACTIVE, entry(each(EMBEDDED)), **MIGRATING, **of_record)
    assert refusal_of(write, reading, changes=BEGINNING, nodes=of_five()) == code


def test_a_waiver_for_missing_nodes_lasts_for_its_run_and_no_longer():
    sides = entry(each(EMBEDDED))
    begun = write(store(ACTIVE, sides), changes=BEGINNING, nodes=of_five(), accept_unproven="Two are scrapped.").changes
    resumed = write(store(ACTIVE, sides)._replace(record=begun), changes=BEGINNING, nodes=of_five()).changes
    assert {**begun, **resumed}["leaders_counted"] == 5

    ended = store(ACTIVE, sides)._replace(record={**begun, "unfinished": False})
    assert refusal_of(write, ended, changes=BEGINNING, nodes=of_five()) == MISSING


# The fence and the bound


def test_a_second_service_behind_a_fence_stays_on_record_until_the_operator_says_that_it_has_ended(snapshot):
    reading = store(ACTIVE, entry(each(HELD), bound=BOUND), MOVED, numbers={"bound": BOUND})
    noted = write(reading, changes={"fence": {"old": "orders"}}, sessions=SOMEBODY).changes
    assert noted["fenced_service"] == snapshot
    forget = {"fenced_service": None}
    fenced = store(ACTIVE, entry(each(HELD)), fence=noted["fence"], fenced_service=noted["fenced_service"])
    assert refusal_of(write, fenced, Start(EMBEDDED, NODES)) == "proof-missing"
    assert refusal_of(bound_rules.require_embedded_service, fenced, RUN) == "proof-missing"
    assert refusal_of(bound_rules.require_embedded_service, fenced, None) == "proof-missing"
    assert "fenced_service" not in write(fenced, changes=forget).changes
    assert write(fenced, changes=forget, accept_unproven="It has ended.").changes["fenced_service"] is None


@pytest.mark.parametrize(
    ("reading", "code"),
    [
        (store(ACTIVE, entry(each(HELD))), None),
        (store(ACTIVE, entry(each(EMBEDDED), [OLD], each(EMBEDDED)), is_closed=True), None),
        (store(ACTIVE, entry(each(HELD, n3=NEW))), "config-mixed-active"),
        (store(ACTIVE, entry(each(HELD), [NEW], bound=BOUND)), "reverse-not-migrated"),
        (store(INVALIDATED, entry(each(HELD))), "bound-moved"),
    ],
)
def test_a_fence_is_lifted_and_a_store_is_opened_only_for_a_service_on_embedded_timestamps(reading, code):
    assert refusal_of(bound_rules.require_embedded_service, reading, RUN) == code


def given(timelock, names=NODES):
    return Proofs(names, stops(names), timelock, None, 300.0, NOW)


@pytest.mark.parametrize(
    ("sides", "proofs", "code"),
    [
        (entry(each(EMBEDDED)), given(fresh("new", BOUND + 1)), None),
        (entry(each(EMBEDDED)), given(fresh("new", BOUND)), "timelock-behind"),
        (entry(each(EMBEDDED)), given(None), "proof-missing"),
        (entry(each(EMBEDDED)), given(fresh("new", BOUND + 1))._replace(offline=stops()[:-1]), "proof-missing"),
        (entry(each(EMBEDDED)), given(fresh("new", BOUND + 1), NODES[:2]), "config-mixed-active"),
        (entry(each(EMBEDDED, n3=HELD)), given(fresh("new", BOUND + 1), NODES[:2]), None),
        (entry(each(EMBEDDED), permitted={"n1": EMBEDDED}), given(fresh("new", BOUND + 1)), "config-mixed-active"),
        (None, given(fresh("new", BOUND + 1), NODES[:2]), None),
        (None, given(fresh("new", BOUND)), "timelock-behind"),
    ],
)
def test_a_store_is_invalidated_only_below_timelock_and_with_each_node_of_the_run_stopped(sides, proofs, code):
    assert refusal_of(bound_rules.require_handover_of_bound, store(ACTIVE, sides), proofs) == code


LAST = fresh("old", BOUND + 9, was_idle=True)
WAIVED = given(LAST, ())._replace(offline=[], accept_unproven="All are down.")


@pytest.mark.parametrize(
    ("sides", "proofs", "at_least", "is_lost", "code"),
    [
        (entry(each(EMBEDDED), [OLD]), given(LAST), BOUND + 9, False, None),
        (entry(each(EMBEDDED), [OLD]), given(LAST), BOUND + 8, False, "reverse-timelock-lost"),
        (entry(each(EMBEDDED), [OLD]), given({**LAST, "was_idle": False}), BOUND + 9, False, "proof-missing"),
        (entry(each(EMBEDDED), [OLD, NEW]), given(LAST), BOUND + 9, False, "proof-missing"),
        (entry(each(EMBEDDED, n3=OLD), [OLD]), given(LAST, NODES[:2]), BOUND + 9, False, "config-mixed-active"),
        (entry(each(OLD), [OLD]), WAIVED, BOUND + 9, False, "config-mixed-active"),
        (entry(each(EMBEDDED), [OLD]), given(None), BOUND + 9, False, "proof-missing"),
        (entry(each(EMBEDDED), [OLD]), given(None), BOUND + 9, True, None),
        (entry(each(EMBEDDED), [OLD]), given(None), BOUND - 1, True, "reverse-timelock-lost"),
        (entry(each(EMBEDDED)), given(None), BOUND + 1, False, None),
    ],
)
def test_a_bound_is_reactivated_only_above_each_namespace_that_was_used(sides, proofs, at_least, is_lost, code):
    assert refusal_of(require_reactivation, store(INVALIDATED, sides), proofs, at_least, is_lost) == code


# What a run begins with

IS_HELD = {"has_marker": True, "is_held": True, "is_held_and_down": True, "is_down": True, "obeyed_epoch": 3}
ABSENT = {"source": None, "is_absent": True}
OF_0_5 = {"nodes": each(HELD, n3=NEW), "open": NEW, "epoch": 3, "timeline": 1}
"""An entry of a release before the gate."""


def begun(reading, nodes, is_same_cluster=True, **seen):
    return begin(reading, Observations(nodes, **seen), is_same_cluster)


@pytest.mark.parametrize(
    ("reading", "source"),
    [
        (store(INVALIDATED, entry(each(HELD)), **MIGRATING), HELD),
        (store(INVALIDATED, entry(each(HELD)), identity=FAILED_OVER, **MIGRATING), UNKNOWN),
        (store(INVALIDATED, OF_0_5, **MIGRATING), NEW),
        (store(INVALIDATED, OF_0_5, epoch=4, **MIGRATING), NEW),
        (store(INVALIDATED, {**OF_0_5, "epoch": 2}, **MIGRATING), UNKNOWN),
        (store(INVALIDATED, None, **MIGRATING), UNKNOWN),
        (store(INVALIDATED, None, numbers={"bound": BOUND}, **MIGRATING), NEW),
        (store(INVALIDATED, None, numbers={"bound": BOUND - 1}, **MIGRATING), UNKNOWN),
        (store(INVALIDATED, None, nodes=NODES, namespace="new", outcome="migrated", numbers={"fresh": BOUND + 1}), NEW),
        (store(INVALIDATED, entry(each(NEW, n3=HELD), [NEW])), NEW),
        (store(ACTIVE, None, nodes=NODES, direction="reverse", outcome="reversed"), EMBEDDED),
        (store(ACTIVE, None), UNKNOWN),
        (store(INVALIDATED, entry(each(NEW))), UNKNOWN),
    ],
)
def test_the_record_speaks_for_an_absent_node_unless_it_may_lack_a_write(reading, source):
    assert begun(reading, read(n1=IS_HELD, n2=IS_HELD, n3=ABSENT)).nodes["n3"] == source


def test_a_namespace_on_record_counts_only_on_its_own_cluster():
    reading, nodes = store(INVALIDATED, entry(each(NEW), [NEW])), read(NEW, n3=ABSENT)
    assert [begun(reading, nodes, is_same).nodes["n3"] for is_same in (True, False)] == [NEW, UNKNOWN]


ADOPTED = {"is_adopted": True}


@pytest.mark.parametrize(
    ("record", "before", "third", "used", "unlisted"),
    [
        (MIGRATING, OLD, ADOPTED, [NEW], UNKNOWN),
        (MIGRATING, OLD, {}, [NEW, OLD], OLD),
        (MIGRATING, OLD, {**ADOPTED, "source": OLD}, [NEW, OLD], OLD),
        (MIGRATING, OLD, ABSENT, [NEW, OLD], OLD),
        (ROLLING_BACK, OLD, ADOPTED, [NEW, OLD], OLD),
        (MIGRATING, NEW, ADOPTED, [NEW], NEW),
    ],
)
def test_a_namespace_that_all_nodes_adopt_replaces_that_of_an_unfinished_migration(
    record, before, third, used, unlisted
):
    reading = store(INVALIDATED, entry(each(before, n4=before), [before]), **record)
    sources = begun(reading, read(NEW, **each(ADOPTED, n3=third)))
    assert (sources.used, sources.nodes["n4"]) == (used, unlisted)


@pytest.mark.parametrize(
    ("recorded", "node", "source"),
    [
        (NEW, {}, NEW), (HELD, {}, NEW), (HELD, IS_HELD, HELD), (NEW, {**IS_HELD, "source": EMBEDDED}, NEW),
        (NEW, {"source": OLD}, UNKNOWN), (NEW, {"source": EMBEDDED}, UNKNOWN), (EMBEDDED, {"is_held": True}, UNKNOWN),
        (NEW, {"has_unread_file": True}, UNKNOWN), (HELD, {"may_use_former_file": True}, UNKNOWN),
        (NEW, {"source": EMBEDDED, "is_absent": True, "is_down": True}, HELD),
    ],
)  # fmt: skip
def test_a_node_may_be_on_any_source_unless_its_file_and_the_record_show_one(recorded, node, source):
    reading = store(INVALIDATED, entry(each(NEW, n3=recorded), [NEW]), **MIGRATING)
    assert begun(reading, read(NEW, n3=node)).nodes["n3"] == source


@pytest.mark.parametrize(
    ("recorded", "was_switched", "source"), [(NEW, True, NEW), (NEW, False, UNKNOWN), (EMBEDDED, True, UNKNOWN)]
)
def test_an_embedded_file_beside_an_invalidated_store_is_harmless_only_on_a_node_that_was_migrated(
    recorded, was_switched, source
):
    reading = store(INVALIDATED, entry(each(NEW, n3=recorded), [NEW]), **{**MIGRATING, "unfinished": False})
    drifted = {"source": EMBEDDED, "is_running": True, "was_on_timelock": was_switched}
    assert begun(reading, read(NEW, n3=drifted)).nodes["n3"] == source


@pytest.mark.parametrize(("node", "bound"), [({"serves": True}, BOUND), (IS_HELD, 7)])
def test_a_block_that_was_taken_between_two_runs_is_the_nodes_own_only_if_they_serve(node, bound):
    assert begun(store(ACTIVE, entry(each(HELD), bound=7), **MIGRATING), read(**each(node))).bound == bound


@pytest.mark.parametrize(
    ("recorded", "node", "own_bound"),
    [
        (HELD, IS_HELD, BOUND),
        (HELD, {}, MOVED),
        (EMBEDDED, IS_HELD, MOVED),
        (NEW, {"source": NEW, "is_running": True}, BOUND),
        (NEW, {"source": EMBEDDED}, MOVED),
    ],
    ids=["still held", "released by hand", "released by the run", "still on TimeLock", "embedded by hand"],
)
def test_a_block_after_a_finished_run_is_foreign_only_if_the_nodes_could_not_take_one_then_and_cannot_now(
    recorded, node, own_bound
):
    sides = entry(each(recorded), bound=BOUND, own_bound=BOUND)
    reading = store(ACTIVE, sides, MOVED, witnesses=[BOUND + 1], **{**MIGRATING, "unfinished": False})
    assert begun(reading, read(**each(node))).own_bound == own_bound


@pytest.mark.parametrize(
    ("word", "stays"),
    [({}, True), ({"accept_unproven": "NOT checked: n4"}, True), ({"confirmed_down": ["n4"]}, False)],
)  # fmt: skip
def test_a_node_that_has_left_the_inventory_stays_on_record_until_the_operator_names_it(word, stays):
    assert ("n4" in begun(store(INVALIDATED, entry(each(NEW, n4=NEW), [NEW])), read(NEW), **word).nodes) == stays


def test_a_node_that_runs_is_not_confirmed_down_and_no_permit_outlasts_its_run():
    sources = begun(store(INVALIDATED, PERMITTED), read(NEW, n1={"is_running": True}), confirmed_down=["n1", "n2"])
    assert (sources.confirmed_down, sources.permitted) == (["n2"], {})


@pytest.mark.parametrize(
    ("other", "stopped", "used"), [({}, NODES, EMBEDDED), ({"was_on_timelock": True}, NODES, NEW), ({}, NODES[:2], NEW)]
)
def test_a_namespace_is_unused_only_if_each_node_is_proved_stopped_and_never_had_its_file(other, stopped, used):
    unused = {**IS_HELD, "was_on_timelock": False}
    nodes = read(**each(unused, n3={**unused, **other}))
    grant = write(store(INVALIDATED, entry(each(NEW), [NEW]), **ROLLING_BACK), nodes=nodes, proofs=stops(stopped))
    assert grant.changes["sides"]["used"] == [used]


RENAMING = {**ROLLING_BACK, "direction": "rename", "rename_to": "new"}
UNOPENED = {**OF_0_5, "nodes": each(HELD), "open": None}


@pytest.mark.parametrize(
    ("reading", "own", "used"),
    [
        (store(ACTIVE, None), EMBEDDED, {EMBEDDED}),
        (store(ACTIVE, entry(each(HELD)), identity=FAILED_OVER, **MIGRATING), NEW, {EMBEDDED, NEW}),
        (store(ACTIVE, None, own_migration=True, **MIGRATING), EMBEDDED, {EMBEDDED, NEW}),
        (store(ACTIVE, entry(each(HELD), [EMBEDDED, OLD], bound=BOUND), **ROLLING_BACK), OLD, {EMBEDDED, OLD}),
        (store(ACTIVE, entry(each(EMBEDDED), [OLD]), is_closed=True, **ROLLING_BACK), EMBEDDED, {EMBEDDED}),
        (store(INVALIDATED, entry(each(EMBEDDED), [OLD]), **ROLLING_BACK), EMBEDDED, {OLD}),
        (store(INVALIDATED, entry(each(EMBEDDED), [OLD]), identity=FAILED_OVER, highest_proved=True, **ROLLING_BACK),
         EMBEDDED, {OLD}),
        (store(INVALIDATED, entry(each(HELD), [OLD, NEW]), **ROLLING_BACK), EMBEDDED, {OLD, NEW}),
        (store(INVALIDATED, entry(each(HELD)), **ROLLING_BACK), EMBEDDED, {EMBEDDED}),
        (store(INVALIDATED, UNOPENED, highest_proved=True, **ROLLING_BACK), EMBEDDED, {EMBEDDED}),
        (store(INVALIDATED, UNOPENED, **MIGRATING), EMBEDDED, {EMBEDDED}),
        (store(INVALIDATED, OF_0_5, **MIGRATING), EMBEDDED, {NEW}),
        (store(INVALIDATED, None, **MIGRATING), EMBEDDED, {EMBEDDED, NEW}),
        (store(INVALIDATED, UNOPENED, **RENAMING), OLD, {OLD}),
        (store(INVALIDATED, {**UNOPENED, "renamed": True}, **RENAMING), OLD, {OLD, NEW}),
    ],
)  # fmt: skip
def test_each_source_that_may_have_the_highest_timestamp_is_known_from_a_record_of_any_release(reading, own, used):
    assert set(begun(reading, read(own, **each(IS_HELD))).used) == used
