# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run cannot check, and what would settle it. The plan's screen, the report and the JSON all ask here."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple, TypedDict

from ...findings import NOT_CHECKED_PREFIX, STORE_USE, UNCHECKED
from ...stores.clients.poolers import POOLER_GROUP
from ...stores.clients.sessions import HOSTS, NODES
from ...stores.opening import NONE, OFF, UNNAMED
from ..action_plan import RUN_ACTIONS
from ..grouping import abbreviate_names, group_by_key
from ..nodes import HEALTH_URL, READINESS_PROBE, SERVICE_PORTS
from ..service_plan import ServicePlan


class Unchecked(NamedTuple):
    """``what`` is not checked, and what to ``do`` about it. ``detail`` may differ from service to service."""

    what: str
    do: str = ""
    detail: str = ""

    @property
    def text(self) -> str:
        """All of it, in sentences."""
        return " ".join(filter(None, (self.what, self.detail, self.do)))


class UncheckedInFleet(TypedDict):
    """The ``text`` of one thing that is not checked, and the ``services`` of which that is true."""

    text: str
    services: list[str]


class TimelockSettings(NamedTuple):
    """What the inventory says about TimeLock."""

    servers: Sequence[str]
    validate_certs: bool


def list_unchecked(plan: ServicePlan, timelock: TimelockSettings) -> list[Unchecked]:
    """Return what is not checked of one service. What bears on timestamps comes first."""
    if plan.todo not in RUN_ACTIONS:
        return _of_notes(plan)
    of_timestamps = [*_of_notes(plan), *_of_clients(plan), *_of_bound(plan)]
    return [*of_timestamps, *_of_nodes(plan), *_of_store_identity(plan), *_of_timelock_identity(timelock)]


def list_unchecked_in_fleet(plans: Mapping[str, ServicePlan], timelock: TimelockSettings) -> list[UncheckedInFleet]:
    """Return each thing once that is not checked of some services, without the details in which they differ."""
    found = [(name, one) for name, plan in plans.items() for one in list_unchecked(plan, timelock)]
    in_fleet: list[UncheckedInFleet] = []
    for common, cases in group_by_key((one._replace(detail=""), (name, one)) for name, one in found).items():
        texts = {one.text for _name, one in cases}
        text = texts.pop() if len(texts) == 1 else common.text
        in_fleet.append({"text": text, "services": [name for name, _one in cases]})
    return in_fleet


def format_unchecked_lines(unchecked: Sequence[UncheckedInFleet], plans: Mapping[str, ServicePlan]) -> list[str]:
    """Return the lines of the plan's screen. A line names its services, unless it is true of all that would move."""
    moving = {name for name, plan in plans.items() if plan.todo in RUN_ACTIONS}
    lines = []
    for one in unchecked:
        names = "" if set(one["services"]) == moving else f"{abbreviate_names(one['services'])}: "
        lines.append(f"  - {names}{one['text']}")
    return ["Not checked:", *lines] if lines else []


def without_unchecked_notes(plan: ServicePlan) -> ServicePlan:
    """Return the ``plan`` without the notes that the list of what is not checked has."""
    return plan.copy_with_notes([note for note in plan.notes_as_findings if note.kind is not UNCHECKED])


def _of_notes(plan: ServicePlan) -> list[Unchecked]:
    """The checks of the plan report their own gaps as notes, whose text includes the advice."""
    notes = [note for note in plan.notes_as_findings if note.kind is UNCHECKED]
    found = []
    for note in notes:
        if note.concerns == STORE_USE and plan.use_unseen:
            found.append(_STORE_USE._replace(detail=plan.use_unseen))
            continue
        text = re.sub(f"(?i)^{NOT_CHECKED_PREFIX}", "", note.found)
        # Without the nodes' names, the same gap of several services is one line.
        text = text.replace(f"on {', '.join(plan.nodes)}, ", "on every node, ", 1)
        found.append(Unchecked(f"{text[0].upper()}{text[1:].rstrip('.')}."))
    return found


_STORE_USE = Unchecked(
    "Whether the running service writes to the store that was read.",
    "Check that atlasdb_config_path and any atlasdb_kvs_overrides match the service.",
)


def _of_clients(plan: ServicePlan) -> list[Unchecked]:
    view = plan.view
    found = []
    if unseen := view.get("unseen"):
        what = "Whether the store has clients that the run cannot see."
        found.append(Unchecked(what, _advise_on_clients(plan, "Remove that cause"), " ".join(unseen)))
    if view.get("kind") == NODES:
        what = "Whether a client runs on any other host: only the nodes' own hosts are checked."
        found.append(Unchecked(what, _advise_on_clients(plan, "Put Cassandra's hosts into the group cassandra_nodes")))
    if view.get("kind") == HOSTS:
        what = "Whether a client of this service runs on a host of another service, or of a known client."
        found.append(Unchecked(what, _advise_on_clients(plan, "Check those hosts yourself")))
    if view.get("pooler", {}).get("idle"):
        what = "Which clients are connected to the pooler: the run cannot query it."
        found.append(Unchecked(what, _advise_on_clients(plan, f"Put its hosts into the group {POOLER_GROUP}")))
    return found


def _advise_on_clients(plan: ServicePlan, do: str) -> str:
    if not plan.procedure.may_fence_old_login:
        return f"{do}."
    return "The fence locks them out." if plan.fence else f"{do}, or use a fence (atlasdb_kvs_new_login)."


def _of_bound(plan: ServicePlan) -> list[Unchecked]:
    if plan.corroboration or not plan.procedure.starts_embedded:
        return []
    what = "Whether the bound is plausible: the table _punch has no timestamp to compare it with."
    return [Unchecked(what, "A running service writes one each minute.")]


_OF_UNSET_PROBE = {
    HEALTH_URL: Unchecked("Whether the nodes are healthy.", "Set atlasdb_health_url."),
    SERVICE_PORTS: Unchecked("Whether the nodes listen.", "Set atlasdb_service_ports."),
    READINESS_PROBE: Unchecked("Whether the pods are healthy.", "Give the container a readinessProbe."),
}


def _of_nodes(plan: ServicePlan) -> list[Unchecked]:
    found = []
    for probe, unchecked in _OF_UNSET_PROBE.items():
        if nodes := plan.unset_probes.get(probe):
            is_of_all = set(nodes) == set(plan.nodes)
            found.append(unchecked if is_of_all else unchecked._replace(detail=f"That concerns {', '.join(nodes)}."))
    return found


def _of_store_identity(plan: ServicePlan) -> list[Unchecked]:
    is_postgres = plan.identity.get("type") == "postgres"
    if plan.trust == OFF:
        return [Unchecked("The store's identity: validate_certs of its connection is off.", "Turn it on.")]
    if plan.trust == UNNAMED:
        option = "sslmode to verify-full" if is_postgres else "verify_names to true"
        what = "The store's identity: its certificate's issuer is verified, but not its host name."
        return [Unchecked(what, f"Set {option} in atlasdb_kvs_overrides.")]
    if plan.trust == NONE:
        options = "ca_path, and sslmode to verify-full," if is_postgres else "ca_path"
        return [
            Unchecked("The store's identity: no certificate is verified.", f"Set {options} in atlasdb_kvs_overrides.")
        ]
    return []


def _of_timelock_identity(timelock: TimelockSettings) -> list[Unchecked]:
    if any(server.startswith("http:") for server in timelock.servers):
        return [Unchecked("The TimeLock servers' identity: the run uses plain http.", "Give them TLS, and use https.")]
    if not timelock.validate_certs:
        return [Unchecked("The TimeLock servers' identity: timelock_validate_certs is off.", "Turn it on.")]
    return []
