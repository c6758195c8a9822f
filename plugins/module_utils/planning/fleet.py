# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan of the whole fleet: that of each service, and all refusals at once."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from typing import Any, TypedDict

from ..findings import Finding
from ..identity import bound_of
from ..printable import printable
from ..refusal import Refusal
from ..stores.record import RunLockHolder
from . import internal_errors
from .action_plan import LEFT_ALONE, MIGRATE, NOTHING, REFUSED, RENAME, RUN_ACTIONS
from .cannot_serve import mark_nodes_that_cannot_serve
from .checks import fence, inventory, kept_plan, task_files
from .checks.dependents import dependents, depends, unseen, words
from .checks.shared_files import find_shared_runtime_files
from .confirmation import is_left_behind, mark_nodes_confirmed_down
from .copied_store import explain_copy
from .facts import OperatorRequest, ServiceFacts, TimelockSnapshot
from .next_command import choose_next_command
from .nodes import FleetNode, Node, config_of
from .outputs.instructions import no_command
from .outputs.status import status_of, trouble
from .outputs.table import format_diff_lines, format_plan_table, format_rehearsal_lines
from .outputs.unchecked import (
    TimelockSettings,
    format_unchecked_lines,
    list_unchecked_in_fleet,
    without_unchecked_notes,
)
from .plan_file import SavedPlan, get_saved_service_plan
from .procedures.rename import wrong_request
from .procedures.repair import UNSUITABLE
from .procedures.rollback import without_timelock
from .resume_abort import Choice, choose, note_on_choice
from .service import plan_service
from .service_plan import FleetPlan, ServicePlan
from .service_record import StoredRunHistory
from .service_state import ServiceState
from .sessions.pods import attach_pod_sockets
from .sessions.visibility import StoreNeighbours, collect_store_clients, note_services_of_unknown_keyspace
from .store_snapshot import StoreSnapshots
from .waiting_punches import set_aside_waiting_punches


class Settings(TypedDict, total=False):
    """The options of fleet_plan that hold for the whole fleet, and the functions of an OperatorRequest."""

    playing: Collection[str]
    servers: list[str]
    server_version: str | None
    validate_certs: bool
    known_clients: list[str]
    kept: SavedPlan | None
    skip_refused: bool
    take_over: str | None
    direction: str
    repair: bool
    repair_action: str | None
    closes_store: bool
    rehearsal: str | None
    rename_to: str | None
    highest_issued: str | None
    is_automatic: bool
    """Whether a failed run is rolling back by itself."""
    own_run: str | None
    """The run whose last reading this is."""
    way_out: str | None
    choices: dict[str, Any]
    holder_gone: Callable[[RunLockHolder], bool]
    holder_lives: Callable[[RunLockHolder], bool]
    is_young: Callable[[RunLockHolder], bool]
    refuse_suspended: Callable[[RunLockHolder, str], Refusal | None]
    resolve: Callable[[str], list[str]]
    is_task_file_absent: task_files.IsAbsent


def plan_fleet(nodes: list[FleetNode], stores: StoreSnapshots, timelock: dict, settings: Settings) -> FleetPlan:
    """What would be done with every service that is in the play.

    ``nodes`` are in the order of their group. ``timelock`` has the fields of a TimelockSnapshot. With a
    ``way_out`` each service is planned for what ``choices`` has for it, as in ``choice_of``. A service whose planning
    fails is refused.
    """

    def plan(nodes: list[FleetNode], stores: StoreSnapshots) -> FleetPlan:
        return _plan_services(nodes, stores, timelock, settings)

    try:
        return plan(nodes, stores)
    except Exception:  # It comes from what compares the services, or lists them.
        return plan(*internal_errors.isolate_failing_services(nodes, stores, plan))


def _plan_services(nodes: list[FleetNode], stores: StoreSnapshots, timelock: dict, settings: Settings) -> FleetPlan:
    """Return the plan of the fleet. Only an error in the planning of a single service is caught here."""
    settings = {**settings, "playing": frozenset(settings["playing"])}  # It is asked about every node.
    playing = [name for name, members in inventory.services_of(nodes).items() if _plays(members, settings)]
    of_fleet = inventory.whole_fleet(nodes, settings["servers"], settings["server_version"])
    binding = _get_binding_plan(settings)
    if binding is not None and binding.get("servers") != settings["servers"]:
        found = "The saved plan was made for other TimeLock servers than the inventory's."
        of_fleet.append(Refusal("plan-stale", found))
    if settings["direction"] == RENAME and (unclear := wrong_request(settings["rename_to"], playing)):
        of_fleet.append(unclear)
        # The services are still planned, for their other refusals, but not for a name that is unclear.
        settings = {**settings, "rename_to": None}
    if settings.get("repair_action") and settings["highest_issued"] and len(playing) > 1:
        found = f"timelock_highest_issued is for one service, but the run has {', '.join(playing)}."
        of_fleet.append(Refusal(UNSUITABLE, found, "Select one service with --limit."))

    planner = _ServicePlanner(nodes, stores, timelock, settings, playing)
    plans = {name: planner.plan_or_refuse(name)._replace(number=number) for number, name in enumerate(playing)}
    left_out = _list_left_out(plans, settings)
    of_timelock = TimelockSettings(settings["servers"], settings.get("validate_certs", True))
    unchecked = list_unchecked_in_fleet(plans, of_timelock)
    shown = {name: without_unchecked_notes(plan) for name, plan in plans.items()}
    table = format_plan_table(shown, is_resume_or_abort=bool(settings.get("way_out")))
    table += [*words(planner.edges), *format_unchecked_lines(unchecked, plans)]
    return {
        "services": {name: plan.result() for name, plan in plans.items()},
        "servers": settings["servers"],
        "reasons": _list_reasons(of_fleet, plans),
        "refusals": [refusal.result() for refusal in of_fleet],
        "refused": bool(of_fleet) or _is_stopped_by_service(plans, left_out, settings),
        "left_out": left_out,
        "table": list(map(printable, table)),
        "unchecked": unchecked,
        "rehearsal_lines": list(map(printable, format_rehearsal_lines(plans))),
        "diff_lines": format_diff_lines(plans),
        "depends": planner.edges,
        "clients": planner.clients,
    }


def _get_binding_plan(settings: Settings) -> SavedPlan | None:
    """Return the earlier plan from which this one must not differ, if there is one."""
    kept = settings["kept"]
    is_plan_file = "kind" in (kept or {})
    if settings.get("way_out") and is_plan_file:
        # The file was made before the unfinished run. A way out takes only the other services' addresses from it.
        return None
    return kept


def _list_left_out(plans: dict[str, ServicePlan], settings: Settings) -> list[str]:
    """Return the refused services that the run skips. If every service is refused, the whole plan is instead."""
    refused = [name for name, plan in plans.items() if plan.todo == REFUSED]
    return refused if settings["skip_refused"] and len(refused) < len(plans) else []


def _is_stopped_by_service(plans: dict[str, ServicePlan], left_out: list[str], settings: Settings) -> bool:
    """Return whether the refusal of a single service keeps the whole run from beginning."""
    if settings.get("way_out") and any(plan.todo in RUN_ACTIONS for plan in plans.values()):
        # A way out keeps no service down because of another one. The verdict fails those that are refused.
        return False
    return any(plan.todo == REFUSED and name not in left_out for name, plan in plans.items())


def _list_reasons(of_fleet: list[Refusal], plans: dict[str, ServicePlan]) -> list[str]:
    of_services = [printable(f"{name}: {refusal['msg']}") for name, plan in plans.items() for refusal in plan.refusals]
    return [*map(str, of_fleet), *of_services]


class _ServicePlanner:
    """Compares all services once, and then plans each of those that are ``playing``."""

    def __init__(
        self, nodes: list[FleetNode], stores: StoreSnapshots, timelock: dict, settings: Settings, playing: list[str]
    ) -> None:
        self._stores = stores
        self._timelock = TimelockSnapshot.from_facts(timelock)
        self._settings = settings
        self._binding = _get_binding_plan(settings)
        self._services = services = inventory.services_of(nodes)
        self._choices = {name: choice_of(name, settings) for name in playing}
        self._not_playing = [name for name in services if name not in self._choices]
        identified = _identified(services, stores)
        self._namespaces = {name: namespace for name, (namespace, _bound) in identified.items()}

        self.edges = depends(services, settings["servers"], settings["resolve"])
        bounds = {name: bound for name, (_namespace, bound) in identified.items()}
        self._depending = {forward: dependents(self.edges, bounds, stores, forward) for forward in (True, False)}
        procedures = {choice.procedure for choice in self._choices.values()}
        self._disputed = {procedure: inventory.disputed_nodes(nodes, stores, procedure) for procedure in procedures}
        self._read = {
            name: tuple(attach_pod_sockets(Node.of(node), stores.get(name) or {}) for node in members)
            for name, members in services.items()
        }
        self._between = (
            inventory.shared_nodes(services),
            inventory.shared_runtimes(services, stores),
            inventory.shared_bounds(identified),
            fence.shared(self._read, stores),
        )
        self.clients = collect_store_clients(self._read, stores, settings["kept"])
        self._neighbours = StoreNeighbours(self.clients, stores)
        self._shared_files = find_shared_runtime_files(services)

    def plan_or_refuse(self, name: str) -> ServicePlan:
        """Return the plan of a service. An error in its planning refuses that service, and no other."""
        try:
            plan = self._plan(name)
        except Exception as error:
            refusal = internal_errors.refuse_for_exception(name, error)
            plan = internal_errors.build_refused_plan(self._services[name], refusal)
        return plan._replace(addresses=self.clients[name]["addresses"] if name in self.clients else [])

    def _plan(self, name: str) -> ServicePlan:
        members = self._services[name]
        store = self._stores.get(name) or {}
        if "refusal" in store and store["refusal"].code == internal_errors.INTERNAL_ERROR:
            return internal_errors.build_refused_plan(members, store["refusal"])

        astray = inventory.disagreeing_servers(name, members, self._settings["servers"])
        reasons, without_reason = inventory.reasons_of(members[0])
        found = [*self._compare_with_others(name), *inventory.disagreeing_variables(members), *astray, *without_reason]
        service = self._collect_facts(name, astray, reasons)
        plan = plan_service(service, [*self._check_selection(service), *found])._replace(**self._shared_files[name])
        if unread := self._check_safeguards(service, plan):
            found += unread
            plan = plan.copy_as_refused([refusal.result() for refusal in unread])

        plan = self._add_next_command(service, plan, found)
        plan = explain_copy(service, plan)
        if self._binding is not None:
            plan = kept_plan.hold_to(self._binding, name, plan)
        if plan.todo == MIGRATE:
            plan = plan.copy_with_notes([*plan.notes_as_findings, *self._note_unseen_services(name, plan)])
        # The status is made of this plan later, where an error would cost all services theirs.
        trouble(plan, status_of(plan), no_command)
        return plan

    def _compare_with_others(self, name: str) -> list[Finding]:
        """Return what the service shares with others and must not, and who depends on it."""
        choice = self._choices[name]
        shared = [found[name] for found in (self._disputed[choice.procedure], *self._between) if name in found]
        goes_forward = choice.procedure.starts_embedded and not (choice.puts_back or choice.repair_action)
        return [*shared, *self._depending[goes_forward].get(name, [])]

    def _collect_facts(self, name: str, astray: list[Refusal], reasons: dict) -> ServiceFacts:
        """Return all that was read of a service, with the operator's request and confirmations."""
        members = self._services[name]
        store = self._stores.get(name) or {}
        settings = self._settings
        record = StoredRunHistory(store.get("record") or {})
        request = _request(members[0], settings, self._choices[name], reasons, {
            "limit": _limit(members, self._binding),
            "task_file_options": task_files.list_task_file_options(members, record, settings["is_task_file_absent"]),
            "hosts": {member["name"]: member["host"] for member in members},
            "known_clients": tuple(settings["known_clients"] + store.get("known_clients", [])),
            "other_clients": self._neighbours.find_sharing_store(name),
            "unidentified": tuple(self._neighbours.find_possible_duplicates(name)),
            "namespaces": self._namespaces,
        })  # fmt: skip
        timelock = self._timelock
        if astray:
            # The service's nodes name other servers than the run has asked, so their counters say nothing about it.
            timelock = replace(timelock, refusals=tuple(astray), fresh={}, silent={})
        service = mark_nodes_that_cannot_serve(ServiceFacts(name, self._read[name], store, timelock, request))
        service = _with_confirmation(set_aside_waiting_punches(service), members, settings)
        return without_timelock(service) if settings.get("is_automatic") else service

    def _check_selection(self, service: ServiceFacts) -> list[Refusal]:
        """Return a refusal if the operator has selected only some of the nodes that the run needs."""
        if self._settings.get("own_run"):
            # The last reading of a run has the nodes that took part in place of the operator's selection.
            return []
        taking_part = [member for member in self._services[service.name] if member["name"] in service.node_names]
        return inventory.split_services(service.name, taking_part, self._settings["playing"])

    def _check_safeguards(self, service: ServiceFacts, plan: ServicePlan) -> list[Refusal]:
        """Return the refusals for safeguards that are set where the run does not read them."""
        may_be_down_already = self._settings.get("way_out") or plan.resuming or plan.down
        if plan.todo not in RUN_ACTIONS or may_be_down_already:
            # They may keep an outage from beginning, but must not prolong one.
            return []
        return inventory.refuse_unread_safeguards(self._services[service.name], service.is_bound_live)

    def _add_next_command(self, service: ServiceFacts, plan: ServicePlan, found: list[Finding]) -> ServicePlan:
        """Return the ``plan`` with what to type next, with the choice of a way out, and with the files of both."""
        members = self._services[service.name]
        is_absent = self._settings["is_task_file_absent"]
        is_way_out = bool(self._settings.get("way_out"))
        advice = choose_next_command(service, plan, found)
        plan = plan._replace(next=task_files.require_files_of_advice(advice, members, service.record, is_absent))
        if is_way_out:
            plan = _as_way_out(service, plan, self._settings)
        plan = plan._replace(
            task_files=task_files.collect_task_files(members), task_file_options=service.request.task_file_options
        )
        return task_files.check_no_task_file_missing(plan, members, is_way_out, is_absent)

    def _note_unseen_services(self, name: str, plan: ServicePlan) -> list[Finding]:
        """Return the notes on other services that a migration might affect, and that the run cannot see."""
        notes = (
            unseen(self._not_playing, plan.version),
            note_services_of_unknown_keyspace(plan.view, self._neighbours.find_possible_duplicates(name)),
        )
        return [note for note in notes if note]


def _with_confirmation(service: ServiceFacts, members: list[FleetNode], settings: Settings) -> ServiceFacts:
    """Return the ``service`` with timelock_confirmed_down, which ends for a node once this run may have started it."""
    named = {name for member in members for name in member.get("confirmed_down", ())}
    if settings.get("is_automatic") or settings.get("own_run"):
        left_behind = {node.name for node in service.nodes if is_left_behind(service, node)}
        named.update(service.trusted_node_sources_record.get("confirmed_down", ()))
        named = {name for name in named if name in left_behind or name not in settings["playing"]}
    saved = get_saved_service_plan(settings["kept"], service.name)
    return mark_nodes_confirmed_down(service, named, ServicePlan.from_result(saved).confirmed_down if named else ())


def choice_of(name: str, settings: Settings) -> Choice:
    """What is asked for the service ``name``. A way out reads one for which it has no choice as status.yml does."""
    if settings.get("way_out"):
        return Choice(**(settings["choices"].get(name) or {}))
    options = ("direction", "repair", "rehearsal", "rename_to", "highest_issued", "repair_action")
    return Choice(
        **{option: settings.get(option) for option in options}, closes_store=bool(settings.get("closes_store"))
    )


def _as_way_out(service: ServiceFacts, plan: ServicePlan, settings: Settings) -> ServicePlan:
    """The ``plan`` with its ``choice``, which every reading makes anew.

    So a way out never begins with a service that another run has finished since the nodes were looked at.
    """
    way_out, choice = settings["way_out"], choose(settings["way_out"], service, settings["highest_issued"])
    plan = plan._replace(choice=choice and choice._asdict())
    is_at_rest = service.store_state and not (service.is_locked_by_live_run or status_of(plan)["alarming"])
    is_down_for_store = service.is_down and service.state is ServiceState.UNCLEAR and plan.refusals
    if choice is None and (service.record.has_unfinished_run or is_down_for_store or not is_at_rest):
        found = f"The store of {service.name} was invalidated, but not by its unfinished run."
        do = "Start no node by hand. Check that nobody else is migrating the service, and do what the status says."
        refusals = plan.refusals or plan.drifted or [Refusal("plan-stale", found, do).result()]
        return plan.copy_as_refused(refusals)
    if choice is None and service.request.starts_only and plan.todo == NOTHING:
        return plan  # The nodes have come up meanwhile.
    if choice is None:
        notes = note_on_choice(way_out, service, None)
        return plan._replace(todo=LEFT_ALONE, refusals=[], nodes_to_stop=[], diffs={}).copy_with_notes(notes)
    if plan.choice != settings["choices"].get(service.name):
        stale = Refusal("plan-stale", f"{service.name} changed during the plan.", "Wait until no other run is active.")
        return plan.copy_as_refused([stale.result()])
    return plan.copy_with_notes([*note_on_choice(way_out, service, choice), *plan.notes_as_findings])


def _limit(members: list[FleetNode], kept: SavedPlan | None) -> str:
    """The service's group, if that has just its nodes. Only the fleet's plan has looked, which is ``kept`` later."""
    saved = get_saved_service_plan(kept, members[0]["service"])
    known = members[0].get("group") or ServicePlan.from_result(saved).limit
    return known or ",".join(node["name"] for node in members)


def _request(node: FleetNode, settings: Settings, choice: Choice, reasons: dict, others: dict) -> OperatorRequest:
    """The request for the service of ``node``. ``others`` has the facts about the other services."""
    return OperatorRequest(
        **choice._asdict(),
        servers=tuple(settings["servers"]),
        is_new=node["is_new"] and choice.procedure.starts_embedded,
        migration=node["migration"],
        adopt_namespace=node["adopt_namespace"],
        **reasons,
        reverse_margin=node.get("reverse_margin", 0),
        resolve=settings["resolve"],
        take_over=settings["take_over"],
        holder_gone=settings["holder_gone"],
        holder_lives=settings["holder_lives"],
        is_young=settings["is_young"],
        refuse_suspended=settings["refuse_suspended"],
        server_version=settings["server_version"],
        **others,
    )


def _plays(members: list[FleetNode], settings: Settings) -> bool:
    return any(node["name"] in settings["playing"] for node in members)


def _identified(services: dict, stores: StoreSnapshots) -> dict:
    """For each service its namespace and what identifies its bound, None where unknown."""
    found = {}
    for name, members in services.items():
        config = next(filter(None, map(config_of, members)), {})
        found[name] = (config.get("namespace"), bound_of((stores.get(name) or {}).get("identity") or {}))
    return found
