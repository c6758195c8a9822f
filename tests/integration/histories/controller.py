# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of a playbook in the simulated world: each module of the roles is the product's own Python."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import sys
import time
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest import mock

from ansible_collections.atlasdb.timelock.plugins.action import client_config, client_config_info
from ansible_collections.atlasdb.timelock.plugins.filter import calls, fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils import addresses, proofs
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config import node_facts
from ansible_collections.atlasdb.timelock.plugins.module_utils.gate import (
    bound_rules,
    changes,
    epochs,
    live_bound,
    recording,
    restores,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import hold_check, module_base
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import (
    fleet_plan,
    kvs_sessions_info,
    node_info,
    node_offline,
    node_online,
    node_stage,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning import (
    fleet as fleet_planner,
    internal_errors,
    next_command,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.action_plan import RUN_ACTIONS
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.failed_services import (
    format_plain_command_hint,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.playbook_command import format_command
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.arguments import (
    collect_database_host_sockets,
    gather_step_arguments,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.handover_check import handover_check
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.handover_step import handover_step
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.run import journal, operation
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores import interface, opening
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra import store as cassandra, thrift, trial
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock import cluster
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.servers import parse_server
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions import task_caller
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.proving_action import ProvingAction
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import command_line

from .machine import Machine, PowerCut
from .playbooks import Interpreter, arguments_of
from .servers import Cassandra, Store, TimeLock, list_sockets
from .templates import DRAWN, ENVIRONMENT
from .world import CASSANDRA, CONFIG, POOLED, SERVICE, Violation

MACHINE = Machine()
_NODE_MODULES = {
    module.__name__.rpartition(".")[2]: module.OPERATION
    for module in (node_info, node_offline, node_online, node_stage)
}
_UNREACHABLE = {"unreachable": True, "changed": False, "msg": "No route to host"}
_ONLY_OUTPUT = ("say", "node_facts")
_LOCKING_ACTIONS = ("client_config", "node_offline", "node_online")
_GROUPS = {CASSANDRA: "cassandra_nodes", POOLED: "postgres_poolers"}
_INVENTORY = {
    "atlasdb_service_name": SERVICE, "atlasdb_config_path": CONFIG, "atlasdb_version": "0.905.0",
    "timelock_client_ssl": {"trustStorePath": "/srv/orders/trust.jks"},
    "timelock_report_dir": "timelock-reports", "timelock_store_timeout": 4, "timelock_session_wait": 2,
    "ansible_forks": 5,
}  # fmt: skip
_RULES_OF_GATE = (
    changes.decide_write, changes.check_start, recording.require_transition, epochs.require_permit,
    bound_rules.require_handover_of_bound, live_bound.decide_live_bound, bound_rules.require_embedded_service,
    restores.require_may_lock,
)  # fmt: skip
ENVIRONMENT.filters.update(
    (f"atlasdb.timelock.{name}", function)
    for name, function in {**fleet.FilterModule().filters(), **calls.FilterModule().filters()}.items()
)
ENVIRONMENT.filters["atlasdb.timelock.expected_times"] = lambda *_: {"outage_seconds": {}, "lines": []}


class Killed(BaseException):
    """The controller has died."""


class _Clock:
    """Stands in for the module time. A sleep takes at least two seconds, which keeps loops that poll short."""

    run = None
    strftime, strptime = staticmethod(time.strftime), staticmethod(time.strptime)

    def time(self):
        return MACHINE.world.now

    monotonic = time

    def gmtime(self):
        return self.date().timetuple()

    def date(self):
        return datetime.fromtimestamp(self.time(), UTC)

    def sleep(self, seconds):
        if self.run.list_ready():
            self.run.run_pending()
        elif seconds:
            MACHINE.world.pass_time(max(seconds, 2))


CLOCK = _Clock()


def _with_defaults(spec, arguments):
    """Return the ``arguments`` as Ansible's validation would, which takes longer than a whole step."""
    found = dict(arguments)
    for name, option in spec.items():
        value = found.get(name)
        if value is None:
            found[name] = option.get("default")
        elif "options" in option and name != "service":
            inner = functools.partial(_with_defaults, option["options"])
            found[name] = list(map(inner, value)) if isinstance(value, list) else inner(value)
    assert len(found) == len(spec), f"unknown options: {found.keys() - spec.keys()}"
    return found


def _remembering(function, key_of):
    results = {}

    def remembered(*arguments, **named):
        key = key_of(*arguments, **named)
        if key not in results:
            results[key] = function(*arguments, **named)
        return results[key]

    return remembered


def _parsing_once():
    """Return replacements that parse and edit each configuration once. There are only some hundred different ones."""

    def key_of(node, *arguments, **named):
        given = [getattr(argument, "install_text", argument) for argument in arguments]
        return node.install, node.former, repr((node._options, given, named))

    names = ("read", "transformed", "anew", "own_digest")
    return [(node_facts.NodeConfig, name, _remembering(getattr(node_facts.NodeConfig, name), key_of)) for name in names]


def _noting_refusal(rule):
    """Return the gate's ``rule``, which tells the current run when it refuses."""

    def noting(*arguments):
        try:
            outcome = rule(*arguments)
        except Refusal as refusal:
            CLOCK.run.refused_by_gate.append((CLOCK.run.step, refusal))
            raise
        CLOCK.run.refused_by_gate += [(CLOCK.run.step, outcome)] * isinstance(outcome, Refusal)
        return outcome

    return noting


def _advise_if_shown(service, plan, findings):
    """Choose the next command only for a plan whose advice a screen shows. That halves the time of a run."""
    is_shown = CLOCK.run.shows_advice(plan)
    return next_command.choose_next_command(service, plan, findings) if is_shown else next_command.NextCommandAdvice()


def _is_on_this_controller(holder):
    """No two runs overlap, so the holder of a lock is dead. Only its own machine can see that."""
    return holder["host"] == MACHINE.world.controller


def _deny_console(*_arguments, **_named):
    raise Refusal("kvs-denied", "The login is not among the pooler's stats_users.")


def replace_in(modules, functions, wrap):
    """Return the replacements that give the ``modules`` each of these ``functions`` as ``wrap`` makes it."""
    return [
        (module, function.__name__, wrap(function))
        for function in functions
        for module in modules
        if vars(module).get(function.__name__) is function
    ]


def list_product_modules(folder=""):
    return [module for name, module in sys.modules.items() if name.startswith(f"{proofs.__package__}.{folder}")]


@contextlib.contextmanager
def simulating():
    """Within this block, the product reaches the world of the current Run in place of the real one."""
    product = list_product_modules()
    assert hold_check in product, "node_offline imports it late, and it must get the clock too"
    replacements = [
        *MACHINE.replacements(),
        *_parsing_once(),
        *replace_in(
            product, (parse_server, addresses.split, addresses.spelled, dataclasses.fields), functools.lru_cache(4096)
        ),
        *replace_in([module for module in product if ".gate" not in module.__name__], _RULES_OF_GATE, _noting_refusal),
        (fleet_planner, "choose_next_command", _advise_if_shown),
        (command_line, "find_ansible_environment", lambda _folders: []),
        *((module, "time", CLOCK) for module in (*product, fleet) if getattr(module, "time", None) is time),
        *((module, "boot_id", lambda: "boot") for module in (proofs, fleet_plan)),
        *((module, "holder_gone", _is_on_this_controller) for module in (task_caller, fleet_plan)),
        (
            task_caller,
            "holder_of_worker",
            lambda _run: {"user": "operator", "host": MACHINE.world.controller, "since": f"{CLOCK.date():%FT%TZ}"},
        ),
        (internal_errors, "refuse_for_exception", _report_crash),
        (journal, "read", lambda _path: []),
        (opening, "PostgresStore", lambda _kvs: Store(MACHINE.world)),
        (cassandra, "CassandraConnection", lambda _kvs: Cassandra.of(MACHINE.world)),
        (trial, "CassandraConnection", lambda kvs, **_where: Cassandra.of(MACHINE.world).as_the_service(kvs)),
        (thrift, "check_same_cluster", lambda *_: []),
        *((module, "read_pgbouncer_connections", _deny_console) for module in (fleet_plan, kvs_sessions_info)),
        (cluster, "TimeLock", lambda urls, **_options: TimeLock(MACHINE.world, urls)),
        (operation, "ArgumentSpecValidator", lambda spec, **_rules: spec),
        (fleet_plan, "ThreadPoolExecutor", lambda _size: contextlib.nullcontext(SimpleNamespace(map=map))),
        *(
            (client_config_info, name, lambda *_: None)
            for name in ("build_default_reachability_request", "get_or_retest_reachability", "check_login_from_node")
        ),
        (fleet, "add_task_variables", lambda hostvars: hostvars),
        (fleet, "_Readable", lambda variables: variables),
        (fleet, "format_command_hint", format_plain_command_hint),
        (fleet, "build_playbook_command", format_command),
    ]
    with contextlib.ExitStack() as stack:
        for holder, name, replacement in replacements:
            stack.enter_context(mock.patch.object(holder, name, replacement))
        yield


class _Exit(Exception):
    """A node's module has ended, with its result."""


def _exit(**result):
    raise _Exit(result)


class Run(Interpreter):
    """A run with further ``variables``. ``before_call(run)`` may bring faults before each call to the world.

    A fault may set ``fate``, which is then given the call in place of making it.
    """

    def __init__(self, world, variables, before_call):
        world.runs += 1
        common = {**_INVENTORY, "timelock_server_urls": world.servers, DRAWN: world.runs}
        common |= {"atlasdb_service_ports": world.named_ports, **variables}
        world.stopped_in_turn = None
        nodes = {host.name: {**common, "ansible_host": f"127.0.1.{host.number}"} for host in world.listed}
        self._store_hosts, group = {host.name: host for host in world.store_hosts}, _GROUPS.get(world.setup)
        super().__init__(nodes, {group: list(self._store_hosts)} if group else {})
        self.world, self._before_call, self._hosts = world, before_call, {host.name: host for host in world.listed}
        self.step = self.module = self.target = self.fate = self.reported_verdict = None
        self._effects, self.refused_by_gate, self.wants_advice = [], [], True
        MACHINE.world, CLOCK.run = world, self

    def perform(self, task, host, value_of):
        if task.action in _ONLY_OUTPUT:
            return {}
        step, arguments = value_of("timelock_step"), arguments_of(task, value_of)
        self.step = step if isinstance(step, str) else None
        is_rolling = self.step == "node_by_node"
        self.world.stopped_in_turn = (self.world.stopped_in_turn or []) if is_rolling else None
        if task.action in ("node_offline", "node_online"):
            return self._prove_on_node(task.action, host, arguments)
        if task.action == "kvs_sockets_info":
            return self._call(task.action, None, functools.partial(self._list_sockets, value_of("item")))
        return getattr(self, f"_{task.action}")(host, arguments)

    def must_wait(self, task, host):
        return task.action in _LOCKING_ACTIONS and self._hosts[host].is_locked

    def shows_advice(self, plan):
        """Return whether a screen shows the next command of this ``plan``: that of a refusal, or of a last reading."""
        known = self.hostvars["localhost"]
        is_first = "timelock_plan" not in known and self.playbook != "status.yml"
        return self.wants_advice and not self.step and not (is_first and plan.todo in RUN_ACTIONS)

    def _list_sockets(self, name):
        host = self._store_hosts[name]
        return {**list_sockets(self.world, host), "taken": proofs.stamp_now()} if host.has_ssh else dict(_UNREACHABLE)

    def _fail(self, _host, arguments):
        return {"failed": True, **arguments}

    def _handover_report(self, _host, arguments):
        self.reported_verdict = arguments.get("verdict")
        return {}

    def _wait_steady(self, _host, arguments):
        self.world.pass_time(arguments["seconds"])
        return {}

    def _call(self, module, target, make):
        """Return the result of ``make``, a call of ``module`` on the host ``target`` or else on the servers."""
        self.module, self.target = module, target
        self._before_call(self)
        self.world.pass_time(0.05)
        fate, self.fate = self.fate, None
        return fate(make) if fate else make()

    def lost_answer(self):
        """Return what the controller gets if the answer to the current call is lost."""
        if self.target:
            return dict(_UNREACHABLE)
        if self.module.startswith("timelock"):
            return Refusal("timelock-unreachable", "The connection was reset.").result()
        return interface.unseen(Refusal(interface.STORE_AWAY, "The connection was reset.")).result()

    def _journalled(self, host, module, _arguments, perform, step=None):
        result = perform()
        if module in journal.EFFECTS:
            who = {"run": "", "service": SERVICE, "node": host, "step": step or self.step}
            line = {"time": CLOCK.date().isoformat(), **journal.entry(journal.EFFECTS[module], who, result)}
            self._effects += journal.short([line], SERVICE)
        return result

    # On the controller.

    def _caller(self, host):
        def run(call):
            make = functools.partial(
                operation._run, call.function, _with_defaults(call.validator, call.arguments), False
            )
            return make() if call.module in ("fleet_plan", "handover_check") else self._call(call.module, None, make)

        around = functools.partial(self._journalled, host)
        return task_caller.JournalingOperationCaller(
            False, SimpleNamespace(around=around, life_sign=dict, summary=self._effects.copy), run
        )

    def _without_crash(self, result):
        if result.get("failed") and "code" not in result and self.world.has_true_record:
            raise Violation(f"the product has crashed in {result['msg']}", result.get("exception", ""))
        return result

    def _handover_step(self, host, arguments):
        settings = self.hostvars[host]["timelock_settings"]
        nodes = [self.hostvars[node] for node in settings["nodes"]]
        registered = gather_step_arguments(settings, nodes, [])
        registered["host_looks"] = collect_database_host_sockets(settings, nodes, self.hostvars)
        return self._without_crash(handover_step(arguments, self._caller(host), registered))

    def _fleet_plan(self, host, arguments):
        arguments = {**arguments, "nodes": [{**node, "group": SERVICE} for node in arguments["nodes"]]}
        return self._without_crash(operation.attempt(fleet_plan.fleet_plan, arguments, self._caller(host)))

    def _handover_check(self, host, arguments):
        arguments = {**arguments, "that": [arguments["that"]]}
        return self._without_crash(operation.attempt(handover_check, arguments, self._caller(host)))

    # On a node.

    def _on_node(self, name, module, arguments, _task_vars=None):
        host, work = self._hosts[name], _NODE_MODULES[module]
        params = _with_defaults(work.argument_spec, arguments)
        ansible = SimpleNamespace(params=params, check_mode=False, exit_json=_exit, fail_json=_exit)

        deaths = host.deaths if host.is_on else None

        def make():
            if host.is_locked and module != "node_info":
                # Only a late call gets here. It waits for the node's lock, so it is still under way.
                self.world.late.append(make)
                return dict(_UNREACHABLE)
            outer, before = (MACHINE.host, MACHINE.permit), (dict(host.files), host.client)
            MACHINE.host, MACHINE.permit = host, params.get("handover")
            try:
                if host.is_reachable and host.deaths == deaths:
                    module_base.run_module(ansible, functools.partial(work.work, ansible))
            except _Exit as ended:
                return ended.args[0] if host.is_reachable else dict(_UNREACHABLE)
            except PowerCut:
                host.is_on, host.client, host.deaths = False, None, host.deaths + 1
            finally:
                (MACHINE.host, MACHINE.permit), MACHINE.renames_until_power_cut = outer, None
                _check_call(host, module, params, has_changed=before != (host.files, host.client))
            return dict(_UNREACHABLE)

        return self._call(module, host, make)

    def _node_info(self, host, arguments):
        return self._on_node(host, "node_info", arguments)

    def _act_as(self, action, host, arguments):
        plugin = object.__new__(action.ActionModule)
        plugin.on_node, plugin.rendering = functools.partial(self._on_node, host), lambda *_: {}
        try:
            return plugin.act(_with_defaults(plugin.argument_spec, arguments), {})
        except Refusal as refusal:
            return refusal.result()

    def _client_config_info(self, host, arguments):
        return {"taken": proofs.stamp_now(), **self._act_as(client_config_info, host, arguments)}

    def _client_config(self, host, arguments):
        return self._act_as(client_config, host, arguments)

    def _prove_on_node(self, module, host, arguments):
        began = proofs.stamp_now()
        result = self._journalled(host, module, arguments, functools.partial(self._on_node, host, module, arguments))
        taken = proofs.later_stamp(began, result.get(ProvingAction.elapsed, 0))
        action = SimpleNamespace(_task=SimpleNamespace(args=arguments))
        stamped = ProvingAction.stamped(action, result, taken, {"inventory_hostname": host})
        return {**result, **stamped, "seconds": self.world.now - began["wall"]}


def _check_call(host, module, params, has_changed):
    """Raise Violation if a call of the roles has gone round the gate, or has touched a node of a later run."""
    if module == "node_online" and "files" not in params["handover"]:
        raise Violation("a node is told to start without a permit")
    if has_changed and module != "node_info":
        if params["epoch"] < host.epoch:
            MACHINE.world.report_danger("a stale run touches a node", f"{module} changes {host.name}")
        host.epoch = params["epoch"]


def _report_crash(_service, error):
    raise error
