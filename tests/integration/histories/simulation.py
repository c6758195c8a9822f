# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a history happen, and has the operator bring the service up after it."""

from __future__ import annotations

import collections
import contextlib
import pickle
import re
import shlex
import traceback

from . import faults
from .controller import Killed, Run
from .faults import FAULTS
from .history import Command, Event
from .hostile import HostileRun, UnadvisedRun
from .product import disk
from .screen import Screen, check_words
from .wording import CODES, find_nodes, says, sentences
from .world import (
    ACCEPTS_FAILOVER,
    BLIND,
    CLOSED,
    FENCE,
    INVALIDATED,
    NO_NETWORK,
    OPENS_STORE,
    OPTIONS,
    SERVERS,
    SERVICE,
    Violation,
    World,
)

PRINTED_COMMANDS = 2
VOUCHING = " -e timelock_accept_unproven=checked"
VOUCHING_FOR_RENAME = " -e timelock_accept_old_namespace=deleted"
_REPEATED = re.compile(r"( -e timelock_(?:accept_unproven|accept_old_namespace|take_over_run)=)(\S+)")
_ADVICE_TO_RETIRE = (
    sentences.KEEP_ONE_NODE, sentences.KEEP_OUT_UNTIL_MIGRATED, sentences.RETIRE, sentences.RETIRE_HELD_NODE,
    sentences.RETIRE_OR_CHANGE_BLOCKS, CODES["reverse-multi-node"],
)  # fmt: skip
_ADVICE_TO_GIVE_FILE = (
    sentences.COPY_EMBEDDED_FILES, sentences.COPY_FILES, sentences.COPY_FILES_OF_ANY, sentences.COPY_LOGIN,
    sentences.COPY_LOGIN_TO, sentences.GIVE_EMBEDDED_FILES, sentences.GIVE_NAMESPACE,
)  # fmt: skip
_ADVICE_TO_STOP = (
    sentences.STOP_NOW, sentences.STOP_IF_RUNNING, CODES["config-mixed-active"], CODES["node-on-old-service"],
    CODES["store-copied"],
)  # fmt: skip
_ADVICE_TO_START = (sentences.BRING_INTO_SERVICE, CODES["node-unhealthy-before"])
_ADVICE_TO_REPEAT = (sentences.REPEAT_CHECK, sentences.REPEAT_WITHOUT_RELEASE)
_CODES_OF_ALL_NODES = ("migration-by-hand", "store-reactivated")
_READ_ONLY = ("plan.yml", "status.yml")
_FOURTH_SERVER = "https://127.0.9.4:8421"


def _variables_in(text):
    words = shlex.split(text)
    return dict(word.split("=", 1) for option, word in zip(words, words[1:], strict=False) if option == "-e")


def _named_as_down(text):
    return _variables_in(text).get("timelock_confirmed_down", "").split(",")


def _count_confirmations(commands, earlier=()):
    return len({name for text in commands for name in _named_as_down(text) if name and name not in earlier})


def _find_visible_defect(host):
    """Return the cause of its own for which the node is seen to be down; None if there is none."""
    is_down = not (host.client or faults.kept_file(host))
    return host.log if is_down and host.log in (*faults.DEFECTS, NO_NETWORK) else None


class Simulation:
    """A world, with the ``history`` that it has had so far, and the ``story`` of that in sentences."""

    def __init__(self, history):
        self.world = World(history.nodes, history.options, history.names_itself, history.waits, history.setup)
        self.history = history._replace(entries=())
        shape = (
            f"{history.nodes} nodes"
            if history.nodes > 1
            else "one node" + " with a leader block" * history.names_itself
        )
        traits = [shape, history.setup, *["initializeAsync"] * history.waits, *history.options]
        self.story = [f"The service has {', and '.join(traits)}."]
        self.counts = collections.Counter()
        """How many of its "runs" were not of plan or status, and how many of those have "acted": they took the lock."""
        self.backups = {}
        """Copies of the world, by their names."""
        self.has_lost_repair = False
        """Whether a second restore has undone the jump of the first one's repair."""
        self.screen, self._typed, self._is_as_shown, self.wants_advice = Screen(), None, False, not history.is_hostile

    def begin(self, entries, migrated):
        """Replay the first ``entries``. A migration without faults is run once, and kept in the cache ``migrated``."""
        if tuple(entries[:1]) == (Command("migrate.yml"),):
            if (shape := self.history) not in migrated:
                self.replay(entries[:1])
                migrated[shape] = pickle.dumps(vars(self))
            vars(self).update(pickle.loads(migrated[shape]))
            entries = entries[1:]
        self.replay(entries)

    def replay(self, entries):
        """Let the ``entries`` of a history happen. One that is not possible any more is left out."""
        for entry in entries:
            if isinstance(entry, Event):
                self.happen(entry)
            elif isinstance(entry, Command):
                self.type(entry.text, entry.get_events_at, entry.sabotage)
            else:
                entry.happen(self)

    def is_possible(self, event, run):
        fault, host = FAULTS[event.fault], self.world.host(event.host)
        return bool(run) in fault.times and fault.needs_host == bool(host) and fault.is_possible(self.world, host, run)

    def happen(self, event, run=None):
        """Let the ``event`` happen if it is possible, inside ``run`` or between two runs."""
        if not self.is_possible(event, run):
            return
        entries = self.history.entries
        entries = (
            (*entries[:-1], entries[-1]._replace(events=(*entries[-1].events, event))) if run else (*entries, event)
        )
        self.history, self._is_as_shown = self.history._replace(entries=entries), False
        self.story.append(f"{'  ' * bool(run)}{event.tell()}")
        FAULTS[event.fault].happen(self.world, self.world.host(event.host), run)
        self.world.work()

    def note_manual_step(self, words):
        """Tell of a step that the operator has taken by hand. The last screen may no longer be true then."""
        self._is_as_shown = False
        self.story.append(f"  The operator follows: {words}")

    def _confirmed_in(self, text):
        return [host for host in self.world.hosts if not set(_named_as_down(text)).isdisjoint(host.names)]

    def is_honest(self, text):
        """Return whether the operator can see that all is true which the command ``text`` vouches for."""
        named = _named_as_down(text)
        for host in self._confirmed_in(text):
            has_new_name = host.name not in named and host.is_listed
            if host.is_on and not (host.is_reachable and (has_new_name or not host.client)):
                return False
        unseen = [host for host in (*self.world.hosts, self.world.stray) if not (host.is_listed and host.is_reachable)]
        names_store_host = any(host.address in named and host.serves for host in self.world.store_hosts)
        if (names_store_host or re.search("timelock_accept_unproven|-client-", text)) and any(
            host.client for host in unseen
        ):
            return False
        return not ("timelock_lost" in text and self.world.has_timelock and self.world.namespaces)

    def _add_reasons(self, text):
        """Return the command with the reasons without which the plan would refuse it in this set-up."""
        world = self.world
        if text.startswith("rename_namespace.yml") and "accept_old_namespace" not in text:
            text += VOUCHING_FOR_RENAME
        # Without cassandra_nodes and a fence, the operator looks at Cassandra's connections by hand.
        is_blind = world.setup == BLIND and FENCE not in world.options
        return text + VOUCHING if is_blind and "accept_unproven" not in text and self._can_wait(text) else text

    def _can_wait(self, text):
        """Return whether the command is about a run that has not changed the source of the timestamps yet."""
        world, is_unfinished = self.world, faults.is_unfinished(self.world)
        if text.startswith(("reverse", "rename")):
            return not is_unfinished and "timelock_lost" not in text
        if text.startswith("status") and not (is_unfinished and self.is_honest(VOUCHING)):
            return False
        is_on_the_way_back = is_unfinished and world.record.document["direction"] == "reverse"
        is_embedded = world.store != INVALIDATED and not is_on_the_way_back
        return text == "repair.yml" or (is_embedded and text.startswith(("migrate", "rehearse", "resume", "status")))

    def type(self, text, events_at=lambda _run, _call: (), sabotage=0):
        """Run the command ``text``. ``events_at`` gives the events before a call of the run's current step."""
        self.history = self.history.followed_by(Command(text, (), sabotage))
        text = self._add_reasons(text)
        if not self.is_honest(text):
            self.history = self.history._replace(entries=self.history.entries[:-1])
            return
        self.story.append(f"The operator types {text}.")
        shown, was_typed = self.screen if self._is_as_shown else Screen(), self._typed == text
        world, before, on_record = self.world, self._snapshot(), self._names_on_record()
        namespaces = set(world.namespaces)
        serving = [(host, host.client) for host in world.listed if world.serves(host) and not faults.kept_file(host)]
        is_sound = self._is_sound()
        world.pass_time(20)
        world.failed_starts.clear()
        for host in self._confirmed_in(text):
            host.is_confirmed_down = True
        self.screen, self._typed, last_to_lock = Screen(), text, world.last_to_lock
        try:
            self.screen = self._run(text, events_at, sabotage)
        except Killed:
            return
        finally:
            self._is_as_shown = world.store_answers and world.timelock_answers
            world.store_answers, world.timelock_answers, world.works_only_on = True, True, ()
            self.counts.update(runs=not text.startswith(_READ_ONLY), acted=world.last_to_lock != last_to_lock)
        self._check_record_forgets_none(on_record)
        if not self._are_words_judged:
            return
        only_looks = self.screen.refused or text.startswith(_READ_ONLY)
        if only_looks and set(world.namespaces) != namespaces and not self.history.entries[-1].events:
            raise Violation("a run that only looks at TimeLock has made a namespace")
        if self.screen.text and not text.startswith("status.yml"):
            self.story.append(f"  It says: {' '.join(self.screen.text.splitlines()[0].split())}")
        check_words(self.screen, world, was_touched=before != self._snapshot())
        self._check_no_repetition_is_left(text)
        if self.screen.refused and any(offer.command == text and not offer.needs_a_fix for offer in shown.offers):
            raise Violation(f"a printed command is refused: {self.screen.refused[0]}")
        cause = self.screen.cause
        is_unforeseen = cause and not (self.screen.refused or cause in self.screen.foreseen)
        if is_unforeseen and is_sound and not self.history.entries[-1].events:
            raise Violation(f"a run that its plan has accepted fails without any fault: {cause}")
        if not self.history.entries[-1].events and any(host.client is not client for host, client in serving):
            if self.screen.outcome in ("started", "put back"):
                raise Violation(f"a node that served was restarted by a run whose outcome is {self.screen.outcome}")
            if any(offer.command == text and offer.stops_no_node for offer in shown.offers):
                raise Violation("a printed command stops a node that served, and did not say so")
        if was_typed and shown.refused and not self.screen.refused:
            raise Violation(f"a refusal is cured by repeating the command: {shown.refused[0]}")

    def _check_no_repetition_is_left(self, text):
        """Raise Violation if a run has left its service down, only advises to repeat it, and has not done so itself."""
        is_ended_run = not (self.screen.refused or text.startswith(_READ_ONLY))
        has_repeated = self.screen.says(sentences.HAS_REPEATED_STEPS)
        # A node that somebody has released by hand may be left to a start by hand.
        offers_run = any(offer.is_a_run for offer in self.screen.offers[:1])
        is_outdated = self.screen.cause == "plan-stale" or "timelock_max_proof_age" in self.screen.text
        advice = offers_run and (is_outdated or self.screen.says(*_ADVICE_TO_REPEAT))
        if is_ended_run and advice and not has_repeated and self._missing() and not self._count_serving():
            raise Violation(f"a run ends with its service down, and only advises to repeat it: {self.screen.cause}")

    @property
    def _are_words_judged(self):
        """Whether screens and commands must be right. Data that a stray client has corrupted needs the runbook."""
        return not (self.history.is_hostile or self.world.has_met_stray)

    def _names_on_record(self):
        return set(self.world.sides.get("nodes", ()))

    def _check_record_forgets_none(self, on_record):
        """Raise Violation if a node that was ``on_record`` has left it, and no command has named it as down."""
        commands = [entry.text for entry in self.history.entries if isinstance(entry, Command)]
        named = {name for text in commands for name in _named_as_down(text)}
        if forgotten := on_record - self._names_on_record() - named:
            self.world.report_danger("the record forgets a node", ", ".join(forgotten))

    def _is_sound(self):
        """Return whether every node serves and is as a run has left it, and no other client or call is about."""
        world = self.world
        are_up = all(host.is_listed and host.is_reachable and world.serves(host) for host in world.hosts)
        has_fault = any(host.defect or host.has_full_disk or host.is_in_doubt for host in world.hosts)
        return are_up and len(world.hosts) >= world.size and not (has_fault or world.stray.client or world.late)

    def _snapshot(self):
        world = self.world
        return world.store, world.record and world.record.epoch, [(host.client, host.content) for host in world.hosts]

    def _run(self, text, events_at, sabotage):
        world, playbook, calls = self.world, text.split()[0], collections.Counter()

        def before_call(run):
            if run.step:
                world.is_rolled_back &= run.step != "own_migration"
                calls[run.step] += 1
                for event in events_at(run, calls[run.step] - 1):
                    self.happen(event, run)

        if text == "server_list.yml" and world.store == INVALIDATED and not faults.is_unfinished(world):
            world.servers = [*SERVERS, _FOURTH_SERVER]
        if ACCEPTS_FAILOVER in world.options and not faults.is_unfinished(world):
            world.options.remove(ACCEPTS_FAILOVER)
        variables = {name: value for option in world.options for name, value in OPTIONS[option].items()}
        variables.update(_variables_in(text.replace("=NUMBER", f"={faults.safe_number(world)}")))
        variables["ansible_check_mode"] = "--check" in text.split()
        if sabotage:
            return self._run_sabotaged(HostileRun(world, variables, before_call, sabotage, self.story), playbook)
        run = (Run if self.wants_advice else UnadvisedRun)(world, variables, before_call)
        try:
            run.play(playbook)
            screen = Screen.of(run, playbook)._replace(repeated=_REPEATED.findall(text))
        except Exception as error:
            if not world.has_true_record:
                return Screen()
            raise Violation(f"the run has crashed: {error!r}", traceback.format_exc()) from error
        # What follows a failure is in no plan.
        refusals = [refusal for step, refusal in run.refused_by_gate if step != "put_back"]
        if refusals and self._are_words_judged and not self.history.entries[-1].events:
            raise Violation(f"the gate refuses what the plan has accepted: {refusals[0].code}", refusals[0].found)
        has_given_up_migration = screen.has_given_up and screen.plan["todo"] == "migrate"
        if has_given_up_migration or (screen.outcome == "reversed" and screen.is_success and screen.end["ts"]):
            world.is_rolled_back = OPENS_STORE not in world.options
        return screen

    def _run_sabotaged(self, run, playbook):
        """Let the ``run`` do what it can. If it crashes, it has ended as a killed one has."""
        world, was_invalidated = self.world, self.world.store == INVALIDATED
        world.has_true_record = False
        with contextlib.suppress(Exception):
            run.play(playbook)
        world.is_rolled_back |= was_invalidated and world.store == CLOSED and not faults.is_unfinished(world)
        return Screen()

    def recover(self):
        """End the faults in two stages, and raise Violation unless printed commands bring up each node that can serve.

        First nothing new happens, but a host that is lost or broken stays so. Then every host is back and repaired.
        That holds for a replica of Cassandra too. A pooler's host is back in both.
        """
        history, world = self.history, self.world
        self.story.append("No further fault happens.")
        try:
            self.happen(Event("restore_timelock"))
            if not world.is_on_cassandra:
                self.happen(Event("repair_store"))
            while world.late:
                self.happen(Event("arrive"))
            self._bring_up()
            self.repair_hosts()
            self._bring_up()
            for host in world.hosts:
                faults.reboot(world, host, None)
            world.pass_time(600)
        finally:
            self.history = history

    def repair_hosts(self):
        self.happen(Event("repair_store"))
        for fault in ("repair", "come_back", "list_again"):
            for host in self.world.hosts:
                self.happen(Event(fault, host.name))

    def _list_sound(self):
        world = self.world
        sound = [host for host in world.listed if host.is_reachable and not (host.defect or host.has_full_disk)]
        return [host for host in sound if host.number <= world.size or world.store == INVALIDATED]

    def _has_majority(self):
        return 2 * sum(host.number <= self.world.size for host in self._list_sound()) > self.world.size

    def _missing(self):
        """Return the nodes that could serve safely, and do not. It takes a majority, and none that runs unseen."""
        return [host for host in self._list_sound() if not self.world.serves(host)] if self._has_majority() else []

    def _bring_up(self):
        if not self._are_words_judged:
            return
        for host in self.world.hosts if self._missing() else ():
            # Only its power switch proves a node gone that is out of reach, and that no run has seen as it is now.
            is_new = host.is_in_doubt or host.former_names or host.is_confirmed_down or not self.world.record
            if is_new and not (host.is_listed and host.is_reachable):
                self.happen(Event("die", host.name))
        if not self._list_down():
            return
        self.world.pass_time(600)
        # A disk may be freed on advice. Its node, and a majority that needs it, have their turn in the second stage.
        full = [host for host in self.world.hosts if host.has_full_disk]
        full = list(self.world.hosts) if full and not self._has_majority() else full
        before, typed = self._follow_status()
        if missing := [host for host in self._missing() if host not in full]:
            cause = " ".join(sorted({advice.code for advice in self.screen.advice}))
            raise Violation(f"nodes stay down that could serve: {cause}", ", ".join(host.name for host in missing))
        if self._list_down() or _count_confirmations(typed):
            self._check_no_command_is_better(before, typed)

    def _list_down(self):
        return [
            host for host in self.world.listed if host.is_reachable and not (host.defect or self.world.serves(host))
        ]

    def _count_serving(self):
        return sum(map(self.world.serves, self.world.listed))

    def _list_every_command(self):
        """Return each playbook, and the same with all that the operator could truly confirm."""
        world, document = self.world, self.world.record.document if self.world.record else {}
        names = sorted({SERVICE, *filter(None, map(document.get, ("namespace", "rename_to", "renamed_from")))})
        commands = [f"{name}.yml" for name in ("resume", "abort", "migrate", "reverse", "repair", "rehearse")]
        commands.append("rehearse.yml -e timelock_rehearse_closes_store=false")
        commands += [f"rename_namespace.yml -e timelock_rename_to={name}" for name in names]
        dead = [*world.destroyed, *(name for host in world.hosts if not host.is_on for name in host.names)]
        dead = [name for name in dead if name in self._names_on_record() or world.host(name)]
        commands += [f"{command} -e timelock_confirmed_down={','.join(dead)}" for command in commands if dead]
        holder = document.get("holder")
        is_foreign = holder and holder["host"] != world.controller
        return [f"{one} -e timelock_take_over_run={holder['run_id']}" if is_foreign else one for one in commands]

    def _check_no_command_is_better(self, before, typed):
        """Try every command on a copy of the world as it was ``before`` the operator ``typed`` the printed ones."""
        start = pickle.loads(before)
        earlier = start.world.sides.get("confirmed_down", ()) if faults.is_unfinished(start.world) else ()
        printed = self._count_serving(), -_count_confirmations(typed, earlier)
        if any(host.defect != _find_visible_defect(host) for host in start.world.listed):
            return  # No status can know which nodes would start.
        for command in start._list_every_command():
            if (printed[0] + len(self._list_down()), -_count_confirmations([command])) <= printed:
                continue
            copy = pickle.loads(before)
            serving = copy._count_serving()
            try:
                copy.type(command)
                if (
                    serving < copy._count_serving()
                    and (copy._count_serving(), -_count_confirmations([command])) > printed
                ):
                    raise Violation(f"a command does better than the printed ones: {command.split()[0]}", command)
            except Violation:
                self.story += ["In place of all since the last fault:", *copy.story[len(start.story) :]]
                raise

    def _follow_status(self):
        """Do what the status says until every node serves that can, and return the commands that this has taken.

        A later one that has only ended the run is not among them. They follow a copy of all as it was before the first.
        """
        typed, needed, before = [], 0, None
        for _look in range(4 * PRINTED_COMMANDS):
            if not self._list_down():
                break
            if not (self._is_as_shown and self._typed == "status.yml"):
                self.world.pass_time(600)
                self.type("status.yml")
            if self._start_nodes_beside_dead_ones():
                continue
            offers = [offer for offer in self.screen.offers if offer.is_a_run and self.is_honest(offer.command)]
            ready = [offer for offer in offers if not offer.needs_a_fix]
            comes_first = self.screen.says(sentences.STAYS_HELD) or "atlasdb_service_ports" in self.screen.text
            if (not ready or comes_first or self._list_printed_starts()) and self.follow_advice():
                continue
            if not offers or len(typed) == PRINTED_COMMANDS:
                break
            commands = [offer.command for offer in ready or offers]
            typed.append(min(commands, key=lambda command: (typed.count(command), "-client-" in command)))
            serving, before = self._count_serving(), before or pickle.dumps(self)
            self.type(typed[-1])
            if self._list_down() and self._stop_unread_clients():
                typed.pop()
            needed = len(typed) if self._count_serving() > serving else needed
        return before or pickle.dumps(self), typed[:needed]

    def _list_printed_starts(self):
        return [name for offer in self.screen.offers for name in offer.starts]

    def _start_nodes_beside_dead_ones(self):
        """Confirm the dead hosts for which the status withholds a start, and return whether it has then offered one."""
        found = " ".join(advice.found for advice in self.screen.advice if says(advice.do, sentences.CONFIRM_DEAD_HOST))
        unknown = find_nodes(found)
        dead = sorted({host.name for host in self.world.listed if host.name in unknown and not host.is_on})
        if not dead:
            return False
        self.type(f"status.yml -e timelock_confirmed_down={','.join(dead)}")
        if self._list_printed_starts() or self.screen.says(*_ADVICE_TO_START):
            return self.follow_advice()
        self.type("status.yml")
        return False

    def _stop_unread_clients(self):
        """Stop the clients out of reach that the run has refused, and return whether there were any."""
        unread = [host for host in self.world.connected if not (host.is_listed and host.is_reachable)]
        # The operator has to search for a client that is not named.
        text = self.screen.text
        is_nameless = "timelock-not-quiet" in text or self.screen.says(sentences.POOLER_CLIENTS_UNCHECKED)
        is_nameless = is_nameless or self._asks_to_find_client()
        named = [host for host in unread if is_nameless or re.search(rf"(?<!/)127\.0\.1\.{host.number}\b", text)]
        for host in named:
            self.happen(Event("stop_stray") if host is self.world.stray else Event("crash", host.name))
        return bool(named)

    def _asks_to_find_client(self):
        """Return whether the screen's advice makes up a name for a client whose address it does not know."""
        return any(f"{SERVICE}-client-" in advice.do for advice in self.screen.advice)

    def _asks_to_vouch_for_store_host(self):
        asked = [advice.do for advice in self.screen.advice if "timelock_confirmed_down" in advice.do]
        asked += [offer.purpose for offer in self.screen.offers]
        return any(host.name in words for host in self.world.store_hosts for words in asked)

    def follow_advice(self):
        """Do by hand what the status says, and return whether there was something."""
        text, told = self.screen.text, len(self.story)
        is_unnamed = self._asks_to_find_client()
        if is_unnamed or says(text, CODES["second-timestamp-service"], CODES["kvs-session-open"]):
            self._stop_unread_clients()
        if is_unnamed or says(text, sentences.RULE_OUT_CLIENT) or self._asks_to_vouch_for_store_host():
            self.happen(Event("stop_stray"))
        if says(text, *_ADVICE_TO_RETIRE):
            for host in (host for host in self.world.listed if host.number > self.world.size):
                self.happen(Event("retire", host.name))
        if "atlasdb_service_ports" in text:
            self.happen(Event("correct_ports"))
        if "kvs-identity" in text:
            self.happen(Event("accept_failover"))
        if says(text, sentences.GIVE_UP_FENCE):
            self.happen(Event("remove_fence"))
        for host in (host for host in self.world.listed if host.is_reachable):
            if remedy := self._remedy(host, self._gather_lines_on(host)):
                self.happen(Event(remedy, host.name))
        return len(self.story) > told

    def _gather_lines_on(self, host):
        """Return the screen's lines that name the ``host``, or are about all nodes."""
        of_all = [one.found for one in self.screen.advice if one.code in _CODES_OF_ALL_NODES]
        of_all = [found for found in of_all if not find_nodes(found)]
        lines = self.screen.text.splitlines()
        return " ".join(line for line in lines if host.name in find_nodes(line) or any(one in line for one in of_all))

    def _remedy(self, host, said):
        """Return what the operator does to a node of which the status has ``said`` this.

        A file is mended by hand only where it came from outside, or a run had to leave the node behind.
        """
        # To take a node along that was changed from outside, a run may have to hold all others.
        is_any_in_doubt = any(other.is_in_doubt for other in self.world.hosts)
        if says(said, disk.FREE_SPACE) and (host.client or host.has_foreign_file) and is_any_in_doubt:
            return "repair"
        if says(said, sentences.RESTORE_KEPT_FILE):
            return "give_kept_file"
        if says(said, sentences.WRITE_OLD_LOGIN) and not says(said, sentences.ADD_KEPT_LEADER_BLOCK):
            return "give_old_login"
        if "config-missing" in said or says(said, sentences.STAYS_HELD):
            return "give_embedded_file"
        own, right = faults.kept_file(host) or host.content, faults.right_file(self.world, host)
        differs = "config-nodes-disagree" in said and re.search(r"\b(namespace|mode|leader_count)\b", said)
        is_outvoted = differs and is_any_in_doubt
        is_stale = host.has_foreign_file or host.is_confirmed_down or host.was_unlisted or is_outvoted
        is_blamed = re.search("config-(?!not-writable)|rename-not-migrated|store-reactivated", said)
        is_asked_for = says(said, *_ADVICE_TO_GIVE_FILE)
        if (is_stale and own != right and is_blamed) or is_asked_for:
            return "repair" if host.has_full_disk else "give_right_file"
        # The advice to stop an unknown client names the nodes that may be that client.
        of_client = [one.do for one in self.screen.advice if says(one.do, CODES["second-timestamp-service"])]
        is_suspect = not self.world.stray.client and host.name in find_nodes(" ".join(of_client))
        is_to_stop = is_suspect or says(said, *_ADVICE_TO_STOP)
        if is_to_stop and host.client:
            return "crash"
        is_alone = says(said, sentences.RULE_OUT_CLIENT) and not self.world.stray.client
        is_to_start = host.name in self._list_printed_starts() or says(said, *_ADVICE_TO_START)
        return "start" if is_alone or is_to_start else None
