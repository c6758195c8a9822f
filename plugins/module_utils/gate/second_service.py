# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rule 6: no node starts beside a second timestamp service, an unknown client that has taken a block of the bound.

The record has two numbers (locking.py) that tell when a block was taken, and so what it takes to start nodes:

    the block ends            it is        nodes start
    up to ``bound``           explained    without a further check
    up to ``own_bound``       in doubt     unless a current check of the sessions shows a client
    above ``own_bound``       foreign      only if that check also has no gap, or the operator confirms the client down

Mostly an election during the stop has taken a block that is in doubt. The nodes were held when a foreign one was taken.
The *final bound* is the one that a run has read, and recorded, after it had stopped all nodes.

These rules catch a client by its block. Where a block may well be the nodes' own, they give way, so that an ordinary
election keeps no service down. Rule 4 still checks the sessions before the source changes.
"""

from __future__ import annotations

import re
from collections.abc import Collection

from ..proofs import SESSIONS, Stamp
from ..readings import NOT_READ, Observations, Readings, StoreReading
from ..refusal import CODES, SECOND_SERVICE_IS_LIVE, Refusal
from ..sources import EMBEDDED, UNKNOWN, Sources
from .proof_rules import Proofs, check_sessions_current
from .starts import list_nodes_that_may_run

SECOND_SERVICE_CODE = "second-timestamp-service"
"""The code of this rule's refusals."""
UNKNOWN_CLIENT = "unknown client"
"""What they concern."""

_FIND_IT = (
    "Start no node. Run ss -tn on each host of the store or its pooler, and stop any job, console or forgotten node"
    " that has the service's old file. Check that its process is gone, and then name {} in timelock_confirmed_down."
)


def may_nodes_serve(sources: Sources, nodes: Readings) -> bool:
    """Return whether the service may be serving, so that its own leader explains a new block of the bound.

    Such a block is not checked, since a run cannot tell whose it is. That a client beside serving nodes is missed is a
    known limit. Its sessions give it away before the source changes (rule 4).
    """
    may_run = list_nodes_that_may_run(sources, nodes)
    if not _have_quorum(sources, may_run):
        return False  # One of them may have been seen to serve, but that was before the others stopped.
    if 2 * len(may_run) < len(nodes):
        return False  # The inventory can have nodes beyond the list, which have no vote. So a minority is not enough.

    # Unread nodes are not enough. One must be seen to serve, or have this run's permit to start.
    return any(name in sources.permitted or nodes.get(name, NOT_READ).serves for name in may_run)


def may_nodes_elect(sources: Sources, nodes: Readings) -> bool:
    """Return whether enough embedded nodes are free to elect a leader, if somebody starts them.

    Only a leader takes a block. So if they are too few, a new block is an unknown client's. A node that was not read
    counts as free. The block is then in doubt, and another client's session still blocks a start.
    """
    free = []
    for name, source in sources.nodes.items():
        node = nodes.get(name, NOT_READ)
        # It has no process, and either its hold is untouched, or its marker shows that no run has released it.
        is_seen_held = node.is_held_and_down or (node.has_marker and node.is_down)
        is_still_held = is_seen_held and name not in sources.permitted
        if source in (EMBEDDED, UNKNOWN) and not is_still_held:
            free.append(name)
    return _have_quorum(sources, free)


def _have_quorum(sources: Sources, names: Collection[str]) -> bool:
    """Return whether the nodes with these ``names`` have enough votes to elect a leader."""
    return _count_votes(sources, names) >= _find_smallest_quorum(sources)


def _count_votes(sources: Sources, names: Collection[str]) -> int:
    """Return the votes of these nodes. Each has one, and a workload one more for each further pod."""
    return len(names) + sum(max(voter.processes - 1, 0) for voter in sources.list_voters(names))


def _find_smallest_quorum(sources: Sources) -> int:
    """Return the fewest votes with which any node on record becomes leader, and so takes a block.

    A new block is foreign if fewer nodes than this were free. A hidden quorum counts as all nodes: too high a number
    only costs a confirmation, while too low a one would put an unknown client's block down to the nodes.
    """
    all_votes = _count_votes(sources, sources.nodes)
    # A node without a leader block needs only itself.
    quorums = [voter.block.quorum if voter.block else 1 for voter in sources.list_voters(sources.nodes)]
    return min((quorum or all_votes for quorum in quorums), default=all_votes)


def find_own_bound(before: Sources, after: Sources, store: StoreReading, seen: Observations, proofs: Proofs) -> int:
    """Return the highest bound that the nodes may have set, when their record goes from ``before`` to ``after``.

    ``before`` is the record in the store, and ``after`` has this write's stops. A block above the result counts as an
    unknown client's. One up to it is at most in doubt, so that a session of another client still blocks a start.
    """
    if not has_foreign_block(before, store):
        return store.number  # Nothing points to another client, so the present bound is the nodes' own.
    if not may_nodes_elect(before, seen.nodes):
        return before.own_bound  # Too few were free for an election, so the new block is not theirs.
    if may_nodes_elect(after, seen.nodes):
        return store.number  # They are still free, so it may be.

    # The nodes have been stopped since the record was written. The block is theirs only if it is from before that.
    # ``store.punched`` is when a client last wrote a timestamp of that block into _punch, by its own clock. A proof of
    # a stop has the time by that node's clock. If a node lacks one, the punch may be its own, and the block stays
    # in doubt.
    stops = [proofs.find("process", name) or {} for name in after.nodes]
    last_stop = max(stop.get("clock") or store.punched for stop in stops)
    if store.punched > last_stop:
        return before.own_bound  # Somebody has used the block after the last node had stopped.

    # The nodes took nothing after their holds, so the first bound that was read after those covers their blocks.
    # Without such a reading nothing dates the block, and it stays in doubt.
    read_after_holds = [reading.number for reading in seen.bounds if proofs.follows_holds(reading.taken)]
    return min([store.number, *read_after_holds])


def has_foreign_block(sources: Sources, store: StoreReading) -> bool:
    """Return whether the live bound has a block that the record does not put down to the service's own nodes.

    A yes keeps embedded nodes from starting, and the service from leaving the store, until that client is shown gone.
    While the nodes are free to take blocks, each write of the record first moves ``own_bound`` up (``find_own_bound``).
    """
    if not store.is_live:
        return False  # An invalidated store gives out no blocks. Earlier ones are the concern of rule 4.
    if sources.is_foreign:
        return True  # A run has found an unknown client, and none has shown since that it is gone.
    if not sources.own_bound:
        return False  # No run has recorded a live bound, so nothing shows that a block was taken since.
    if store.is_as_repaired:
        return False  # A repair has raised the bound, and no client has moved it since.
    return store.has_new_block_since(sources.own_bound)


def has_unexplained_block(sources: Sources, store: StoreReading, nodes: Readings) -> bool:
    """Return whether a start needs a check of the sessions, because an unknown client may have a block of the bound.

    ``sources.bound`` is the bound up to which every block is explained.
    """
    if has_foreign_block(sources, store):
        return True

    if not store.is_live or not store.has_new_block_since(sources.bound):
        return False  # No further block was taken.
    if may_nodes_serve(sources, nodes):
        return False  # Their own leader takes blocks, so a further one shows nothing.

    # The nodes do not serve, and a further block was taken.
    is_explained_up_to_final_bound = sources.bound == store.final_bound
    if is_explained_up_to_final_bound:
        return True  # So it was taken after a run had read the final bound, when all nodes had stopped.

    # It is not foreign, so it is from before all nodes were held. An election during the stop mostly takes one and
    # issues nothing from it. So it counts only if _punch shows it in use, or was not read. A client that has not yet
    # written there is a known limit.
    return store.may_have_punch_above(sources.bound)


def name_client(store: StoreReading) -> str:
    """Return the name by which the operator confirms that whoever has taken the last block is down.

    It contains the bound. So a confirmation stops counting as soon as another block is taken.
    """
    return re.sub(r"[^\w.-]", "_", f"{store.record.get('service')}-client-{store.number}")


def is_noted_behind_fence(store: StoreReading) -> bool:
    """Return whether a second timestamp service is on record, and the fence locks it out of the store.

    Its block then needs no other check: ``check_fenced_service`` allows no start on the store while that note stands.
    """
    return store.is_fenced and bool(store.record.get("fenced_service"))


def _list_gaps(store: StoreReading, seen: Observations) -> list[str]:
    """Return a sentence for each reason why the check of the sessions may have missed a client that lives.

    Any gap keeps the check from clearing a foreign block. Only the operator's confirmation does that then.
    """
    gaps = list(seen.sessions.gaps)
    if store.is_fenced:
        gaps.append("The fence hides a client with the old login.")

    # ``sessions_seen`` lists the nodes whose sessions a run has seen. If a run has looked and seen none, the check may
    # look in the wrong place. The field is missing until a run has looked. One gap decides, so this comes last.
    has_never_seen_node = store.record.get("sessions_seen") == []
    if has_never_seen_node and not gaps:
        gaps.append("No check has ever shown a node's session.")
    return gaps


def is_client_gone(store: StoreReading, seen: Observations, now: Stamp) -> bool:
    """Return whether it is shown that no unknown client lives with a block of the bound.

    A yes lets the record count every block so far as explained, so that later starts need no check for it.
    """
    if seen.sessions.clients:
        return False  # No confirmation counts against a session that was seen.
    if check_sessions_current(store, seen, now):
        return False  # The check is missing, old, or from before the last block.
    if _list_gaps(store, seen):
        return seen.confirmed_client == name_client(store)  # Only the operator can look where the check could not.
    return True


def find_second_service(sources: Sources, store: StoreReading, seen: Observations) -> Refusal | None:
    """Return a refusal if the sessions, as they were read, leave room for an unknown client with a block.

    Whether they were read at all, and lately, is not judged here. ``check_second_service`` adds that before a start.
    """
    if not has_unexplained_block(sources, store, seen.nodes):
        return None  # No block points to an unknown client. A session alone may be a harmless one, such as monitoring.

    if seen.sessions.clients:
        return _refuse_connected_client(sources, store, seen)

    gaps = _list_gaps(store, seen)
    if not gaps:
        return None  # The check covered everything and showed nobody, so whoever took the block is gone.
    if not has_foreign_block(sources, store):
        return None  # The block is only in doubt. Mostly an election has taken it, so gaps do not count.

    client = name_client(store)
    if seen.confirmed_client == client:
        return None  # The operator has found the client, and has stopped it.
    found = f"A second timestamp service may be live: the {_describe_move(store)}. {' '.join(gaps)}"
    return Refusal(SECOND_SERVICE_CODE, found, _FIND_IT.format(client), UNKNOWN_CLIENT)


def _describe_move(store: StoreReading) -> str:
    """Return the words with which a refusal says that a block was taken."""
    return f"nodes were stopped, but the bound has moved to {store.number}"


def _refuse_connected_client(sources: Sources, store: StoreReading, seen: Observations) -> Refusal:
    """Return the refusal for an unexplained block beside another client's session. It decides only the words."""
    evidence = f"{_describe_move(store)}, and other clients have sessions at the store: {seen.sessions.clients}."
    evidence = " ".join([evidence, *_list_gaps(store, seen)])

    # The session may be that of a node which is not known to be down.
    if may_run := ", ".join(list_nodes_that_may_run(sources, seen.nodes)):
        found = f"A second timestamp service may be live, unless it is {may_run}: the other {evidence}"
        do = f"{CODES[SECOND_SERVICE_CODE]} If you find none, stop {may_run}."
        return Refusal(SECOND_SERVICE_CODE, found, do, UNKNOWN_CLIENT)

    # It may also be one that a pooler, which was not checked, keeps for nobody.
    claim = "A second timestamp service may be live" if seen.sessions.gaps else SECOND_SERVICE_IS_LIVE
    return Refusal(SECOND_SERVICE_CODE, f"{claim}: the {evidence}", None, UNKNOWN_CLIENT)


def check_second_service(sources: Sources, store: StoreReading, seen: Observations, now: Stamp) -> Refusal | None:
    """Return a refusal if embedded nodes would start beside an unknown client that may have a block.

    If no block is unexplained, it passes. Otherwise the sessions must be recent, from after that block, and show
    nobody. For a foreign block they must also have no gap, unless the operator confirms that client to be down.
    """
    if refusal := find_second_service(sources, store, seen):
        return refusal

    # If a block is unexplained, the sessions count only if they were read lately, and after that block was taken.
    outdated = check_sessions_current(store, seen, now)
    if outdated and has_unexplained_block(sources, store, seen.nodes):
        return Refusal(outdated.code, outdated.found, outdated.do, UNKNOWN_CLIENT)
    return None


def require_no_hidden_service(sources: Sources, store: StoreReading, proofs: Proofs) -> None:
    """Refuse to leave a live bound while a foreign block is on record, or unknown nodes could have elected a leader.

    Such a client would not notice the change, and would go on issuing timestamps from memory. A block that is only in
    doubt passes, since the caller has proved that no client is connected (rule 4).
    """
    if not store.is_live:
        return  # The store is invalidated already, so there is no live bound to leave.
    if store.is_fenced:
        return  # The fence locks such a client out of the data.

    if has_foreign_block(sources, store):
        found = f"A client has moved the bound to {store.number} while the nodes were held, and may still run."
        raise Refusal(SECOND_SERVICE_CODE, found, None, UNKNOWN_CLIENT)

    # A proof of the sessions covers other hosts too. Without it or a waiver, the proofs cover only the known nodes.
    if not proofs.find(SESSIONS) and not proofs.accept_unproven:
        _require_no_quorum_unchecked(sources)


def _require_no_quorum_unchecked(sources: Sources) -> None:
    """Refuse if a leader block names so many nodes beyond the known ones that those could elect a leader themselves.

    Fewer than a quorum issue no timestamps, so they need no proof. This only counts, and compares no names.
    """
    voters = sources.list_voters(name for name in sources.nodes if name not in sources.retired)
    # A node that is confirmed to be down counts as one, if no run has read its leader block and so counted it above.
    confirmed_only = set(sources.confirmed_down) - set(sources.voters)
    covered = sum(voter.processes for voter in voters) + len(confirmed_only)

    for voter in voters:
        block = voter.block
        if not block or not block.quorum:
            continue  # There is no block, or nothing to count in it. The plan says that it could not check that.
        unchecked = block.size - covered
        if unchecked >= block.quorum:
            raise Refusal("proof-missing", f"The leader block has {block.size} nodes, but only {covered} were checked.")


def check_fenced_service(store: StoreReading) -> Refusal | None:
    """Rules 4 and 6: return a refusal while the record notes a second timestamp service behind the fence.

    No run can see whether that client still lives. If it does, it goes on from memory once its login works again.
    The operator clears the note by the sentence that this refusal asks for: ``decide_write`` then removes it.
    """
    evidence = store.record.get("fenced_service")
    if not evidence:
        return None
    login = (store.record.get("fence") or {}).get("old")
    found = f"Enabling the login {login} again could revive a second timestamp service. A run found: {evidence}"
    do = "Stop that client, check that its process is gone, and say so in a sentence in timelock_accept_unproven."
    return Refusal("proof-missing", found, do, SECOND_SERVICE_CODE)
