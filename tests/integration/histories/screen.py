# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the operator sees at the end of a run, and the oracle that compares its words with the world."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from ansible_collections.atlasdb.timelock.plugins.filter import fleet
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.sessions.visibility import UNCHECKED_POOLER_NOTE

from .world import CLOSED, INVALIDATED, SERVICE, Violation, parse

_COMMAND = re.compile(r"^(?:orders: |  )?(.*), type:\s+(.*)$", re.MULTILINE)
_NEXT_STEP = re.compile(f"To (migrate|continue with) {SERVICE}")
"""The purpose with which the status shows the next command of a service that is in no trouble. It is no advice."""

_OF_A_PLAN = {"at_once": 1, "widest": 0, "forks": 5, "validate_certs": True, "is_applied": False, "with_diff": False}


class Offer(NamedTuple):
    """A printed ``command``, and the words before it."""

    purpose: str
    command: str

    @property
    def is_a_run(self):
        return ".yml" in self.command and self.command != "status.yml"

    @property
    def stops_no_node(self):
        """Whether it is an alternative that names no serving node to stop."""
        # An alternative's "Then" follows what the operator vouches for. A plan's follows the rehearsal.
        is_alternative = re.search(r"(Or|\. Then), to (?!finish)", self.purpose)
        return bool(is_alternative) and "this first stops" not in self.purpose

    @property
    def needs_a_fix(self):
        return " is fixed" in self.purpose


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

    @classmethod
    def of(cls, run, playbook):
        plan = run.hostvars["localhost"]["timelock_plan"]
        if playbook == "status.yml":
            return cls("\n".join(fleet.fleet_status(plan)["lines"]), (), plan["services"][SERVICE]["nodes"])
        own = plan["services"][SERVICE]
        refused = tuple(refusal["code"] for refusal in own["refusals"])
        if playbook == "plan.yml":
            lines = fleet.FilterModule().filters()["plan_lines"](plan, **_OF_A_PLAN)
            return cls("\n".join([*lines, *plan["reasons"]]), refused, own["nodes"])
        verdict = run.hostvars[run.nodes[0]].get("timelock_verdict") or run.reported_verdict
        foreseen = tuple(reason["code"] for reason in own["nodes_left_out"].values())
        foreseen += ("kvs-session-open",) * (UNCHECKED_POOLER_NOTE.found in own["notes"])
        return cls("\n".join(verdict["last_screen"] or verdict["lines"]), refused, own["nodes"], foreseen=foreseen)

    @property
    def offers(self):
        offers = [Offer(*found) for found in _COMMAND.findall(self.text) if not _NEXT_STEP.fullmatch(found[0])]
        return [offer._replace(command=self._complete(offer.command)) if offer.is_a_run else offer for offer in offers]

    def _complete(self, command):
        return command + "".join(option + value for option, value in self.repeated if option not in command)


def _namespace_of(host):
    return host.client and host.client.configuration.namespace


def _is_true_of_node(words, world, host):
    is_held, serves = parse(host.content) is None, world.serves(host)
    return {
        "could not be read": not host.is_reachable or host.is_confirmed_down,
        "serving": serves and not _namespace_of(host),
        "serving on TimeLock": serves and _namespace_of(host),
        "down": not host.client,
        "down, and held": is_held and not host.client,
        "running, but held": is_held and host.client,
        "running, but not serving": host.client and not serves,
        "starting": host.client and not serves,
        "configuration rewritten by somebody else, and down": not is_held and not host.client,
        "configuration rewritten by somebody else, and started": not is_held and host.client,
    }[words.partition(" since ")[0]]


def check_words(screen, world, was_touched):
    """Raise Violation if the ``screen`` says something about the service that is not so."""
    # A node that is confirmed to be down counts only while it runs, or a run can work on it or has recorded it again.
    on_record = world.record.document.get("sides", {}).get("nodes", ()) if world.record else ()
    planned = [host for host in world.listed if host.name in screen.nodes and (host.is_on or host.name in on_record)]
    taking_part = [host for host in planned if host.client or not host.has_full_disk]
    nodes = [host for host in world.listed if not host.is_confirmed_down or host in taking_part]
    serving = [host for host in nodes if host.is_reachable and world.serves(host)]
    are_up, on_timelock = serving == nodes, [host for host in serving if _namespace_of(host)]
    is_migrated = world.store == INVALIDATED and on_timelock == serving
    is_embedded = world.store != INVALIDATED and not on_timelock
    is_behind = world.store == INVALIDATED and world.namespaces.get(world.namespace, 0) <= world.bound
    # A held node that somebody has started with another file is such a client to the run, too.
    has_unknown_client = any(
        host.was_released or (host.client and (not host.is_listed or (host.has_foreign_file and host.marker)))
        for host in world.hosts
    )
    claims = {
        r"^orders is up\.": are_up,
        r"is down\. (It|The plan)": not any(map(world.serves, nodes)),
        rf"is up on (?!{len(serving)} of)": False,
        r"^orders: (migrated|renamed|started|given the)": is_migrated,
        r"^orders: (rolled back|rehearsed(?! at))": is_embedded,
        r"^orders: (migrated|renamed|started|given|rolled back|rehearsed(?! at)|restored)(?!, and is|, before)": are_up,
        rf"^orders: renamed.* -> (?!{world.source}\b)": False,
        r"Its store is migrated|Its namespace is renamed": is_migrated,
        r"Its store is rolled back|not migrated: the run has rolled it back": is_embedded,
        r"not renamed: the run has rolled it back": is_migrated,
        r"[Tt]he store is invalidated[.,]": world.store == INVALIDATED,
        r"nothing was touched": not was_touched,
        r"failed in the same way": len({cause for _host, cause in world.failed_starts}) < len(world.failed_starts),
        r"A second timestamp service is live": world.stray.files or has_unknown_client,
    }
    of_lost_data = {
        r"timelock-behind": is_behind,
        r"reverse-timelock-lost": is_behind or not world.has_timelock,
        r"kvs-identity": world.timeline > 1,
        # A node that waits on a closed store writes TimeLock's timestamps into it.
        r"bound-contradicted": world.store == CLOSED and any(punch > world.bound for _at, punch in world.punches),
        r"bound-below|timestamps-went-back": False,
    }
    for pattern, is_true in (claims if world.was_restored else claims | of_lost_data).items():
        if not is_true and (found := re.search(pattern, screen.text, re.MULTILINE)):
            raise Violation(f"the screen says what is not so: {found[0]}")
    for line in re.findall(
        r"^(?:  Nodes|orders): ((?:orders-\d+(?:, )?)+: (?:could|serv|down|runn|start|conf).*)\.$",
        screen.text,
        re.MULTILINE,
    ):
        for names, _colon, words in (part.partition(": ") for part in line.split("; ")):
            if not all(_is_true_of_node(words, world, world.host(name)) for name in names.split(", ")):
                raise Violation(f"the screen says of a node what is not so: {words}")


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
