# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who does what the screens and the runbook say, and nothing else.

The tables at the end say what each sentence and each step asks for. Advice that they lack fails the history. The reader
knows what a person at the machines can see: their addresses, their files, and whether they are dead. It never asks
which file is right.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Sequence
from typing import NamedTuple

from .faults import kept_file
from .history import Event
from .manual import list_steps
from .simulation import VOUCHING
from .wording import CODES, find, find_nodes, read_first, sentences
from .world import CONFIG, NEW_LOGIN, OLD_LOGIN, Host, Violation, parse, url_of

STATUS = "status.yml"
_MAX_SCREENS = 12
_LEADER_BLOCK = re.compile(r"(?m)^  leader:\n(    .*\n)*")
_CONFIRMED = re.compile(r" -e timelock_confirmed_down=(\S+)")


class Meaning(NamedTuple):
    """What a step of the manual asks for: methods of a Reader. The step must have the ``names`` that they rely on."""

    actions: Sequence[Callable[..., None]] = ()
    names: Sequence[str] = ()


def _has_embedded_file(host):
    configuration = parse(host.content)
    return bool(configuration) and not configuration.namespace


class DoesNotApply(Exception):
    """The condition is false on which the rest of the advice depends."""


class Reader:
    """Follows the advice in a ``simulation``. With ``takes_other_way`` it takes each offer to confirm a node."""

    def __init__(self, simulation, takes_other_way=False):
        self._simulation = simulation
        self._world = simulation.world
        self._takes_other_way = takes_other_way
        self._confirmed = set()
        self._has_vouched = False
        self._found = ""
        self._fields = {}
        """The fields of the sentence that is being followed."""
        self._step = None
        """The step of the manual that is being taken."""
        self._subjects = []
        """The hosts that "it" and "them" mean."""
        self._newcomers = []
        self._shut_down = []
        self._has_typed = False
        self.followed = []
        """The sentences that were followed."""

    def reach(self, command, outcome):
        """Type ``command`` and follow the advice, until a run has the ``outcome`` and the status has nothing to do."""
        for _attempt in range(3):
            if any(screen.outcome == outcome for screen in self.follow(command)):
                return
        raise Violation("the advice does not lead to the goal", command)

    def follow(self, command=STATUS):
        """Type ``command``, and follow each screen until the status has nothing to do. Return the screens."""
        screens = []
        for _screen in range(_MAX_SCREENS):
            screens.append(screen := self._type(command))
            if command == STATUS and not (screen.advice or screen.offers):
                return screens
            command = self._follow_screen(command, screen)
        raise Violation("the advice goes round in a circle")

    def follow_runbook(self, anchor, host=None, newcomers=()):
        """Take the steps under ``anchor``, for the lost or new ``host``. ``newcomers`` are to join the service."""
        self._newcomers += newcomers
        self._subjects = [host]
        steps, meanings = list_steps(anchor), self._get_meanings(anchor)
        if len(steps) != len(meanings):
            raise Violation("the manual has other steps than the reader knows", anchor)
        for number, (step, meaning) in enumerate(zip(steps, meanings, strict=True), 1):
            if not set(meaning.names) <= set(step.names):
                raise Violation("a step of the manual lacks a name", f"{anchor}, step {number}: {meaning.names}")
            self._step, self._fields = step, {}
            self._simulation.note_manual_step(f"step {number} of {anchor}.")
            self._act(meaning.actions)

    def _get_meanings(self, anchor):
        return _SECTIONS[anchor]

    def has_shut_down(self, host):
        return host in self._shut_down

    def _type(self, command):
        # A confirmation is kept in the command line only as long as it is true.
        self._confirmed -= {host.name for host in self._world.listed if host.is_on and not host.defect}
        printed = _CONFIRMED.search(command)
        names = self._confirmed | set(printed[1].split(",") if printed else ())
        if names:
            command = f"{command.replace(printed[0], '') if printed else command}"
            command += f" -e timelock_confirmed_down={','.join(sorted(names))}"
        if self._has_vouched and VOUCHING not in command:
            command += VOUCHING
        if not self._simulation.is_honest(command):
            raise Violation("the advice asks to confirm what is not true", command)
        self._world.pass_time(600)
        self._simulation.type(command)
        screen = self._simulation.screen
        self._simulation.story += [f"    {' '.join(line.split())}" for line in screen.text.splitlines()[1:]]
        return screen

    def _follow_screen(self, command, screen):
        """Do what the ``screen`` of ``command`` says by hand, and return the command to type next."""
        offers = screen.offers
        for offer in offers[1:] if self._takes_other_way else ():
            if confirmed := _CONFIRMED.search(offer.command):
                self._find_hosts(confirmed[1])
                self._stop()
                return offer.command
        self._has_typed = False
        for advice in screen.advice:
            self._found = advice.found
            self._find_hosts(advice.found)
            self._carry_out(advice)
            if self._has_typed:  # The runbook has led to later screens.
                return STATUS
        if not offers:
            return STATUS
        if names := offers[0].starts:
            if set(names) <= self._confirmed:  # The advice has had it confirmed as broken instead.
                return command
            self._find_hosts(offers[0].purpose)
            self._start()
            return STATUS
        return offers[0].command

    def _carry_out(self, advice):
        rest = advice.do
        variable, actions = _BY_VARIABLE.get(advice.code, (None, ()))
        if variable and variable in rest and not read_first(rest, (*_SENTENCES, CODES[advice.code])):
            self._simulation.note_manual_step(rest)
            self._act(actions)
            return
        while rest:
            if not (first := read_first(rest, _SENTENCES)):
                raise Violation("the reader cannot carry out the advice", rest)
            sentence, match = first
            self.followed.append(sentence)
            self._simulation.note_manual_step(match[0])
            self._fields = match.groupdict()
            self._find_hosts(self._fields.get("node") or self._fields.get("nodes"))
            if not self._act(_SENTENCES[sentence]):
                return
            rest = rest[match.end() :].lstrip()

    def _act(self, actions):
        """Take the ``actions`` until a condition is false, and return whether all were true."""
        for action in actions:
            try:
                action(self)
            except DoesNotApply:
                return False
            self._world.work()
            self._check_one_election()
        return True

    def _check_one_election(self):
        """Raise Violation if two embedded nodes that run on a live bound may both become leader."""
        running = [host.client.configuration for host in self._world.hosts if host.client]
        embedded = [one for one in running if not one.namespace]
        if len(embedded) < 2 or self._world.store == "invalidated":
            return
        places = {one.local_server for one in embedded}
        leaders = set(embedded[0].leaders)
        have_one_list = all(set(one.leaders) == leaders and 2 * one.quorum > len(leaders) for one in embedded)
        if not (have_one_list and len(places) == len(embedded) and places <= leaders):
            raise Violation("the advice leads to a second leader")

    def _find_hosts(self, text):
        """Return the hosts that ``text`` names. Without a name, they are those that were meant last."""
        if names := find_nodes(text or ""):
            self._subjects = [self._look_up(name) for name in names]
        return self._subjects

    def _look_up(self, name):
        """Return the host with this ``name``. Of a machine that was destroyed, only the name is left."""
        return self._world.host(name) or Host(name, 0, is_on=False, is_listed=False)

    def _write(self, host, content):
        self._world.write(host, CONFIG, content)
        host.has_foreign_file = True

    def _edit(self, host, pattern, replacement):
        self._write(host, re.sub(pattern, replacement, host.content.decode()).encode())

    def _find_model(self):
        """Return a node of the group, other than the subjects, whose file is no hold."""
        others = [host for host in self._world.listed if host.is_reachable and host not in self._subjects]
        return next(host for host in others if parse(host.content))

    # Conditions.

    def _retire_unless_at_address(self):
        [host] = self._find_hosts(self._fields["lacks_place"])
        if url_of(host.number) not in self._fields["lacks_place"].split():
            self._act(_RETIRE)
            raise DoesNotApply

    def _require_embedded(self):
        if parse(self._find_model().content).namespace:
            raise DoesNotApply

    def _is_run_unfinished(self):
        return self._type(STATUS).status["agree"] == "in between"

    def _require_unfinished_run(self):
        if not self._is_run_unfinished():
            raise DoesNotApply

    def _require_no_unfinished_run(self):
        if self._is_run_unfinished():
            raise DoesNotApply

    def _require_broken(self):
        if not any(host.defect for host in self._subjects):
            raise DoesNotApply

    def _give_up_on_dead_nodes(self):
        self._takes_other_way = True

    # Processes and machines.

    def _stop(self):
        for host in self._subjects:
            host.client = None

    def _turn_to_node_that_stays_held(self):
        self._find_hosts(find(sentences.MUST_STAY_HELD, self._found)["node"])

    def _stop_all(self):
        for host in self._world.listed:
            host.client = None

    def _stop_all_but_one(self):
        self._subjects = self._world.listed[1:]
        self._newcomers += self._subjects
        for host in self._subjects:
            host.client = None
            self._write(host, b"")

    def _start(self):
        for host in self._subjects:
            host.is_confirmed_down = False
            self._world.start(host)

    def _start_all(self):
        self._subjects = self._world.listed
        self._start()

    def _shut_down_for_good(self):
        for host in self._subjects:
            self._simulation.happen(Event("die", host.name))
            self._shut_down.append(host)

    def _destroy_dead_machines(self):
        self._subjects = [host for host in self._world.hosts if not host.is_on]
        self._shut_down_for_good()

    def _require_gone_for_good(self):
        self._subjects = [host for host in self._world.hosts if not host.is_on]

    def _repair_and_migrate(self):
        for host in self._subjects:
            self._simulation.happen(Event("repair", host.name))
        self._migrate()

    def _check_no_process(self):
        if any(host.client for host in self._subjects):
            raise Violation("the advice asks to confirm what is not true")

    # The inventory and the command line.

    def _take_out_of_group(self):
        for host in self._subjects:
            host.is_listed = False

    def _add_to_group(self):
        for host in self._subjects:
            host.is_listed = True

    def _confirm(self):
        self._confirmed |= {host.name for host in self._subjects}

    def _reconnect_unless_dead(self):
        if running := [host for host in self._subjects if host.is_on]:
            self._simulation.replay([Event("come_back", host.name) for host in running])
            raise DoesNotApply

    def _confirm_dead_hosts(self):
        self._confirmed |= {host.name for host in self._subjects if not host.is_on}

    def _list_again_unless_gone(self):
        if any(host.is_on for host in self._subjects):
            self._add_to_group()
            raise DoesNotApply

    def _list_every_node(self):
        self._subjects = [host for host in self._world.hosts if not host.is_listed]
        self._add_to_group()
        self._confirmed |= {host.name for host in self._subjects if not host.is_on}

    def _vouch(self):
        self._has_vouched = True

    def _follow_named_playbook(self):
        self.follow(f"{self._step.names[0]}.yml")
        self._has_typed = True

    def _migrate(self):
        self._type("migrate.yml")

    def _abort(self):
        self._type("abort.yml")

    def _follow_link(self):
        [anchor] = self._step.links
        self.follow_runbook(anchor)

    def _change_leader_blocks(self):
        self.follow_runbook("change-the-leader-blocks")

    def _roll_back_one_node(self):
        self.follow_runbook("roll-back-one-node-first")

    # Files.

    def _copy_files(self):
        """Give the subjects the files of the node that the sentence names, or else of any other."""
        model = self._world.host(self._fields["model"]) if "model" in self._fields else self._find_model()
        for host in self._subjects:
            self._write(host, model.content)

    def _require_serving_model(self):
        if not self._world.serves(self._world.host(self._fields["model"])):
            raise DoesNotApply

    def _turn_to_newcomers(self):
        self._subjects = self._newcomers

    def _take_own_place_if_embedded(self):
        [host] = self._subjects
        configuration = parse(host.content)
        if configuration.namespace:
            return
        if url_of(host.number) not in configuration.leaders:
            raise Violation("the advice does not say what becomes of a node without a place")
        self._set_local_server()

    def _restore_kept_file(self):
        [host] = self._subjects
        self._write(host, kept_file(host))

    def _remove_timelock(self):
        self._edit(self._subjects[0], r"(?m)^  timelock:\n(    .*\n)*", "")

    def _add_kept_leader_block(self):
        kept = b"".join(self._list_kept_files(self._world.host(self._fields["model"]))).decode()
        [host] = self._subjects
        self._write(host, host.content + _LEADER_BLOCK.search(kept)[0].encode())

    def _copy_file_from_before_rename(self):
        other = next(host for host in self._world.listed if host.is_reachable)
        for_timelock = [content for content in self._list_kept_files(other) if parse(content).namespace]
        self._write(self._subjects[0], for_timelock[-1] if for_timelock else other.content)

    @staticmethod
    def _list_kept_files(host):
        return [content for path, (content, _changed) in host.files.items() if ".timelock-kept-" in path]

    def _copy_file_with_namespace(self):
        namespace = self._fields["namespace"]
        others = [host for host in self._world.listed if host.is_reachable]
        files = [content for host in others for content in (host.content, *self._list_kept_files(host))]
        fitting = next(content for content in files if parse(content) and parse(content).namespace == namespace)
        for host in self._subjects:
            self._write(host, fitting)

    def _write_old_login(self):
        self._edit(self._subjects[0], NEW_LOGIN, OLD_LOGIN)

    def _copy_login(self):
        [host] = self._subjects
        self._edit(host, "(dbLogin|username): .*", rf"\1: {parse(self._find_model().content).login}")

    def _set_local_server(self):
        for host in self._subjects:
            self._edit(host, "localServer: .*", f"localServer: {url_of(host.number)}")

    def _delete_marker(self):
        for host in self._subjects:
            host.files.pop(host.marker, None)

    def _give_all_an_embedded_file(self):
        listed = self._world.listed
        self._subjects = [host for host in listed if not _has_embedded_file(host)]
        self._copy_files()

    def _write_leader_blocks(self):
        leaders = [url_of(host.number) for host in self._world.listed]
        for host in self._world.listed:
            settings = {"quorumSize": len(leaders) // 2 + 1, "leaders": leaders, "localServer": url_of(host.number)}
            block = "".join(f"    {key}: {json.dumps(value)}\n" for key, value in settings.items())
            self._write(host, f"{_LEADER_BLOCK.sub('', host.content.decode())}  leader:\n{block}".encode())


_LEAVE = (Reader._take_out_of_group, Reader._confirm)
_RETIRE = (Reader._shut_down_for_good, *_LEAVE)
_COPY_EMBEDDED = (Reader._copy_files, Reader._set_local_server)
_TAKE_NAMESPACE = (Reader._stop, Reader._copy_file_with_namespace)

_SENTENCES = {
    CODES["config-mixed-active"]: (Reader._stop_all,),
    CODES["inventory-changed"]: (Reader._list_again_unless_gone, Reader._confirm),
    CODES["inventory-node-missing"]: (Reader._list_every_node,),
    CODES["node-on-old-service"]: (Reader._stop,),
    sentences.ABORT_BEFORE_EDIT: (Reader._abort,),
    sentences.ADD_KEPT_LEADER_BLOCK: (
        Reader._stop, Reader._remove_timelock, Reader._add_kept_leader_block, Reader._set_local_server,
    ),
    sentences.BRING_BACK: (Reader._require_gone_for_good, *_RETIRE),
    sentences.BRING_OTHERS_BACK: (Reader._require_gone_for_good, *_RETIRE),
    sentences.CLOSED_TO_NODE: (),
    sentences.CONFIRM_DEAD_HOST: (Reader._confirm_dead_hosts,),
    sentences.COPY_EMBEDDED_FILES: _COPY_EMBEDDED,
    sentences.COPY_FILES: (Reader._copy_files,),
    sentences.COPY_FILES_OF_ANY: (Reader._copy_files, Reader._take_own_place_if_embedded),
    sentences.COPY_FILES_ONCE_SERVING: (Reader._require_serving_model, *_COPY_EMBEDDED),
    sentences.COPY_LOGIN: (Reader._copy_login,),
    sentences.COPY_LOGIN_TO: (Reader._copy_login,),
    sentences.DELETE_MARKER: (Reader._delete_marker,),
    sentences.DISTRUST_HELD_FILE: (),
    sentences.DO_NOT_START: (),
    sentences.DO_NOT_START_BESIDE_OTHERS: (),
    sentences.DO_NOT_START_YET: (),
    sentences.GIVE_NAMESPACE: (Reader._copy_file_with_namespace,),
    sentences.JOIN_RENAME: _TAKE_NAMESPACE,
    sentences.KEEP_NAMESPACE: (),
    sentences.KEEP_OUT_UNTIL_MIGRATED: (Reader._stop, Reader._take_out_of_group),
    sentences.LEAVE_OLD_NAMESPACE: _TAKE_NAMESPACE,
    sentences.LEAVE_OTHER_NAMESPACE: _TAKE_NAMESPACE,
    sentences.MIGRATE_TO_KEEP_FILE: (Reader._migrate,),
    sentences.NO_FREE_PLACE: (),
    sentences.REPAIR_AND_MIGRATE: (Reader._repair_and_migrate,),
    sentences.REPAIR_OTHERS: (Reader._give_up_on_dead_nodes,),
    sentences.RESTART: (Reader._stop, Reader._start),
    sentences.RESTORE_KEPT_FILE: (Reader._restore_kept_file,),
    sentences.RETIRE: _RETIRE,
    sentences.RETIRE_HELD_NODE: (Reader._turn_to_node_that_stays_held, Reader._stop, *_LEAVE),
    sentences.RETIRE_IF: (Reader._retire_unless_at_address,),
    sentences.RETIRE_OR_CHANGE_BLOCKS: _RETIRE,
    sentences.ROLL_BACK_ONE_NODE: (Reader._roll_back_one_node,),
    sentences.RUNS_ALONE: (),
    sentences.SEE_LOST_NODE: (),
    sentences.SHRINK_ELECTION: (Reader._require_gone_for_good, Reader._change_leader_blocks),
    sentences.START_UNLESS_BROKEN: (Reader._start, Reader._require_broken, Reader._confirm),
    sentences.STAYS_HELD: (),
    sentences.TAKE_KEPT_LOGIN: (Reader._write_old_login,),
    sentences.WRITE_OLD_LOGIN: (Reader._write_old_login,),
}  # fmt: skip
"""What each sentence asks for."""

_BY_VARIABLE = {
    "node-unreachable": ("timelock_confirmed_down", (Reader._reconnect_unless_dead, Reader._confirm)),
    "proof-missing": ("timelock_accept_unproven", (Reader._check_no_process, Reader._vouch)),
}
"""What advice without an id asks for, if it is for that code and names that variable."""

_ADD = Meaning([Reader._add_to_group])
_DESTROY = Meaning([Reader._shut_down_for_good, Reader._take_out_of_group])
_FOLLOW_STATUS = Meaning([Reader._follow_named_playbook], ["status"])
_START = Meaning([Reader._start])
_SECTIONS = {
    "a-lost-node-comes-back": [Meaning([Reader._stop]), _ADD, _FOLLOW_STATUS],
    "add-a-node-during-a-rename": [Meaning([Reader._copy_file_from_before_rename]), Meaning(), _ADD, _FOLLOW_STATUS],
    "add-a-node-on-timelock": [Meaning([Reader._copy_files]), _START, _ADD, _FOLLOW_STATUS],
    "change-the-leader-blocks": [
        Meaning(
            [Reader._destroy_dead_machines, Reader._take_out_of_group, Reader._require_unfinished_run, Reader._confirm],
            ["timelock_confirmed_down"],
        ),
        Meaning([Reader._stop_all]),
        Meaning([Reader._turn_to_newcomers, Reader._add_to_group]),
        Meaning([Reader._give_all_an_embedded_file, Reader._delete_marker], [".timelock-held"]),
        Meaning([Reader._write_leader_blocks], ["leaders", "localServer", "quorumSize"]),
        Meaning([Reader._require_no_unfinished_run, Reader._start_all]),
        _FOLLOW_STATUS,
    ],
    "remove-a-lost-node": [_DESTROY, Meaning([Reader._require_embedded, Reader._follow_link]), _FOLLOW_STATUS],
    "replace-a-lost-node": [
        _DESTROY,
        Meaning([Reader._turn_to_newcomers, Reader._copy_files]),
        Meaning([Reader._require_embedded, Reader._set_local_server], ["localServer"]),
        _START,
        _ADD,
        _FOLLOW_STATUS,
    ],
    "roll-back-one-node-first": [
        Meaning([Reader._stop_all_but_one]),
        Meaning(_LEAVE, ["timelock_confirmed_down"]),
        Meaning([Reader._follow_named_playbook], ["reverse"]),
        Meaning([Reader._follow_link]),
    ],
}
"""What each step of these sections of the manual asks for."""
