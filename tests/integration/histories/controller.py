# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of a playbook in the simulated world: each module of the roles is the product's own Python."""

from __future__ import annotations

import contextlib
import functools
import pickle
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from types import SimpleNamespace

from ansible import context

from .machine import Machine, PowerCut
from .playbooks import Interpreter, arguments_of
from .plugins import STAND_INS_FOR_ANSIBLE, run_action, run_module
from .product import (
    JournalingOperationCaller,
    Refusal,
    build_playbook_command,
    find_ansible_environment,
    format_command,
    holder_gone,
    holder_of_worker,
    interface,
    journal,
    read_config,
    replacing,
    to_embedded,
    to_namespace,
    to_timelock,
)
from .servers import list_sockets, list_stand_ins_for_servers
from .templates import DRAWN
from .world import CASSANDRA, CONFIG, POOLED, SERVICE, Violation

MACHINE = Machine()
_UNREACHABLE = {"unreachable": True, "changed": False, "msg": "No route to host"}
_NO_LOGIN_TRIED = {"sessions": [], "denied": [], "untried": [], "unreached": [], "wrong_password": False}
_ONLY_OUTPUT = ("say", "node_facts")
_STOP_AND_START = ("node_offline", "node_online")
_LOCKING_ACTIONS = ("client_config", *_STOP_AND_START)
_GROUPS = {CASSANDRA: "cassandra_nodes", POOLED: "postgres_poolers"}
_INVENTORY = {
    "atlasdb_service_name": SERVICE, "atlasdb_config_path": CONFIG, "atlasdb_version": "0.905.0",
    "timelock_client_ssl": {"trustStorePath": "/srv/orders/trust.jks"},
    "timelock_report_dir": "timelock-reports", "timelock_store_timeout": 4, "timelock_session_wait": 2,
    "ansible_forks": 5,
}  # fmt: skip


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


def _describe_holder(_run_id):
    return {"user": "operator", "host": MACHINE.world.controller, "since": f"{CLOCK.date():%FT%TZ}"}


def _is_on_this_controller(holder):
    """No two runs overlap, so the holder of a lock is dead. Only its own machine can see that."""
    return holder["host"] == MACHINE.world.controller


def _spell_command(command):
    """Without a command line of Ansible, a command is spelt as in a history: the playbook's file, and its options."""
    return build_playbook_command(command) if context.CLIARGS.get("inventory") else format_command(command)


def _remembering(function):
    results = {}

    @functools.wraps(function)
    def remembered(*arguments, **named):
        key = pickle.dumps((arguments, named))
        if key not in results:
            results[key] = function(*arguments, **named)
        return results[key]

    return remembered


def simulating():
    """Within this block, the product reaches the world of the current Run in place of the real one."""
    clock = {time: CLOCK, ThreadPoolExecutor: lambda _size: contextlib.nullcontext(SimpleNamespace(map=map))}
    controller = {
        holder_of_worker: _describe_holder,
        holder_gone: _is_on_this_controller,
        build_playbook_command: _spell_command,
        find_ansible_environment: lambda _folders: [],
    }
    servers = list_stand_ins_for_servers(lambda: MACHINE.world)
    # A search has only some hundred different configurations.
    parsers = {one: _remembering(one) for one in (read_config, to_timelock, to_embedded, to_namespace)}
    return replacing(servers | MACHINE.list_stand_ins() | clock | controller | parsers | STAND_INS_FOR_ANSIBLE)


def _is_from_gate(error):
    modules = (frame.f_globals["__name__"] for frame, _line in traceback.walk_tb(error.__traceback__))
    return any("gate" in module.split(".") for module in modules)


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
        self._effects, self.refused_by_gate = [], []
        MACHINE.world, CLOCK.run = world, self

    def perform(self, task, host, value_of):
        if task.action in _ONLY_OUTPUT:
            return {}
        step, arguments = value_of("timelock_step"), arguments_of(task, value_of)
        self.step = step if isinstance(step, str) else None
        is_rolling = self.step == "node_by_node"
        self.world.stopped_in_turn = (self.world.stopped_in_turn or []) if is_rolling else None
        if task.action == "kvs_sockets_info":
            arguments = {"host": value_of("item")}
        if own_way := getattr(self, f"_{task.action}", None):
            return own_way(host, arguments)
        act = functools.partial(self._run_action, task.action, host, arguments)
        return self._journalled(host, task.action, arguments, act) if task.action in _STOP_AND_START else act()

    def must_wait(self, task, host):
        return task.action in _LOCKING_ACTIONS and self._hosts[host].is_locked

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

    def _note_refusal(self, error):
        if isinstance(error, Refusal) and _is_from_gate(error):
            self.refused_by_gate.append((self.step, error))

    # On the controller.

    def _run_action(self, action, host, arguments):
        own_journal = SimpleNamespace(
            around=functools.partial(self._journalled, host), life_sign=dict, summary=self._effects.copy
        )
        caller = JournalingOperationCaller(False, own_journal, self._run_operation)
        result = run_action(action, arguments, self.hostvars[host], functools.partial(self._on_host, host), caller)
        if result.get("failed") and "code" not in result and self.world.has_true_record:
            raise Violation(f"the product has crashed in {result['msg']}", result.get("exception", ""))
        return result

    def _run_operation(self, call):
        @functools.wraps(call.function)
        def watched(*arguments, **named):
            try:
                return call.function(*arguments, **named)
            except Refusal as refusal:
                self._note_refusal(refusal)
                raise

        make = functools.partial(call._replace(function=watched).run, False)
        return make() if call.module in ("fleet_plan", "handover_check") else self._call(call.module, None, make)

    def _handover_step(self, host, arguments):
        return self._run_action("handover_step", host, arguments)

    def _fleet_plan(self, host, arguments):
        """The action finds a node's group in Ansible's inventory, which a simulated run lacks."""
        nodes = [{**node, "group": SERVICE} for node in arguments["nodes"]]
        result = self._run_action("fleet_plan", host, {**arguments, "nodes": nodes})
        for refusal in (one for plan in result.get("services", {}).values() for one in plan["refusals"]):
            if refusal["code"] == "internal-error":
                raise RuntimeError(refusal["found"])
        return result

    def _client_config_info(self, host, arguments):
        """No TLS is simulated, so a node cannot try its way to TimeLock."""
        return self._run_action("client_config_info", host, {**arguments, "reach": False})

    # On a host.

    def _on_host(self, name, module, arguments):
        if module == "kvs_login_info":
            return dict(_NO_LOGIN_TRIED)
        if module == "kvs_sockets_info":
            return self._call(module, None, functools.partial(self._list_sockets, arguments["host"]))
        return self._on_node(name, module, arguments)

    def _list_sockets(self, name):
        host = self._store_hosts[name]
        return list_sockets(self.world, host) if host.has_ssh else dict(_UNREACHABLE)

    def _on_node(self, name, module, arguments):
        host = self._hosts[name]
        deaths = host.deaths if host.is_on else None

        def make():
            if host.is_locked and module != "node_info":
                # Only a late call gets here. It waits for the node's lock, so it is still under way.
                self.world.late.append(make)
                return dict(_UNREACHABLE)
            outer, before = (MACHINE.host, MACHINE.permit), (dict(host.files), host.client)
            MACHINE.host, MACHINE.permit = host, arguments.get("handover")
            try:
                if host.is_reachable and host.deaths == deaths:
                    ending = run_module(module, arguments)
                    CLOCK.run._note_refusal(ending.error)
                    return ending.result if host.is_reachable else dict(_UNREACHABLE)
            except PowerCut:
                host.is_on, host.client, host.deaths = False, None, host.deaths + 1
            finally:
                (MACHINE.host, MACHINE.permit), MACHINE.renames_until_power_cut = outer, None
                _check_call(host, module, arguments, has_changed=before != (host.files, host.client))
            return dict(_UNREACHABLE)

        return self._call(module, host, make)


def _check_call(host, module, params, has_changed):
    """Raise Violation if a call of the roles has gone round the gate, or has touched a node of a later run."""
    if module == "node_online" and "files" not in (params.get("handover") or {}):
        raise Violation("a node is told to start without a permit")
    if has_changed and module != "node_info":
        if params["epoch"] < host.epoch:
            MACHINE.world.report_danger("a stale run touches a node", f"{module} changes {host.name}")
        host.epoch = params["epoch"]
