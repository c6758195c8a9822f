# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who does what the screens and the runbook say, word for word, and nothing else.

Each sentence of advice must be one that this reader can carry out, or the history fails. The reader knows what a person
at the machines can see: their addresses, their files, and whether they are dead. It never asks which file is right.
"""

from __future__ import annotations

import json
import re

from .controller import CLOCK
from .faults import kept_file
from .history import Event
from .playbooks import ROOT
from .simulation import VOUCHING
from .world import CONFIG, NEW_LOGIN, OLD_LOGIN, SERVICE, Host, Violation, parse, url_of

STATUS = "status.yml"
_MAX_SCREENS = 12
_NODE = rf"{SERVICE}-\d+"
_NODES = rf"{_NODE}(?:, ?{_NODE})*"
_LEADER_BLOCK = re.compile(r"(?m)^  leader:\n(    .*\n)*")
_PHRASES = []


def understands(*patterns):
    """Register the decorated method for the phrases that match ``patterns``. It gets the groups of the match."""

    def register(method):
        _PHRASES.extend((re.compile(pattern), method) for pattern in patterns)
        return method

    return register


def read_section(heading):
    """Return the text under ``heading``, up to the next heading, from the one page of the manual that has it."""
    pages = (page.read_text(encoding="utf-8") for page in (ROOT / "docs").rglob("*.md"))
    [section] = [text for page in pages for text in re.findall(rf"(?ms)^#+ {heading}\n(.*?)(?=^#|\Z)", page)]
    return section


def list_runbook_steps(heading):
    """Return the numbered steps under a ``heading`` of the manual, each with its commands, as one line.

    A link is given as its text in brackets.
    """
    steps = re.findall(r"(?m)^\d+\. (.*(?:\n+   .*)*)", read_section(heading))
    return [re.sub(r"(?<=\])\([^)]+\)|`|\*\*", "", " ".join(step.split())) for step in steps]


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
        self._subjects = []
        """The hosts that "it" and "them" mean."""
        self._newcomers = []
        self._shut_down = []
        self._has_typed = False
        self.followed = []
        """The advice that was followed."""

    def reach(self, command, result):
        """Type ``command`` and follow the advice, until a run prints ``result`` and the status has nothing to do."""
        for _attempt in range(3):
            if any(screen.startswith(f"{SERVICE}: {result}") for screen in self.follow(command)):
                return
        raise Violation("the advice does not lead to the goal", command)

    def follow(self, command=STATUS):
        """Type ``command``, and follow each screen until the status has nothing to do. Return the screens."""
        screens = []
        for _screen in range(_MAX_SCREENS):
            screens.append(self._type(command))
            advice = self._list_advice(command)
            if command == STATUS and not (advice or self._simulation.screen.offers):
                return screens
            command = self._follow_screen(command, advice)
        raise Violation("the advice goes round in a circle")

    def follow_runbook(self, heading, host=None, newcomers=()):
        """Take the steps under ``heading``, for the lost or new ``host``. ``newcomers`` are to join the service."""
        self._newcomers += newcomers
        self._subjects = [host]
        for step in list_runbook_steps(heading):
            self._carry_out(step)

    def has_shut_down(self, host):
        return host in self._shut_down

    def _type(self, command):
        # A confirmation is kept in the command line only as long as it is true.
        self._confirmed -= {host.name for host in self._world.listed if host.is_on and not host.defect}
        printed = re.search(r" -e timelock_confirmed_down=(\S+)", command)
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
        text = self._simulation.screen.text
        self._simulation.story += [f"    {' '.join(line.split())}" for line in text.splitlines()[1:]]
        return text

    def _list_advice(self, command):
        """Return what the screen has found and what it says to do, in pairs."""
        text = self._simulation.screen.text
        if command != STATUS:
            if left_held := re.search(rf"(?m)^{SERVICE}: (.*, so it stays held\.) (.*)", text):
                return [left_held.groups()]
            to_do = re.search(r"(?m)^  To do: (.*)", text)
            causes = re.findall(r"(?m)^  (?:Cause|Blocked by) \(.*?\): (.*)", text)
            return [(causes[-1], to_do[1])] if to_do else []
        # A line of the status does not show where its advice begins. The plan is asked only for that.
        plan = CLOCK.run.hostvars["localhost"]["timelock_plan"]["services"][SERVICE]
        known = [*plan["refusals"], *plan["drifted"], *plan["next"]["refusals"], *plan["next"]["stay_held"]]
        parts = {f"{SERVICE}: {one['msg']}": (one["found"], one["do"]) for one in known}
        return [parts[line] for line in text.splitlines() if line in parts]

    def _follow_screen(self, command, advice):
        """Do what the screen of ``command`` says by hand, and return the command to type next."""
        offers = self._simulation.screen.offers
        for offer in offers:
            named = re.match(rf"Or make sure that ({_NODES}) is stopped", offer.purpose)
            if named and self._takes_other_way:
                self._stop(named[1])
                return offer.command
        self._has_typed = False
        for found, do in advice:
            self._found = found
            self._find_hosts(found)
            self._carry_out(do)
            if self._has_typed:  # The runbook has led to later screens.
                return STATUS
        if not offers:
            return STATUS
        if by_hand := re.match(rf"On the host of ({_NODES})", offers[0].purpose):
            if by_hand[1] in self._confirmed:  # The advice has had it confirmed as broken instead.
                return command
            self._start(by_hand[1])
            return STATUS
        return offers[0].command

    def _carry_out(self, advice):
        self.followed.append(advice)
        phrases = [(pattern, method) for pattern, method in _PHRASES if hasattr(self, method.__name__)]
        rest = advice
        while rest:
            matches = [(match, method) for pattern, method in phrases if (match := pattern.match(rest))]
            if not matches:
                raise Violation("the reader cannot carry out the advice", rest)
            match, method = max(matches, key=lambda pair: pair[0].end())
            self._simulation.note_manual_step(match[0])
            try:
                method(self, *match.groups())
            except DoesNotApply:
                return
            self._world.work()
            self._check_one_election()
            rest = re.sub(r"^[.,:]? ?(and |Then |then )?", "", rest[match.end() :])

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
        names = re.findall(_NODE, text or "")
        if names:
            self._subjects = [self._look_up(name) for name in dict.fromkeys(names)]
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

    # Words that ask for nothing.

    @understands(
        "It stays held", "Do not start (?:it|the node)( yet)?(?= ?[.:]|$)", "do not start it",
        "Do not start it by hand: [^.]*",
        "Do not follow the steps in the held file: [^.]*", "The others' leader block has no free place for it",
        r"To keep it instead, see '[^']*' in the manual[^.]*", "[Ss]ee '[^']*' in the manual",
        r"Leave the nodes with the namespace \w+ as they are: [^.]*", "A run has closed the store, so [^.]*",
        "Find what (restored its old file|changed its file)",
        "it may still issue embedded timestamps from memory",
        r"th\w+ namespace (\w+ issues|may issue) old timestamps",
        "The run cannot check that it is down", "Without that copy, only a single node can be rolled back [^.]*",
        "Keep any one node, and add the others afterwards", "give the rest an election of their own",
        "The service's embedded node runs alone, [^.]*", "Do not restart any node",
        "Do not start it beside another node: [^.]*", "Keep only the nodes of one election in [^.]*",
        "with its own addresses",  # Apart from localServer, the simulator's files have none.
        "With its old leader block it could elect a second leader", "--limit is not enough",
        "The remaining node then serves alone",
        "If it is in fact running, correct [^.]*",
        "If it is in fact healthy, correct [^.]*", "If that URL needs a login, set [^.]*",
        "Start a node only when the status says so",
        "Before you change any file, find out whether a node has served on TimeLock",
    )  # fmt: skip
    def _take_note(self, *_groups):
        pass

    # Conditions.

    @understands(r"If the address of (\S+) is not (.*?), (shut it down .*?)\. Otherwise")
    def _compare_address(self, name, addresses, if_not):
        [host] = self._find_hosts(name)
        if url_of(host.number) not in addresses.split(" or "):
            self._carry_out(if_not)
            raise DoesNotApply

    @understands("If the service is embedded")
    def _require_embedded(self):
        if parse(self._find_model().content).namespace:
            raise DoesNotApply

    @understands("If (no|a) run is unfinished")
    def _require_unfinished_run(self, how_many):
        is_unfinished = " in between " in self._type(STATUS)
        if is_unfinished != (how_many == "a"):
            raise DoesNotApply

    @understands("If it is broken for good")
    def _require_broken(self):
        if not any(host.defect for host in self._subjects):
            raise DoesNotApply

    @understands("Repair the other nodes, so that they can start")
    def _give_up_on_dead_nodes(self):
        self._takes_other_way = True

    # Processes and machines.

    @understands(rf"[Ss]top (it|that node|{_NODES})(?: now)?", "Stop (the node|it) if it runs")
    def _stop(self, names):
        for host in self._find_hosts(names):
            host.client = None

    @understands("Do not start a node that stays held, or release its hold")
    def _turn_to_node_that_stays_held(self):
        self._find_hosts(re.search(rf"So {_NODE} must stay held", self._found)[0])

    @understands("Stop every node, and check that its process is gone", "Stop the service on all nodes")
    def _stop_all(self):
        for host in self._world.listed:
            host.client = None

    @understands("Stop all nodes but one, check that their processes are gone, and rename their configuration files")
    def _stop_all_but_one(self):
        self._subjects = self._world.listed[1:]
        self._newcomers += self._subjects
        for host in self._subjects:
            host.client = None
            self._write(host, b"")

    @understands("Start (it)", "Bring (the node) into service first")
    def _start(self, names):
        for host in self._find_hosts(names):
            host.is_confirmed_down = False
            self._world.start(host)

    @understands("restart it")
    def _restart(self):
        self._stop("it")
        self._start("it")

    @understands("start every node")
    def _start_all(self):
        self._subjects = self._world.listed
        self._start("them")

    @understands(rf"[Ss]hut (it|{_NODES}) down for good", "[Dd]estroy (its|their|the old|the lost node's) machines?")
    def _shut_down_for_good(self, names):
        for host in self._find_hosts(names):
            self._simulation.happen(Event("die", host.name))
            self._shut_down.append(host)

    @understands("Destroy each machine that leaves the service")
    def _destroy_dead_machines(self):
        self._subjects = [host for host in self._world.hosts if not host.is_on]
        self._shut_down_for_good("them")

    @understands(
        r"Bring (?:them|the other nodes) back(?:, and put them into the service's group)?\. If they are gone for good"
    )
    def _require_gone_for_good(self):
        self._subjects = [host for host in self._world.hosts if not host.is_on]

    @understands("Once the others are migrated, repair the node and migrate again, or remove the node from [^.]*")
    def _repair_and_migrate(self):
        for host in self._subjects:
            self._simulation.happen(Event("repair", host.name))
        self._run_once("migrate")

    @understands("Check that no process of the service is left on any host")
    def _check_no_process(self):
        if any(host.client for host in self._subjects):
            raise Violation("the advice asks to confirm what is not true")

    # The inventory and the command line.

    @understands(
        "[Tt]ake (?:it|them|the stopped nodes) out of the (?:service's )?group",
        "keep it down and out of the service's group until the service is on TimeLock",
    )
    def _take_out_of_group(self):
        for host in self._subjects:
            host.is_listed = False

    @understands("Add it to the service's group(?:, unless it is still there)?")
    def _add_to_group(self):
        for host in self._subjects:
            host.is_listed = True

    @understands("Add each new node to the service's group")
    def _add_newcomers(self):
        self._subjects = self._newcomers
        self._add_to_group()

    @understands("name (?:it|them|the machine) in timelock_confirmed_down")
    def _confirm(self):
        self._confirmed |= {host.name for host in self._subjects}

    @understands(r"Fix the connection, and test it with .*?ping\. Only if the host is dead")
    def _reconnect_unless_dead(self):
        if running := [host for host in self._subjects if host.is_on]:
            self._simulation.replay([Event("come_back", host.name) for host in running])
            raise DoesNotApply

    @understands("If that node's host is dead, check the status again with its name in timelock_confirmed_down")
    def _confirm_dead_hosts(self):
        self._confirmed |= {host.name for host in self._subjects if not host.is_on}

    @understands(r"Add that node to the service's group again\. If it is gone for good")
    def _list_again_unless_gone(self):
        if any(host.is_on for host in self._subjects):
            self._add_to_group()
            raise DoesNotApply

    @understands(
        r"Put every node of the service into its group, even a node whose host is dead\. Name a dead node in"
        " timelock_confirmed_down"
    )
    def _list_every_node(self):
        self._subjects = [host for host in self._world.hosts if not host.is_listed]
        self._add_to_group()
        self._confirmed |= {host.name for host in self._subjects if not host.is_on}

    @understands("set timelock_accept_unproven to a sentence that says what you checked")
    def _vouch(self):
        self._has_vouched = True

    @understands("Run (status|reverse), and do what it says")
    def _run(self, playbook):
        self.follow(f"{playbook}.yml")
        self._has_typed = True

    @understands("Run the playbook (migrate), which [^.]*", "(Abort) the unfinished run first: [^.]*")
    def _run_once(self, playbook):
        self._type(f"{playbook.lower()}.yml")

    @understands(
        r"for the steps, see '([^']*)' in the manual", r"(?:To get the others back, )?\[(change the leader blocks)\]"
    )
    def _turn_to_runbook(self, heading):
        self.follow_runbook(heading.capitalize())

    # Files.

    @understands(rf"[Gg]ive (it|{_NODE}) the configuration files of ({_NODE})")
    def _copy_files(self, name, model):
        for host in self._find_hosts(name):
            self._write(host, self._world.host(model).content)

    @understands(rf"wait until ({_NODE}) serves, and give ({_NODE}) its configuration files")
    def _copy_files_once_serving(self, model, name):
        if not self._world.serves(self._world.host(model)):
            raise DoesNotApply
        self._copy_files(name, model)

    @understands("Give the (new )?node the configuration files (?:of another node|that the others have)")
    def _copy_any_files(self, is_new):
        if is_new:
            self._subjects = self._newcomers
        self._copy_files("it", self._find_model().name)

    @understands(
        "If those are embedded, their leaders must list its address, and only its own file may have that as [^.]*"
    )
    def _take_own_place_if_embedded(self):
        [host] = self._subjects
        configuration = parse(host.content)
        if configuration.namespace:
            return
        if url_of(host.number) not in configuration.leaders:
            raise Violation("the advice does not say what becomes of a node without a place")
        self._set_local_server()

    @understands("Pause whatever wrote the file, [^.]*. Then copy the kept file over it, but do not start the node")
    def _restore_kept_file(self):
        [host] = self._subjects
        self._write(host, kept_file(host))

    @understands("remove timelock and timelockRuntime from its files")
    def _remove_timelock(self):
        self._edit(self._subjects[0], r"(?m)^  timelock:\n(    .*\n)*", "")

    @understands(rf"add the leader block that ({_NODE}) has kept")
    def _add_kept_leader_block(self, model):
        kept = b"".join(self._list_kept_files(self._world.host(model))).decode()
        [host] = self._subjects
        self._write(host, host.content + _LEADER_BLOCK.search(kept)[0].encode())

    @understands("Give the node the configuration files that the others had before the rename")
    def _copy_file_from_before_rename(self):
        other = next(host for host in self._world.listed if host.is_reachable)
        for_timelock = [content for content in self._list_kept_files(other) if parse(content).namespace]
        self._write(self._subjects[0], for_timelock[-1] if for_timelock else other.content)

    @staticmethod
    def _list_kept_files(host):
        return [content for path, (content, _changed) in host.files.items() if ".timelock-kept-" in path]

    @understands(
        r"give the node the file with the namespace (\w+)",
        r"If it belongs to this service, give it the others' file with the namespace (\w+)",
        rf"Give {_NODES} the file for TimeLock again, with the namespace (\w+)",
    )
    def _copy_file_with_namespace(self, namespace):
        others = [host for host in self._world.listed if host.is_reachable]
        files = [content for host in others for content in (host.content, *self._list_kept_files(host))]
        fitting = next(content for content in files if parse(content) and parse(content).namespace == namespace)
        for host in self._subjects:
            self._write(host, fitting)

    @understands(
        "Write the old login and its password into the node's configuration file",
        "Take the database login from that kept file too",
    )
    def _write_old_login(self):
        self._edit(self._subjects[0], NEW_LOGIN, OLD_LOGIN)

    @understands(rf"Give (the node|{_NODE}) the login that the others have(?:: the fence has disabled its own)?")
    def _copy_login(self, name):
        [host] = self._find_hosts(name)
        self._edit(host, "(dbLogin|username): .*", rf"\1: {parse(self._find_model().content).login}")

    @understands("also as localServer", "set localServer to the node's own address")
    def _set_local_server(self):
        for host in self._subjects:
            self._edit(host, "localServer: .*", f"localServer: {url_of(host.number)}")

    @understands(r"delete (?:the|its) \.timelock-held file(?: beside its configuration|, if there is one)")
    def _delete_marker(self):
        for host in self._subjects:
            host.files.pop(host.marker, None)

    @understands("If a node is held or has no embedded file, give it the configuration files of a node that has one")
    def _give_all_an_embedded_file(self):
        listed = self._world.listed
        self._subjects = [host for host in listed if not _has_embedded_file(host)]
        self._copy_files("them", self._find_model().name)

    @understands(
        r"In every file, set leaders to the addresses of all nodes, and localServer to the node's own\. Set quorumSize"
        " to the smallest number above half of the nodes"
    )
    def _write_leader_blocks(self):
        leaders = [url_of(host.number) for host in self._world.listed]
        for host in self._world.listed:
            settings = {"quorumSize": len(leaders) // 2 + 1, "leaders": leaders, "localServer": url_of(host.number)}
            block = "".join(f"    {key}: {json.dumps(value)}\n" for key, value in settings.items())
            self._write(host, f"{_LEADER_BLOCK.sub('', host.content.decode())}  leader:\n{block}".encode())
