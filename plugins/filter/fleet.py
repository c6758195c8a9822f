# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Small pure functions between the inventory and the modules."""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import time
from collections.abc import Mapping
from datetime import datetime
from functools import partial
from math import ceil
from pathlib import Path
from typing import cast
from urllib.parse import urlsplit

import yaml
from ansible.errors import AnsibleError, AnsibleFilterError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.yaml.dumper import AnsibleDumper
from ansible.utils.vars import load_extra_vars
from jinja2 import Undefined, UndefinedError

from ..module_utils.masking import MASK
from ..module_utils.node.managers.by_name import has_pid_file
from ..module_utils.node.managers.scripts import SLS_SCRIPT
from ..module_utils.planning import waves
from ..module_utils.planning.action_plan import MIGRATE
from ..module_utils.planning.checks import task_files
from ..module_utils.planning.confirmation import parse_node_names
from ..module_utils.planning.nodes import FleetNode
from ..module_utils.planning.outputs import document, status, steadiness, time_estimates, verdict
from ..module_utils.planning.outputs.plan_lines import format_plan_lines
from ..module_utils.planning.service_plan import ExpectedDurations, FleetPlan, RunPlan, ServicePlan, parse_service_plans
from ..module_utils.planning.waves import Waves
from ..module_utils.playbook_command import PlaybookCommand, Variable
from ..module_utils.procedures import arguments as step_arguments
from ..module_utils.procedures.arguments import collect_socket_snapshots
from ..module_utils.procedures.results import select_registered_results
from ..module_utils.procedures.table import (
    choose_service_procedures,
    get_planned_step_title,
    get_playbook_name,
    get_procedure_attributes,
    get_task_file_and_step_titles,
)
from ..module_utils.refusal import Refusal
from ..module_utils.report.handover_report import earlier_reports
from ..module_utils.report.outcome import ends_of
from ..module_utils.run import journal
from ..module_utils.server import configuration
from ..module_utils.snapshot import NodeSnapshot
from ..module_utils.stored_command import read_command
from ..module_utils.typed_values import is_count
from ..plugin_utils.inventory.option_types import TYPED_OPTIONS, convert_option, read_option
from ..plugin_utils.inventory.options import refuse_options, unread
from ..plugin_utils.inventory.task_variables import add_task_variables, read_without_task
from ..plugin_utils.output.call_secrets import mask_secrets_in_result
from ..plugin_utils.output.command_line import (
    add_omitted_options_field,
    build_playbook_command,
    describe_options_to_add,
    format_command_hint,
    list_plan_file_options,
)
from ..plugin_utils.output.maker import made_by, now

SERVICE_VARIABLES = (
    "atlasdb_version",
    "atlasdb_service_manager",
    "atlasdb_config_root",
    "atlasdb_runtime_config_root",
    "atlasdb_service_is_new",
    "timelock_adopt_namespace",
    "timelock_accept_unproven",
    "timelock_accept_identity",
    "timelock_accept_start_risk",
    "timelock_accept_jump",
    "timelock_accept_old_namespace",
    "timelock_ignore_sessions",
    "timelock_kvs_known_clients",
    "timelock_kvs_poolers",
    "timelock_migration",
)
"""Variables that belong to a service: its nodes must not differ in them."""


def server_urls(hosts, hostvars, protocol, port, context_path):
    """The base URL of each TimeLock server. A setting in which the inventory's servers differ is each one's own."""
    urls, own, seen = [], {host: read_without_task(hostvars, host) for host in hosts}, add_task_variables(hostvars)
    common = ("timelock_protocol", "timelock_port", "timelock_context_path")
    differing = [name for name in common if len({str(_Readable(one).get(name)) for one in own.values()}) > 1]
    for host in hosts:

        def said(name, otherwise, host=host, variables=seen[host]):
            try:
                return _read(own[host] if name in differing and name in own[host] else variables, name)
            except KeyError:
                return otherwise
            except AnsibleError as error:
                raise AnsibleFilterError(
                    f"{name} of {host} cannot be read: {error}. Correct it in the inventory."
                ) from error

        address = str(said("timelock_server_address", None) or said("ansible_host", host)).strip("[]")
        address = f"[{address}]" if ":" in address else address
        path = str(said("timelock_context_path", context_path) or "").strip("/")
        own_port = convert_option("timelock_port", said("timelock_port", port))
        base = f"{said('timelock_protocol', protocol)}://{address}:{own_port}"
        urls.append(f"{base}/{path}" if path else base)
    return urls


def base_urls(said, protocol):
    """The URLs that timelock_server_urls names, as they are written into a configuration."""
    urls = said.split(",") if isinstance(said, str) else said or []
    return [_base_url(url, protocol) if isinstance(url, str) else url for url in urls if url]


_HOST_AND_PORT = re.compile(r"(\[[0-9A-Fa-f:.]+\]|[\w.-]+):[0-9]+(/|\Z)")
_LOGIN_OR_QUERY = re.compile(r"^.+(?=@)|(?<=[?#]).+", re.DOTALL)


def _base_url(said, protocol):
    """Add ``protocol`` to a bare host with a port. A host without either is ambiguous, and gets none.

    The plan refuses a URL with a login or a query, and its report has the URL. So these parts are masked.
    """
    scheme, found, rest = said.strip().rstrip("/").partition("://")
    if found:
        return f"{scheme.lower()}://{_LOGIN_OR_QUERY.sub(MASK, rest)}"
    scheme = _LOGIN_OR_QUERY.sub(MASK, scheme)
    return f"{protocol}://{scheme}" if _HOST_AND_PORT.match(scheme) else scheme


def endpoints(urls):
    """HOST:PORT of each URL, where a client's connection to it would lead."""
    found = []
    for url in urls:
        parts = urlsplit(url)
        found.append(f"{parts.hostname}:{parts.port or (443 if parts.scheme == 'https' else 80)}")
    return found


def beside_inventory(name, folder, sources, read_again=False):
    """The path of an output folder beside the inventory, which is in ``folder``.

    If ``folder`` is part of an inventory, the name gets a leading dot: Ansible parses every other file there as
    inventory, and may fail to start. Elsewhere a folder from an earlier run keeps its path; with ``read_again`` it
    always does.
    """
    plain, hidden = os.path.join(folder, name), os.path.join(folder, f".{name}")
    is_inventory = any(Path(folder).resolve().is_relative_to(Path(source).resolve()) for source in sources)
    if os.path.isdir(plain) and (read_again or not is_inventory):
        return plain
    return hidden if is_inventory or os.path.isdir(hidden) else plain


def fleet_nodes(hosts, hostvars) -> list[FleetNode]:
    """Each node's inventory settings and look, as input for fleet_plan."""
    nodes: list[FleetNode] = []
    seen = add_task_variables(hostvars)
    for host in hosts:
        given = seen[host]
        variables = _Readable(given)
        nodes.append(
            {
                "name": host,
                "service": _service(variables),
                "host": _text(variables, "ansible_host") or host,
                "port": str(variables.get("ansible_port") or 22),
                "is_local": step_arguments.is_local_connection(variables),
                "config_path": _text(variables, "atlasdb_config_path"),
                "runtime_path": _text(variables, "atlasdb_runtime_config_path"),
                "unit": _text(variables, "atlasdb_service_unit"),
                **_of_manager(variables),
                "adopt_namespace": read_option(variables, "timelock_adopt_namespace"),
                "accept_unproven": str(variables.get("timelock_accept_unproven") or ""),
                "accept_identity": str(variables.get("timelock_accept_identity") or ""),
                "accept_start_risk": str(variables.get("timelock_accept_start_risk") or ""),
                "accept_jump": str(variables.get("timelock_accept_jump") or ""),
                "accept_old_namespace": str(variables.get("timelock_accept_old_namespace") or ""),
                "reverse_margin": _read_reverse_margin(variables),
                "confirmed_down": parse_node_names(variables.get("timelock_confirmed_down")),
                "migration": str(variables.get("timelock_migration", "manual")),
                "is_new": read_option(variables, "atlasdb_service_is_new"),
                **_task_files(host, given, hostvars),
                "variables": {
                    **{name: _spell(variables, name) for name in SERVICE_VARIABLES},
                    "atlasdb_kvs_new_login": str(_Readable(_new_login(variables)).get("username", "")),
                },
                "look": _without_secrets(_look(variables, given)),
            }
        )
    return nodes


def _read_reverse_margin(variables: Mapping) -> int:
    """Return timelock_reverse_margin; 0 if it is no number, which the check of the options refuses."""
    margin = read_option(variables, "timelock_reverse_margin")
    return margin if is_count(margin) else 0


def _task_files(host: str, given: Mapping, hostvars: Mapping) -> FleetNode:
    """Return the hooks and clean-up among the variables ``given`` to a host. ``hostvars`` lack those of playbooks."""
    named, variables = {}, _Readable(given)
    for name in filter(given.__contains__, task_files.TASK_FILE_OPTIONS):
        # A name that is made of facts cannot be read for a node that is lost.
        if variables.get(name) or name not in variables or name in load_extra_vars(DataLoader()):
            named[name] = _text(variables, name)
    if not named:
        return {}
    plain = _Readable(read_without_task(hostvars, host))
    own = [name for name, path in named.items() if path and path != _text(plain, name)]
    return {"task_files": named, "set_by_playbook": own}


def _read(variables, name):
    """The value of a host variable. Raises KeyError if it is unset, and AnsibleFilterError if it is unreadable.

    Inside a template, an unreadable variable is an undefined value that raises only when used. So is an item of a list.
    """
    try:
        value = variables[name]
        if isinstance(value, Undefined) or name in (*SERVICE_VARIABLES, "timelock_confirmed_down"):
            str(value)
    except UndefinedError as error:
        raise AnsibleFilterError(unread(error)) from error
    return value


class _Readable(Mapping):
    """A host's variables without the unreadable ones, such as a template that uses an undefined variable.

    Such a host must not prevent the plan: its look has already failed.
    """

    def __init__(self, variables):
        self._variables = variables

    def __getitem__(self, name):
        try:
            return _read(self._variables, name)
        except AnsibleError as error:
            raise KeyError(name) from error

    def __iter__(self):
        return iter(self._variables)

    def __len__(self):
        return len(self._variables)


def _without_secrets(look: Mapping) -> NodeSnapshot:
    return cast(NodeSnapshot, {key: value for key, value in look.items() if key not in ("kvs", "content")})


def _look(variables, given):
    """The look at the node. If a bad option kept Ansible from starting the look, the result names that option."""
    look = variables.get("atlasdb_look") or {}
    if not look.get("failed") or look.get("code"):
        return look
    try:
        refuse_options({name: name for name in given}, partial(_read, given))
        if "atlasdb_config_path" not in given:
            raise Refusal("inventory-vars-invalid", "atlasdb_config_path is not set.", _SET_IT)
    except Refusal as refusal:
        return {**look, **refusal.result()}
    return look


_SET_IT = "Set it for the service's group, in a file of variables that Ansible reads for this host."


def _service(variables):
    """The service's name; empty if YAML has read an unquoted name as a number or a date."""
    name = variables.get("atlasdb_service_name")
    return name if isinstance(name, str) else ""


def _of_manager(variables) -> FleetNode:
    """The settings that the service manager uses besides the unit. Unused ones are empty, even if they are set."""
    manager = variables.get("atlasdb_service_manager") or "systemd"
    # Two users, or two supervisords, may each have a service of one name. A command's arguments may hold a secret.
    user, command = (_text(variables, f"atlasdb_manager_{what}") for what in ("user", "command"))
    other = f" of manager {hashlib.sha256(command.encode()).hexdigest()[:6]}" if command else ""
    return {
        **(_of_workload(variables) if manager == "kubernetes" else {}),
        "whose_manager": (f" of {user}" if user else "") + other,
        "pid_file": _text(variables, "atlasdb_pid_file") if has_pid_file(manager) else "",
        "start_command": _command(variables, manager, "start"),
        "stop_command": _command(variables, manager, "stop"),
    }


def _of_workload(variables: Mapping) -> FleetNode:
    """A workload is a machine of its own, although Ansible's connection to it is local."""
    context, namespace = (_text(variables, f"atlasdb_kubernetes_{name}") for name in ("context", "namespace"))
    workload = "/".join(filter(None, (context, namespace, _text(variables, "atlasdb_service_unit"))))
    return {"workload": workload, "viewpoint": [context, namespace], "is_local": False}


def _command(variables: Mapping, manager: str, verb: str) -> str:
    """The command that starts or stops the node; empty if the manager does that by a unit's name."""
    if manager == "sls" and (folder := _text(variables, "atlasdb_service_unit")):
        return f"{os.path.join(folder, SLS_SCRIPT)} {verb}"
    return _text(variables, f"atlasdb_{verb}_command") if manager == "command" else ""


def _text(variables, name):
    """A variable as text, even a number such as 42. A list gives no text, and the look at the node refuses it."""
    value = variables.get(name)
    return "" if value is None or isinstance(value, (bool, list, Mapping)) else str(value)


def _spell(variables: Mapping, name: str) -> str:
    """Return a variable as text in which nodes can be compared: yes on one and true on another are the same."""
    if name in TYPED_OPTIONS and name in variables:
        return str(read_option(variables, name))
    return str(variables.get(name, ""))


def _new_login(variables):
    """The fence's login; empty if it is malformed, which the look at the node refuses."""
    given = variables.get("atlasdb_kvs_new_login")
    return given if isinstance(given, Mapping) and {*given} == {"username", "password"} else {}


def fleet_stores(hosts, hostvars):
    """The key-value service of each service, as one of its nodes was found to use it, for fleet_plan."""
    stores, seen = {}, add_task_variables(hostvars)
    for host in hosts:
        variables = _Readable(seen[host])
        service, look = _service(variables), variables.get("atlasdb_look") or {}
        if service and (kvs := look.get("kvs")) and service not in stores:
            login, given = _new_login(variables), variables.get("timelock_ignore_sessions") or []
            stores[service] = {
                "service": service,
                "kvs": kvs,
                "ignore_sessions": [given] if isinstance(given, Mapping) else given,
                "known_clients": variables.get("timelock_kvs_known_clients") or [],
                "poolers": variables.get("timelock_kvs_poolers") or [],
                **({"new_login": dict(login)} if login else {}),
            }
        for own in look.get("content", {}).get("logins", ()):
            stores[service].setdefault("logins", []).append({**own, "node": host})
    return list(stores.values())


def released_locks(results: list, nodes: list) -> dict:
    """What became of the lock of each service of the ``nodes``, from the ``results`` of a loop over their stores."""
    said = {result["item"]["service"]: result["msg"] for result in results}
    unread = sorted({node["service"] for node in nodes} - {*said})
    lost = Refusal(
        "node-unreachable",
        "No node could be read, so the store's address is unknown.",
        "Make the service's nodes reachable. The status shows why Ansible cannot reach them.",
    )
    lines = [f"{service}: {msg}" for service, msg in {**said, **dict.fromkeys(unread, lost)}.items()]
    return {"lines": lines, "all_are_free": not unread and all("epoch" in result for result in results)}


def host_looks(results: list, hostvars: Mapping) -> list:
    """The sockets of the stores' hosts. The probe of a host with an unreadable file of variables has failed."""
    hosts = [item["item"] for result in results for item in result.get("results") or []]
    return collect_socket_snapshots(results, {host: _Readable(read_without_task(hostvars, host)) for host in hosts})


def known_so_far(settings: Mapping, hostvars: Mapping) -> dict:
    """A service's settings, and what its preparation has found out until now."""
    return step_arguments.build_service_context(settings, [hostvars[node] for node in settings["nodes"]])


def node_results(settings: Mapping, hostvars: Mapping) -> dict:
    """The task results of each node of a service, and the nodes' looks at the hosts of its store."""
    nodes = [hostvars[node] for node in settings["nodes"]]
    looks = step_arguments.collect_database_host_sockets(settings, nodes, hostvars)
    return {**step_arguments.build_node_results(settings, nodes), "host_looks": looks}


def service_waves(services, per_wave, side_by_side=1, forks=None):
    """The order of the hosts and the sizes of the batches, in whole services."""
    try:
        return waves.waves(services, per_wave, convert_option("timelock_side_by_side", side_by_side), forks)
    except ValueError as error:
        raise AnsibleFilterError(str(error)) from error


def expected_times(services: dict, batches: Waves, folder: str, hostvars: Mapping) -> ExpectedDurations:
    """The expected durations, from the reports in ``folder`` and the restart times in the inventory."""
    seen, plans = add_task_variables(hostvars), parse_service_plans(services)
    restarts = {
        name: read_option(seen[plan.coordinator], "atlasdb_restart_seconds")
        for name, plan in plans.items()
        if plan.todo == MIGRATE
    }
    together = {
        name
        for name, way in choose_service_procedures(services, repair=False).items()
        if way == MIGRATE and read_option(seen[plans[name].coordinator], "timelock_start_together")
    }
    probes = {name: seen[plan.coordinator].get("atlasdb_look", {}).get("probe") for name, plan in plans.items()}
    workloads = {
        name: time_estimates.PodTiming.from_workload((probe or {}).get("workload") or {})
        for name, probe in probes.items()
    }
    reports, moment = earlier_reports(folder), datetime.fromisoformat(now())
    moving = (plan for plan in plans.values() if plan.procedure.changes_timestamp_source)
    steady = max((read_option(seen[plan.coordinator], "timelock_steady_seconds") for plan in moving), default=0)
    return time_estimates.estimate_durations(services, batches, reports, restarts, moment, together, workloads, steady)


def failed_services(facts, services, lost, wave=()):
    """The names of localhost's facts that mark the services that this run tried and failed to migrate.

    A service also counts if its coordinator is ``lost`` (dropped from the play): no host may be left to set its fact.
    So does one whose coordinator has not come back from a hook. Services with a host in the present ``wave`` do not
    count, since all of a wave begin.
    """
    failed = {name for name in facts if re.fullmatch("timelock_failed_[0-9]+", name) and facts[name]}
    in_hook = [name for name in facts if re.fullmatch("timelock_in_hook_[0-9]+", name) and facts[name]]
    failed |= {name.replace("in_hook", "failed") for name in in_hook}
    plans = parse_service_plans(services).values() if lost or failed else ()
    failed |= {f"timelock_failed_{one.number}" for one in plans if one.coordinator in lost}
    return sorted(failed - {f"timelock_failed_{one.number}" for one in plans if one.coordinator in wave})


def run_verdict(plan: RunPlan, hostvars, journal_path, check_mode, playbook="migrate.yml", called_with=None):
    """How the run ended for each service."""
    voices = {name: _voice(service, hostvars) for name, service in parse_service_plans(plan["services"]).items()}
    lines = []
    # Without the journal, the verdict is the same but has no times.
    with contextlib.suppress(OSError):
        lines = journal.read(journal_path)
    times = ends_of(journal.by_service(lines), plan["services"], os.path.dirname(journal_path))
    seen = add_task_variables(hostvars)
    terminal = verdict.Terminal(
        _build_own_command(playbook, called_with or {}), build_playbook_command, format_command_hint,
        describe_options_to_add(), lambda service: _text(_Readable(seen[service.coordinator]), "timelock_rename_to"),
        get_planned_step_title,
    )  # fmt: skip
    return verdict.verdict(plan, voices, times, check_mode, _reading(plan, hostvars), terminal)


def _build_own_command(playbook: str, called_with: Mapping[str, object]) -> PlaybookCommand:
    """Return the command that repeats this run. A variable in ``called_with`` that is None is not part of it."""
    variables = [Variable(name, str(value)) for name, value in called_with.items() if value is not None]
    # The roles give a bare name. A caller of the filter run_verdict may give options too, as released roles did.
    command = (read_command(playbook) or PlaybookCommand(playbook)).with_options(*variables)
    # A plan file is for a plain migration.
    return command if command.options else command.with_options(*list_plan_file_options(command.playbook))


def _format_command_of_plan(command: PlaybookCommand, purpose: str) -> list[str]:
    options = (*list_plan_file_options(command.playbook), *command.options)
    return format_command_hint(PlaybookCommand(command.playbook, options), purpose)


def to_type(playbook: str, purpose: str) -> list[str]:
    """The two lines that tell the operator to type a ``playbook``, which may have options, for a ``purpose``."""
    command = read_command(playbook)
    return format_command_hint(command, purpose) if command else [f"{purpose}, type:", playbook]


def last_reading(plan: RunPlan, hostvars: Mapping) -> dict:
    """The ``nodes`` to read at the end of a run, the ``seconds`` to wait before, and whether it ``is_urgent``."""
    services = {name: ServicePlan.from_result(plan["services"][name]) for name in verdict.to_read_again(plan)}
    voices = {name: _voice(service, hostvars) for name, service in services.items()}
    seconds = steadiness.get_seconds_until_uptime_reached(voices, time.time())
    nodes = [node for service in services.values() for node in service.nodes]
    return {"nodes": nodes, "seconds": ceil(seconds), "is_urgent": steadiness.has_unrestored_failed_service(voices)}


def _reading(plan: RunPlan, hostvars: Mapping) -> dict | None:
    """The last reading, if this run has taken one. A service that it lacks could not be read."""
    kept = hostvars["localhost"].get("timelock_last_reading") or {}
    if kept.get("run_id") != plan["run_id"]:
        return None
    return {name: kept["services"].get(name) for name in verdict.to_read_again(plan)}


def _voice(service: ServicePlan, hostvars):
    """The recorded outcome of a service, from its own play if it had one, else from the run's play."""
    played = hostvars[service.coordinator].get("timelock_played")
    return mask_secrets_in_result(
        verdict.recorded_results(service, hostvars) if played is None else played.get("voice", {})
    )


def fleet_status(plan: FleetPlan):
    """Where every service is now, and what to type."""
    return status.fleet_status(plan, build_playbook_command, describe_options_to_add())


def run_document(plan, kind):
    """The plan as a document of that kind, in the format that other programs read."""
    return add_omitted_options_field(
        document.document(kind, plan, now(), made_by(), command_for=build_playbook_command)
    )


def server_configuration(cluster, member, is_new, keystore_password):
    """The text of a TimeLock server's configuration file."""
    try:
        wanted = configuration.configuration(cluster, member, bool(is_new), str(keystore_password))
    except Refusal as refusal:
        raise AnsibleFilterError(str(refusal)) from refusal
    # Ansible's dumper is needed, since its variables are not plain strings.
    text = yaml.dump(wanted, Dumper=AnsibleDumper, sort_keys=False)
    if yaml.safe_load(text) != wanted:
        raise AnsibleFilterError("The generated configuration changes when it is parsed as YAML.")
    return f"# Written by the role atlasdb.timelock.timelock_server.\n{text}"


class FilterModule:
    """The filters of the collection."""

    def filters(self):
        by_own_name = (
            server_urls, base_urls, beside_inventory, endpoints, fleet_nodes, fleet_stores, released_locks, host_looks,
            known_so_far, node_results, service_waves, expected_times, failed_services, run_verdict, last_reading,
            fleet_status, run_document, server_configuration, to_type,
        )  # fmt: skip
        return {
            **{function.__name__: function for function in by_own_name},
            "registered_results": select_registered_results,
            "handover_steps": get_task_file_and_step_titles,
            "service_ways": choose_service_procedures,
            "called_as": get_playbook_name,
            "get_procedure": get_procedure_attributes,
            "plan_lines": partial(format_plan_lines, to_type=_format_command_of_plan),
        }
