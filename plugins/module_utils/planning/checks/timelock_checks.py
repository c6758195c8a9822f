# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of TimeLock: whether it can be asked, is above the store, and has a namespace for the service."""

from __future__ import annotations

from itertools import takewhile
from typing import Callable

from ...bound import INVALIDATED
from ...findings import WHOLE_FLEET, Finding, note
from ...node.files.switching import PUT_BACK
from ...refusal import Refusal
from ...run.journal import CHANGED, EFFECTS
from ...server.configuration import SMALLEST_CLUSTER
from ...stores.record import Effect, Holder
from ...timelock.servers import in_common
from ..course import RENAME, Course
from ..facts import Service
from ..nodes import HELD, TIMELOCK, FleetNode, Node
from ..on_record import OnRecord
from ..store_look import StoreLook, Stores
from .configuration_checks import is_of_later_run
from .inventory import services_of
from .manual_migration import DO, requested_repair
from .numbers import behind, highest_of_rename, of_left_namespace
from .record_checks import advice_after_lost_rename


def own_namespaces(
    nodes: list[FleetNode], stores: Stores, servers: list[str], take_over: str | None,
    holder_gone: Callable[[Holder], bool],
) -> list[str]:  # fmt: skip
    """The namespaces on ``servers`` (URLs) that records, stores or configurations show to be a service's own.

    A service held by another run is skipped: that run may be checking that nobody takes timestamps.
    """
    found: set[str | None] = set()
    for name, members in services_of(nodes).items():
        store = stores.get(name) or {}
        record = OnRecord(store.get("record") or {})
        if record.holder_of_another(take_over, holder_gone) is None:
            found |= _own([Node.of(node) for node in members], members[0]["adopt_namespace"], store, record, servers)
    return sorted(filter(None, found))


def _own(nodes: list[Node], adopted: bool, store: StoreLook, record: OnRecord, servers: list[str]) -> set[str | None]:
    read = [node for node in nodes if node.config]
    used = {node.namespace for node in read}
    said = adopted or any(node.mode == TIMELOCK for node in read)
    if record.document.get("namespace"):
        here = said or in_common(record.document.get("servers") or [], servers)
        later = {node.namespace for node in read if is_of_later_run(node, record)}
        own = record.namespaces if record.began == RENAME else used & {record.document["namespace"]}
        return own | later if here else set()
    return used if said or store.get("state") == INVALIDATED else set()


_STOP, _FORWARD = EFFECTS["node_offline"], EFFECTS["timelock_fast_forward"]
_INVALIDATE = EFFECTS["timestamp_invalidate"]


def highest_known(service: Service) -> int | None:
    """The largest timestamp that the service may have been given; None where that cannot be told.

    It is the backup, if the recorded run has invalidated the store with every node held, and still holds them all. No
    other number in store or record may be higher, and the record may have no timestamp from TimeLock.
    """
    store, record = service.store, service.record
    backup = store.get("backup")
    if backup is None or not service.invalidated or store["code"] or record.numbers != {"bound": str(backup)}:
        return None
    alone = sorted(record.document.get("nodes") or []) == sorted(service.names) and not record.document.get("repair")
    below = all(int(one["number"]) <= backup for one in store["corroboration"])
    held = all(_is_held_since(node, record.epoch) for node in service.nodes)
    journal = record.document.get("journal") or []
    return backup if alone and below and held and _invalidated(journal, service.names) else None


def _invalidated(journal: list[Effect], names: list[str]) -> bool:
    """Whether the run of ``journal`` has held each node, brought TimeLock up to TS, and then invalidated the store.

    TimeLock was not above TS before, or the run would not have changed it.
    """
    done = [(one["effect"], one["node"]) for one in journal if one["came"] == CHANGED]
    before = list(takewhile(lambda one: one[0] != _INVALIDATE, done))
    forwarded = _FORWARD in [effect for effect, _node in before]
    return len(before) < len(done) and forwarded and all((_STOP, name) in before for name in names)


def _is_held_since(node: Node, epoch: int) -> bool:
    """Whether the run with ``epoch`` holds ``node`` with its embedded configuration, and no later run has touched it.

    The node must also never have got a file for TimeLock from any run.
    """
    if node.mode != HELD or node.own_mode == TIMELOCK:
        return False
    never_switched = node.switched.get("how") in (None, PUT_BACK) and not node.switched.get("embedded")
    by_it = node.hold.get("epoch") == node.obeyed_epoch == epoch
    gone = node.process.seen and not node.running
    return by_it and never_switched and node.probe["hold_intact"] and gone


def check_timelock_answers(service: Service, _course: Course) -> list[Refusal]:
    """Why TimeLock cannot be used."""
    return list(service.timelock.refusals)


def note_silent_servers(service: Service) -> list[Finding]:
    """A note on listed servers that do not answer: one may be misspelt, and a quorum is counted over the list."""
    silent, listed = service.timelock.silent, service.request.servers
    if not silent:
        return []
    do = "does" if len(silent) == 1 else "do"
    errors = "; ".join(f"{url} {error}" for url, error in silent.items())
    return [note(f"TimeLock: {len(silent)} of {len(listed)} servers {do} not answer: {errors}", WHOLE_FLEET)]


def note_short_list(service: Service) -> list[Finding]:
    """A note if fewer servers are listed than a cluster has. The servers do not tell the plan who else there is."""
    count = len(service.request.servers)
    if not 0 < count < SMALLEST_CLUSTER:
        return []
    found = (
        f"TimeLock: only {count} {'server is' if count == 1 else 'servers are'} listed, and a cluster has"
        f" {SMALLEST_CLUSTER} or more. List them all: the nodes get no timestamps while an unlisted server leads"
    )
    return [note(found, WHOLE_FLEET)]


def check_timelock_ready(service: Service, _course: Course) -> list[Refusal]:
    """A refusal where TimeLock is behind the store, or has the namespace for somebody else."""
    if service.store_state is None or service.timelock.refusals:
        return []
    name, namespace = service.name, service.namespace
    listed = namespace in service.timelock.namespaces
    if service.invalidated and not listed and not requested_repair(service):
        found = (
            f"The store of {name} was invalidated at the bound {service.store['backup']}, but TimeLock has no"
            f" namespace {namespace}."
        )
        do = DO if service.needed_repair else advice_after_lost_rename(service)
        return [Refusal("timelock-behind-backup", found, do)]
    wrong = check_timelock_above_store(service)
    if wrong:
        return [wrong]
    own = service.record.document.get("namespace") == namespace and service.same_cluster
    used_already = service.all_on_timelock and not service.record.unfinished
    if listed and not (own or used_already or service.request.adopt_namespace):
        found = f"TimeLock has a namespace {namespace} already, {_why_not_own(service)}."
        return [Refusal("timelock-namespace-used", found)]
    return []


def _why_not_own(service: Service) -> str:
    """In words, why a namespace that TimeLock has is not the service's."""
    if service.record.document.get("namespace") == service.namespace:
        servers = ", ".join(service.record.document.get("servers") or ["not named"])
        return f"and the one on record is on other servers: {servers}"
    return f"and no record says that it belongs to {service.name}"


def check_timelock_above_store(service: Service) -> Refusal | None:
    """A refusal if TimeLock's fresh timestamp was requested, and is missing or too low."""
    fresh = service.timelock.asked(service.namespace)
    if not isinstance(fresh, int):
        return fresh
    if service.may_be_renamed:
        other = max(service.timelock.fresh_timestamp(name) or 0 for name in service.record.namespaces)
        fresh = highest_of_rename(fresh, other, service.store["backup"])
    unused = bool(service.needed_repair) and not any(node.runs_on_timelock for node in service.nodes)
    store, record = service.store.copy(), service.record.document
    if service.renaming_to is not None and service.namespace == service.renaming_to:
        # The recorded numbers belong to the old namespace.
        record = {}
    if record or service.record.document.get("renames_back"):
        store["corroboration"] = of_left_namespace(store["corroboration"], service.renamed)
    wrong = behind(store, record, fresh, bool(requested_repair(service)) and unused)
    return wrong and Refusal(wrong.code, wrong.found, DO if unused else advice_after_lost_rename(service))


def describe_namespace(service: Service) -> str:
    """Whether TimeLock has the namespace, for the table of the plan."""
    if service.timelock.refusals or isinstance(service.timelock.asked(service.namespace), Refusal):
        return "unusable"
    return "listed" if service.namespace in service.timelock.namespaces else "free"
