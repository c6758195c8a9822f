# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs checks and says how each ended.

usage: python -m checks NAME...

A name is a check's or a group's; `test` is what `make test` runs, and `rest` what `make test-all` runs after it, but
for what has passed here already, and would read the same files again. What a check prints goes to .build/logs, and is
shown where it fails. Checks that run servers mostly wait, so they have lanes of their own, and the others fill what
time they leave. `long` is what `make test-long` runs, and `long-NAME` a part of it. Ends with 1 where a check
failed.
"""

from __future__ import annotations

import functools
import os
import sys
import textwrap
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from threading import Lock

from checks import package, sanity, site, style, suites, typed, workflows
from checks.outcome import LOGS, ROOT, Check, Log, Outcome, perform
from checks.parts import PARTS, WAITING

SHOWN_LINES = 80
SHOWN_TESTS = 3
SHOWN_COLUMNS = 150
SHOWN_OF_ERRORS = 1500
COLUMNS = 120
NICE = 10
REST = "rest"

COLLECTION = ("galaxy.yml", "meta/", "playbooks/", "plugins/", "roles/")
PAGES = ("CHANGELOG.md", "CODE_OF_CONDUCT.md", "CONTRIBUTING.md", "README.md", "SECURITY.md", "docs/")

PRINTING = Lock()


def first(name: str, body: Callable[[Log], None], *groups: str) -> Check:
    """A check of `make test`, which ends within four minutes."""
    return Check(name, body, frozenset({name, "test", *groups}))


def then(name: str, body: Callable[[Log], None], *groups: str, reads: tuple[str, ...] = ()) -> Check:
    """One that `make test` leaves to `make test-all`; `reads`: see Check."""
    own = f"tests/tools/{body.__module__.replace('.', '/')}.py"
    return Check(name, body, frozenset({name, REST, *groups}), (*reads, own) if reads else ())


def long(part: str) -> Check:
    """One of `make test-long`."""
    body = suites.oldest if part == "oldest" else functools.partial(suites.long, part)
    return Check(f"long-{part}", body, frozenset({f"long-{part}", "long"}))


FILES = [
    first("ruff", style.ruff, "lint"),
    first("types", typed.types, "lint"),
    first("yamllint", style.yamllint, "lint"),
    first("oldest-python", style.oldest_python, "lint"),
    first("units", suites.units),
    then("changelog", style.changelog, "lint"),
    then("licences", style.licences, "lint"),
    then("actionlint", workflows.actionlint, "lint"),
    then("package", package.package, "lint"),
    then("documentation", style.documentation, "lint", reads=COLLECTION),
    then("docs", site.site, "lint", reads=(*COLLECTION, *PAGES)),
    then("ansible-lint", style.ansible_lint, "lint", reads=(*COLLECTION, ".ansible-lint", ".yamllint", "extensions/")),
    then("properties", suites.properties, reads=("plugins/", "tests/conftest.py", "tests/unit/")),
]
# A lane of its own, since after the other linters it would end long after all else.
SANITY = [then("sanity", sanity.sanity, reads=COLLECTION)]
STORES = [
    first("store", suites.store, "integration"),
    then("molecule", suites.molecule),
    then("histories", suites.histories, reads=(*COLLECTION, "tests/integration/")),
    *map(long, WAITING),
]
FLEETS = [
    first("stories", suites.stories, "integration"),
    first("controls", suites.controls, "integration"),
    # It begins at once, and outlasts the other lanes, which use one core each and leave it idle at times.
    then("integration", suites.integration),
    *(long(part) for part in PARTS if part not in WAITING),
    Check("real", suites.real, frozenset({"real"})),
]
LANES = (FILES, SANITY, STORES, FLEETS)


def chosen(names: list[str]) -> list[list[Check]]:
    """The lanes with the checks that the names stand for."""
    known = frozenset().union(*(each.groups for lane in LANES for each in lane))
    if unknown := sorted(set(names) - known):
        sys.exit(f"No such check: {', '.join(unknown)}. There are: {', '.join(sorted(known))}")
    return [[each for each in lane if each.groups & set(names)] for lane in LANES]


def run(lane: list[Check], nice: int, again: bool) -> list[Outcome]:
    # What a thread starts inherits its priority.
    os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), nice)
    outcomes = []
    for each in lane:
        with PRINTING:
            print(f"{each.name} ...", flush=True)
        outcomes.append(perform(each, again))
        with PRINTING:
            show(outcomes[-1])
    return outcomes


def show(outcome: Outcome) -> None:
    print(f"{outcome.name}: {outcome.result}, {outcome.seconds:.0f} s", flush=True)
    if outcome.result == "failed":
        log = LOGS / f"{outcome.name}.log"
        lines = log.read_text(errors="replace").splitlines()
        print(f"--- {outcome.detail}; the last lines of {log.relative_to(ROOT)}:")
        print("\n".join(lines[-SHOWN_LINES:]))
        print("---", flush=True)


def summarise(outcomes: list[Outcome]) -> None:
    """What failed comes last, since the end of a long output is what is kept of it and read first."""
    width = max(len(outcome.name) for outcome in outcomes)
    print()
    for outcome in outcomes:
        for line in outcome.not_run:
            print(textwrap.fill(f"not run in {outcome.name}: {line}", COLUMNS, subsequent_indent="    "))
    print()
    for outcome in outcomes:
        print(f"{outcome.name:{width}}  {outcome.seconds:6.1f} s  {outcome.result:7}  {outcome.detail}".rstrip())
    print()
    for outcome in outcomes:
        for line in outcome.not_passed[:SHOWN_TESTS]:
            print(f"{outcome.name}: {line[:SHOWN_COLUMNS]}")
        shown = outcome.errors[:SHOWN_TESTS]
        for error in shown:
            print(f"{outcome.name}: ... {error[-SHOWN_OF_ERRORS // len(shown) :]}")
    counts = {result: sum(each.result == result for each in outcomes) for result in ("passed", "failed", "skipped")}
    print(", ".join(f"{count} {result}" for result, count in counts.items()))


def main(names: list[str]) -> int:
    # Beside the integration tests, a lane that gives way would get next to nothing, and run alone after them.
    nice = 0 if REST in names else NICE
    with ThreadPoolExecutor() as lanes:
        outcomes = sum(lanes.map(run, chosen(names), (nice, nice, 0, 0), (names != [REST],) * len(LANES)), [])
    summarise(outcomes)
    if names == ["test"]:
        left = [each.name for lane in LANES for each in lane if REST in each.groups]
        print(f"Left to `make test-all`: {', '.join(left)}")
    return 1 if any(outcome.result == "failed" for outcome in outcomes) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
