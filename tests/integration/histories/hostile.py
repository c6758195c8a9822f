# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run in which only the gate, the probes and the stores are honest.

Its planner drops refusals and falsifies the plan. Its steps pass their own checks whatever they find, and are skipped,
repeated or swapped. It starts nodes out of turn, and its starts arrive again in later runs. A seed decides which of
these happen.
"""

from __future__ import annotations

import contextlib
import hashlib
import random
from unittest import mock

from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import timelock_fast_forward
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning import fleet, next_command, service
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures import coordinator, prepare
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.checks import migration, rollback
from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.failure import decision
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock import cluster

from .controller import Killed, Run
from .playbooks import EndOfRun
from .product import replacing
from .world import BLIND, BLOCK

_STEPS = "module_utils/procedures"
_NAMESPACES = ("orders", "sales", "shop")
_MOST_TASKS = 400
"""A run that has been sent in a circle is killed after so many tasks."""

_CHECKS_OF_STEPS = {
    migration.require_plan_not_refused: lambda *_: None,
    migration.require_timelock_above_issued: lambda *_: None,
    migration.require_nodes_succeeded: lambda *_: None,
    migration.require_namespace_used: lambda *_: None,
    migration.verify_handover_bound: lambda _plan, store, *_: store["bound"] or store["backup"],
    migration.prove_timestamp_handover: lambda *_: {},
    rollback.require_same_procedure: lambda *_: None,
    rollback.require_above_known: lambda *_: None,
    rollback.require_given_back: lambda *_: None,
    rollback.raise_to: lambda *_: None,
    cluster.require_namespace_idle: lambda *_: None,
}
"""Each check, with what it returns in place of a refusal."""


def _name(task):
    return task.variables["timelock_step"](None) if "{{" in task.name else task.name


def _passing(check):
    def passing(*arguments):
        try:
            return check(*arguments)
        except Refusal:
            return _CHECKS_OF_STEPS[check](*arguments)

    return passing


def _list_lies(plan, chance):
    """Return, by field of the ``plan``, a function that makes a false value."""
    names = list(plan["nodes"])

    def some():
        return [name for name in names if chance.random() < 0.5]

    def number():
        return chance.choice((1, max(1, (plan["bound"] or plan["backup"] or 0) + chance.choice((-1, 1)) * BLOCK)))

    def source():
        return chance.choice(("held", "embedded", f"timelock:{chance.choice(_NAMESPACES)}"))

    flags = ("live", "resuming", "own_begun", "has_served", "is_open", "only_back", "turns_around", "may_be_renamed")
    flags += ("has_left_source", "highest_proved")
    lists = ("nodes_to_stop", "accounted_for", "embedded", "renamed", "confirmed_down", "unlisted", "sessions_seen")
    return {
        **{flag: lambda flag=flag: not plan[flag] for flag in flags},
        **dict.fromkeys((*lists, "absent", "start_first", "in_place"), some),
        **dict.fromkeys(("bound", "backup", "fresh_timestamp"), number),
        **dict.fromkeys(("namespace", "renamed_from"), lambda: chance.choice(_NAMESPACES)),
        "highest_issued": lambda: chance.choice((None, str(number()))),
        "sides": lambda: {name: source() for name in names},
        "modes": lambda: {name: chance.choice(("held", "leader", "timelock")) for name in names},
        "store": lambda: chance.choice(("active", "invalidated")),
        "todo": lambda: chance.choice(("migrate", "reverse", "rename", "new list", "put back", "rehearse")),
        "turns": lambda: [[name] for name in some()],
        "quorum": lambda: 1,
        "corroboration": list,
        "nodes_left_out": dict,
        "fence": lambda: None,
    }


class UnadvisedRun(Run):
    """A run whose planner chooses no next command, since nothing judges the words of a hostile history."""

    def play(self, playbook):
        with mock.patch.object(fleet, "choose_next_command", lambda *_: next_command.NextCommandAdvice()):
            super().play(playbook)


class HostileRun(UnadvisedRun):
    """A run that is sabotaged as the ``seed`` says. It adds each deed to the ``story``."""

    def __init__(self, world, variables, before_call, seed, story):
        super().__init__(world, variables, before_call)
        self._chance, self._story, self._tasks = random.Random(seed), story, 0
        self._lies, self._disorder = self._chance.choice((0, 0, 0, 1, 2, 4)), self._chance.choice((0, 0, 0, 0.5, 1))
        self._ignores_failures, self._echoes = self._chance.random() < 0.3, self._chance.random() < 0.3
        self._rashness, self._stops, self._permits = self._chance.choice((0, 0, 0.3)), {}, {}
        # Where no session shows, the gate trusts the length of that period.
        if self._chance.random() < 0.5 and world.setup != BLIND:
            self._tell("waits for no idle period")
            for own in self.hostvars.values():
                own.update(timelock_quiet_seconds=0, timelock_idle_seconds=0)

    def play(self, playbook):
        chance, kept = self._chance, self._chance.choice((0, 0, 0.5))
        salt, once, read_sessions = chance.random(), service._once, coordinator.read_store_sessions

        def drop_refusals(findings):
            return [one for one in once(findings) if random.Random(f"{salt}{one.code}").random() < kept]

        def overlook_sessions(*given, **_named):
            return read_sessions(*given[:2], False)

        fast_forward = timelock_fast_forward.timelock_fast_forward

        def fall_short(caller, **given):
            return fast_forward(caller, **given | {"timestamp": "1"})

        deeds = {
            f"drops {'some' if kept else 'all'} refusals": (1, [
                mock.patch.object(service, "_once", drop_refusals),
                mock.patch.object(ServicePlan, "copy_as_refused", lambda plan, _refusals: plan),
            ]),
            "passes the checks of the steps": (
                0.8, [replacing({check: _passing(check) for check in _CHECKS_OF_STEPS}, _STEPS)]
            ),
            "overlooks sessions": (0.7, [
                mock.patch.object(coordinator, "read_store_sessions", overlook_sessions),
                mock.patch.object(prepare, "_require_no_blocking_sessions", lambda *_: None),
            ]),
            "restores after any failure": (
                0.3, [replacing({decision.name_recovery: lambda *_: decision.RESTORE}, _STEPS)]
            ),
            "fast-forwards by too little": (0.1, [replacing({fast_forward: fall_short}, _STEPS)]),
        }  # fmt: skip
        with contextlib.ExitStack() as stack:
            for deed, (share, replacements) in deeds.items():
                if chance.random() < share:
                    self._tell(deed)
                    for replacement in replacements:
                        stack.enter_context(replacement)
            super().play(playbook)

    def _tell(self, deed):
        self._story.append(f"  The run {deed}.")

    def perform(self, task, host, value_of):
        self._tasks += 1
        if self._tasks > _MOST_TASKS:
            raise Killed
        result = super().perform(task, host, value_of)
        self._permits.update(result.get("permits") or {})
        if task.action == "handover_step" and self._stops and self._chance.random() < self._rashness:
            self._start_out_of_turn(self._chance.choice(sorted(self._stops)))
        return result

    def _start_out_of_turn(self, host):
        """Tell a node to start, with what permit and file it has. No step gets to know the result."""
        state, stop = self._chance.choice(("timelock", "embedded", "kept")), self._stops[host]
        permit = self._permits.get(host) or {"run_id": stop["run_id"], "epoch": stop["epoch"], "files": {}}
        self._tell(f"tells {host} to start out of turn, with the state {state}")
        in_place = {"install": hashlib.sha256(self.world.host(host).content).hexdigest()}
        common = {key: stop.get(key) for key in ("path", "service_name", "service", "epoch", "run_id", "operator")}
        self._on_node(host, "node_online", {**common, "state": state, "handover": permit, "looked_at": in_place})

    def _on_node(self, name, module, arguments):
        if module in ("node_stage", "node_offline"):
            self._stops[name] = arguments
        return super()._on_node(name, module, arguments)

    def _call(self, module, target, make):
        if module == "node_online" and self._echoes and self._chance.random() < 0.5:
            self._tell(f"sends the start of {target.name} twice, and one is still under way")
            self.world.late.append(make)
        return super()._call(module, target, make)

    def _fleet_plan(self, host, arguments):
        result = super()._fleet_plan(host, arguments)
        for plan in result["services"].values() if self.step else ():
            lies = _list_lies(plan, self._chance)
            for field in self._chance.sample(sorted(lies), self._lies):
                plan[field] = lies[field]()
                self._tell(f"says that {field} is {plan[field]}")
            lost = {name: Refusal("node-unreachable", "It is said to be lost.").result() for name in plan["absent"]}
            plan["nodes_left_out"] = {**lost, **plan["nodes_left_out"]}
        return result

    def _run(self, tasks, hosts):
        if any(task.register == "timelock_report" or "timelock_to_read" in task.given for task in tasks):
            raise EndOfRun  # Nothing judges the verdict.
        steps = [at for at, task in enumerate(tasks) if "timelock_step" in task.variables and task.role == "timelock"]
        is_procedure = len({id(tasks[at].variables["timelock_step"]) for at in steps}) > 1
        if steps and self._chance.random() < self._disorder * (1 if is_procedure else 0.04):
            # A run that lacks its first step has nothing to go on with.
            tasks = self._disarrange(list(tasks), steps[is_procedure:])
        if self._ignores_failures:
            tasks = [task for task in tasks if not (task.loop and "timelock_has_failed" in task.given)]
        return super()._run(tasks, hosts)

    def _disarrange(self, tasks, steps):
        for _deed in range(self._chance.choice((1, 1, 2, 3))):
            one, other = (min(self._chance.choice(steps), len(tasks) - 1) for _ in range(2))
            deed = self._chance.choice(("skips", "repeats", "swaps") if len(tasks) > 1 else ("repeats",))
            self._tell(
                f"{deed} '{_name(tasks[one])}'"
                + f" {'and' if deed == 'swaps' else 'after'} '{_name(tasks[other])}'" * (deed != "skips")
            )
            if deed == "skips":
                del tasks[one]
            elif deed == "repeats":
                tasks.insert(other + 1, tasks[one])
            else:
                tasks[one], tasks[other] = tasks[other], tasks[one]
        return tasks
