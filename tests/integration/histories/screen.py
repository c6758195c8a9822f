# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the operator sees at the end of a run, and the oracle that compares that with the world.

A screen is read by its commands, codes and names, by the ids of its sentences, and by the JSON that it is made from.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.atlasdb.timelock.plugins.filter import fleet

from .wording import CODES, SECOND_SERVICE_IS_LIVE, find_nodes, says, sentences
from .world import CLOSED, INVALIDATED, SERVICE, Violation, parse

_OF_A_PLAN = {"at_once": 1, "widest": 0, "forks": 5, "validate_certs": True, "is_applied": False, "with_diff": False}
_NEEDS_A_FIX = (sentences.WHEN_FIXED, sentences.ONCE_FIXED, sentences.TAKE_OVER_WHEN_FIXED, sentences.FINISH_WHEN_FIXED)
_ENDS_ON_TIMELOCK = ("migrated", "renamed", "started", "given the list")
_ENDS_EMBEDDED = ("reversed", "rehearsed")

Json = Mapping[str, Any]


class Offer(NamedTuple):
    """A printed ``command``, and the words before it."""

    purpose: str
    command: str
    is_alternative: bool = False
    """Whether it is another way than the usual one: the second of two commands, or a repair."""

    @property
    def is_a_run(self):
        return ".yml" in self.command and self.command != "status.yml"

    @property
    def starts(self) -> list[str]:
        """The nodes on whose hosts it is to be typed, to start them by hand."""
        return [] if ".yml" in self.command else find_nodes(self.purpose)

    @property
    def stops_no_node(self):
        """Whether it is an alternative that names no serving node to stop."""
        return self.is_alternative and not says(self.purpose, sentences.STOPS_NODES, sentences.STOPS_EVERY_NODE)

    @property
    def needs_a_fix(self):
        return says(self.purpose, *_NEEDS_A_FIX)


class Advice(NamedTuple):
    """A finding that the screen shows, with what it says to ``do``."""

    code: str
    found: str
    do: str


class Screen(NamedTuple):
    """``refused`` has the codes with which the plan has refused the run. ``nodes`` are those of the plan.

    ``repeated`` are the call's options and their values, which a printed command has too unless it sets them itself.
    """

    text: str = ""
    refused: tuple[str, ...] = ()
    nodes: Sequence[str] = ()
    repeated: Sequence[tuple[str, str]] = ()
    foreseen: tuple[str, ...] = ()
    """The codes with which the plan has said that it would leave nodes down, or might fail."""
    advice: Sequence[Advice] = ()
    cause: str = ""
    """The code with which the run has failed."""
    plan: Json = {}
    """The service's plan, with which the run began."""
    status: Json = {}
    """The service's ``status`` in docs/json.md, as of the run's end."""
    end: Json = {}
    """The service's ``end`` in a report."""
    has_failed: bool = False
    reading: Json = {}
    """The service's plan from which ``status`` is made."""

    @classmethod
    def of(cls, run, playbook):
        plan = run.hostvars["localhost"]["timelock_plan"]
        own = plan["services"][SERVICE]
        if playbook == "status.yml":
            return cls._of_status(own, fleet.fleet_status(plan))
        refused = tuple(refusal["code"] for refusal in own["refusals"])
        if playbook == "plan.yml":
            text = "\n".join([*fleet.FilterModule().filters()["plan_lines"](plan, **_OF_A_PLAN), *plan["reasons"]])
            return cls(text, refused, own["nodes"], advice=_list_shown(own["refusals"], text), plan=own)
        return cls._of_run(run, plan)._replace(refused=refused)

    @classmethod
    def _of_status(cls, own: Json, status: Json) -> Screen:
        text = "\n".join(status["lines"])
        findings = [*own["refusals"], *own["drifted"], *own["next"]["refusals"], *own["next"]["stay_held"]]
        advice = _list_shown(findings, text)
        return cls(text, nodes=own["nodes"], advice=advice, plan=own, status=status["services"][SERVICE], reading=own)

    @classmethod
    def _of_run(cls, run, plan: Json) -> Screen:
        verdict = run.hostvars[run.nodes[0]].get("timelock_verdict") or run.reported_verdict
        own, end = plan["services"][SERVICE], verdict["services"][SERVICE]
        text, status = "\n".join(verdict["last_screen"] or verdict["lines"]), end["now"] or {}
        read_again = (run.hostvars["localhost"].get("timelock_last_reading") or {}).get("services", {})
        left_out = list(own["nodes_left_out"].values())
        foreseen = [reason["code"] for reason in left_out]
        if says(" ".join(own["notes"]), sentences.POOLER_MAY_FAIL_RUN):
            foreseen.append("kvs-session-open")
        has_failed = bool(verdict["last_screen"])
        cause = end["failure"] or next(iter([*own["refusals"], *plan["refusals"]]), None)
        return cls(
            text,
            nodes=own["nodes"],
            foreseen=tuple(foreseen),
            advice=_find_what_to_fix(cause, status.get("first"), text) if has_failed else _list_shown(left_out, text),
            cause=cause["code"] if cause and has_failed else "",
            plan=own,
            status=status,
            end=end,
            has_failed=has_failed,
            reading=read_again.get(SERVICE) or own,
        )

    def says(self, *wanted: str) -> bool:
        return says(self.text, *wanted)

    @property
    def offers(self):
        otherwise, repair = self.status.get("otherwise"), self.reading.get("next", {}).get("repair")
        offers = []
        for offer in (Offer(*printed) for printed in self._list_commands()):
            is_second = bool(offers and otherwise) and offer.command.startswith(otherwise)
            is_repair = offer.command == repair and not offer.needs_a_fix
            command = self._complete(offer.command) if offer.is_a_run else offer.command
            offers.append(Offer(offer.purpose, command, is_second or is_repair))
        return offers

    def _list_commands(self) -> list[tuple[str, str]]:
        """Return each command that ends a line, after its purpose. That is on the same line, or on the one before."""
        starts = (re.escape(command) for command in self.status.get("start", {}).values())
        printed = re.findall(rf"(?m)^(.*\S)(?:\n *|: )({'|'.join([r'\w+\.yml(?: -.*)?', *starts])})$", self.text)
        if self.status and not self.end:
            # The status begins its advice with the service's name. Without trouble, it only shows what could be next.
            return [(purpose, command) for purpose, command in printed if purpose.startswith(f"{SERVICE}:")]
        return printed

    def _complete(self, command):
        return command + "".join(option + value for option, value in self.repeated if option not in command)

    @property
    def outcome(self) -> str:
        return self.end.get("outcome", "")

    @property
    def is_alarm(self) -> bool:
        return self.status.get("state") == "wrong"

    @property
    def has_given_up(self) -> bool:
        """Whether the run says that it has failed, and has then rolled the service back by itself."""
        return bool(self.end.get("turned_back"))

    @property
    def is_success(self) -> bool:
        """Whether the run says that it has brought the service to its goal, with every node."""
        is_in_part = self.advice or set(self.status.get("nodes", {}).values()) - {"serving"}
        is_at_goal = self.outcome in (*_ENDS_ON_TIMELOCK, *_ENDS_EMBEDDED, "put back")
        return is_at_goal and not (self.end["already"] or is_in_part)


def _list_shown(findings: Sequence[Json], text: str) -> list[Advice]:
    """Return those ``findings`` that the ``text`` shows with their advice, in its order."""
    known = (Advice(one["code"], one["found"], one["do"]) for one in findings)
    places = {advice: text.find(f"{advice.found} {advice.do}") for advice in known}
    return sorted((advice for advice, place in places.items() if place >= 0), key=places.get)


def _find_what_to_fix(cause: Json | None, blocker: Json | None, text: str) -> list[Advice]:
    """Return the one advice of a failed run: on what blocks the next command, or else on its own ``cause``."""
    shown = [one for one in (blocker, cause) if one and one["do"] and one["do"] in text]
    found = [one["found"] for one in (blocker, cause) if one and one["found"] in text]
    return [Advice(shown[0]["code"], found[0] if found else shown[0]["found"], shown[0]["do"])] if shown else []


def _namespace_of(host):
    return host.client and host.client.configuration.namespace


def _is_true_of_node(said, world, host):
    """Return whether the ``host`` is in the state that a plan has ``said``."""
    is_held, serves, state = parse(host.content) is None, world.serves(host), said["state"]
    if state == "unknown":
        return not host.is_reachable or host.is_confirmed_down
    if said["held"] or said["hold_undone"]:
        return is_held == said["held"] and bool(host.client) == (state != "down")
    if state == "serving":
        return serves and bool(_namespace_of(host)) == said["on_timelock"]
    return not serves and bool(host.client) == (state != "down")


def _judge_end(screen, world, was_touched):
    """Yield each thing that the end of a run says about the service, and whether it is so."""
    # A node that is confirmed to be down counts only while it runs, or a run can work on it or has recorded it again.
    on_record = world.record.document.get("sides", {}).get("nodes", ()) if world.record else ()
    planned = [host for host in world.listed if host.name in screen.nodes and (host.is_on or host.name in on_record)]
    taking_part = [host for host in planned if host.client or not host.has_full_disk]
    nodes = [host for host in world.listed if not host.is_confirmed_down or host in taking_part]
    serving = [host for host in nodes if host.is_reachable and world.serves(host)]
    on_timelock = [host for host in serving if _namespace_of(host)]
    is_migrated = world.store == INVALIDATED and on_timelock == serving
    is_embedded = world.store != INVALIDATED and not on_timelock
    end, todo, states = screen.end, screen.plan["todo"], list(screen.status.get("nodes", {}).values())

    if screen.is_success or (screen.has_failed and set(states) == {"serving"}):
        yield "it is up", serving == nodes
    if screen.advice and not screen.has_failed:  # Each is on a broken node, which the last reading leaves out.
        yield "how many nodes are up", len(screen.nodes) - len(screen.advice) == len(serving)
    elif 0 < states.count("serving") < len(states):
        yield "how many nodes are up", states.count("serving") == len(serving)
    if screen.has_failed and states and not {"serving", "unknown"} & set(states):
        yield "it is down", not any(map(world.serves, nodes))
    if screen.outcome in _ENDS_ON_TIMELOCK or (end["in_part"] and todo != "reverse"):
        yield "it is on TimeLock", is_migrated
    if screen.outcome in _ENDS_EMBEDDED or (end["in_part"] and todo == "reverse"):
        yield "it is embedded", is_embedded
    if screen.has_given_up:
        yield "the run has rolled it back", is_migrated if todo == "rename" else is_embedded
    if screen.outcome == "renamed":
        yield "its new namespace", end["namespace"] == world.source
    if screen.outcome == "refused":
        yield "nothing was touched", not was_touched


def _judge_findings(screen, world):
    """Yield each finding of the screen that the world can bear out, and whether it does."""
    # A held node that somebody has started with another file is an unknown client to the run, too.
    has_unknown_client = any(
        host.was_released or (host.client and (not host.is_listed or (host.has_foreign_file and host.marker)))
        for host in world.hosts
    )
    if screen.says(CODES["node-on-old-service"], sentences.KEEP_STOPPED):
        yield "the store is invalidated", world.store == INVALIDATED
    if screen.says(sentences.FAILED_ALIKE):
        yield "nodes have failed alike", len({cause for _host, cause in world.failed_starts}) < len(world.failed_starts)
    if screen.says(SECOND_SERVICE_IS_LIVE):
        yield "a second timestamp service is live", world.stray.files or has_unknown_client

    is_behind = world.store == INVALIDATED and world.namespaces.get(world.namespace, 0) <= world.bound
    of_lost_data = {
        "timelock-behind": is_behind,
        "reverse-timelock-lost": is_behind or not world.has_timelock,
        "kvs-identity": world.timeline > 1,
        # A node that waits on a closed store writes TimeLock's timestamps into it.
        "bound-contradicted": world.store == CLOSED and any(punch > world.bound for _at, punch in world.punches),
        "bound-below-record": False,
        "timestamps-went-back": False,
    }
    if not world.was_restored:
        yield from ((code, is_true) for code, is_true in of_lost_data.items() if code in screen.text)


def check_words(screen, world, was_touched):
    """Raise Violation if the ``screen`` says something about the service that is not so."""
    of_end = _judge_end(screen, world, was_touched) if screen.end else ()
    for claim, is_true in (*of_end, *_judge_findings(screen, world)):
        if not is_true:
            raise Violation(f"the screen says what is not so: {claim}")
    shows_nodes = screen.status and (not screen.end or screen.end["nodes"] in screen.text)
    for name, said in screen.reading["node_states"].items() if shows_nodes else ():
        if not _is_true_of_node(said, world, world.host(name)):
            raise Violation(f"the screen says of a node what is not so: {said['state']}", name)


def check_record(world, host):
    """Raise Violation if a run starts ``host`` while the record says that it is held, or lives elsewhere."""
    configuration = parse(host.content)
    on_record = world.record.document["sides"]["nodes"]
    noted = next((on_record[name] for name in reversed(host.names) if name in on_record), "unknown")
    if configuration and noted not in (
        "unknown",
        f"timelock:{configuration.namespace}" if configuration.namespace else "embedded",
    ):
        world.report_danger(
            "a run starts a node where the record says that it is not", f"{host.name} is {noted} on record"
        )
