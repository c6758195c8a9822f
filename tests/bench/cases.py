# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cases of `bench`, their budgets, and its section of docs/benchmarks.md."""

from __future__ import annotations

import os
from collections.abc import Callable, Generator, Mapping, Sequence
from typing import NamedTuple

from bench.rounds import (
    FORKS,
    NODES_OF_A_PLANNED_SERVICE,
    RELEASE,
    RELEASE_VERSION,
    UNWATCHED,
    Bench,
    Measured,
    Round,
    Shape,
)
from bench.table import machine, percentile, say_missed

JVM_SECONDS = 10


class Case(NamedTuple):
    shape: Shape
    rounds: int
    play: Callable[[Bench, Shape], Generator[Round]]


CASES = {
    "quick": Case(Shape(3), 5, Bench.restart_and_migrations),
    "slow": Case(Shape(3, JVM_SECONDS, JVM_SECONDS), 1, Bench.restart_and_migrations),
    "wide": Case(Shape(12, JVM_SECONDS, JVM_SECONDS), 3, Bench.restart_and_migrations),
    # A bare restart of a service that wide takes minutes.
    "forty": Case(Shape(40, JVM_SECONDS, JVM_SECONDS), 3, Bench.migrations),
    "plan": Case(Shape(200), 3, Bench.plans),
    # It comes last, since its replicas run until the bench ends.
    "cassandra": Case(Shape(3, store="cassandra-x3"), 3, Bench.migrations_after_warming_up),
}


class Ratio(NamedTuple):
    """A figure of a case, `of` a collection's run and its round. `limit` may be a multiple of the release's figure."""

    case: str
    what: str
    of: Callable[[Measured, Round], float]
    limit: float
    times_the_release: bool = False


def _by_one_restart(run: Measured, _round: Round) -> float:
    return run.seen.outage / (2 * JVM_SECONDS)


def _by_one_restart_without_lab(run: Measured, played: Round) -> float:
    """Return `_by_one_restart` without the lab's share of what the outage has besides one stop and one start."""
    return 1 + (_by_one_restart(run, played) - 1) * (1 - (run.share_of_lab or 0))


def _by_one_gibibyte(run: Measured, _round: Round) -> float:
    return run.usage.memory / 1024


BUDGETS = (
    Ratio("plan", "whole run / one ping", lambda run, one: run.clock / one["ping"].clock, 2.5),
    Ratio("forty", "outage / (one stop + one start)", _by_one_restart, 1.5),
    Ratio("wide", "outage / (one stop + one start)", _by_one_restart, 1.2),
    Ratio("quick", "processor of the whole run, s", lambda run, _one: run.processor, 0.9, times_the_release=True),
    Ratio("plan", "peak memory, MiB", lambda run, _one: run.usage.memory, 1, times_the_release=True),
)

OTHER_RATIOS = (
    Ratio("wide", "outage / the bare playbook's", lambda run, one: run.seen.outage / one["bare"].seen.outage, 0.7),
    Ratio("wide", "window / the bare playbook's", lambda run, one: run.seen.window / one["bare"].seen.window, 0.7),
    Ratio(
        "wide", "error of the plan's estimate / outage",
        lambda run, _one: abs(run.expected_outage / run.seen.outage - 1), 0.2,
    ),
    Ratio("forty", "outage without the lab's share / (one stop + one start)", _by_one_restart_without_lab, 1.5),
    Ratio("forty", "peak memory / 1 GiB", _by_one_gibibyte, 1),
    Ratio("slow", "outage / (one stop + one start)", _by_one_restart, 1.15),
    Ratio(
        "quick", "overhead / the bare playbook's",
        lambda run, one: run.seen.overhead / one["bare"].seen.overhead, 1, times_the_release=True,
    ),
    Ratio("cassandra", "outage, s", lambda run, _one: run.seen.outage, 1, times_the_release=True),
    Ratio("plan", "peak memory / 1 GiB", _by_one_gibibyte, 1),
    Ratio(
        "plan", "peak memory / that of a quarter of the fleet",
        lambda run, one: run.usage.memory / one["quarter"].usage.memory, 4,
    ),
)  # fmt: skip
"""These are printed with the limits that they should keep, and do not count among the budgets."""

SEEN = ("outage", "window", "overhead")
PLAYED = {
    "ping": "ping",
    "bare": "bare playbook",
    "release": RELEASE_VERSION,
    "checkout": "collection",
    "quarter": "collection, a quarter of the nodes",
}
ON_THE_PAGE = {name: label for name, label in PLAYED.items() if name != "release"}
VERSIONS = {"release": RELEASE_VERSION, "checkout": "this version"}

TABLE_HEAD = """\
| case | rounds | run | outage | looks | window | overhead | whole run | processor | memory, MiB | the lab's share, % |
|---|---|---|---|---|---|---|---|---|---|---|"""

SECTION = f"""\
## One service

`bench` measures how much a migration adds to a plain restart of a service, and how long the plan of a large fleet
takes. The *plan* is the set of checks with which every run begins. `bench` runs for up to an hour, and has these
cases:

| case | nodes |
|---|---|
| `quick` | three, which stop and start without delay |
| `slow` | three, which take {JVM_SECONDS} s to stop and {JVM_SECONDS} s to start, as a JVM does |
| `wide` | twelve, as slow as in `slow` |
| `forty` | forty, as slow as in `slow` |
| `plan` | 200, in services of {NODES_OF_A_PLANNED_SERVICE}, with one session each; they are only planned |
| `cassandra` | as in `quick`, but the store is three replicas of Cassandra, listed in `cassandra_nodes` |

The nodes and the three TimeLock servers are simulated, by the processes of [the test lab](maintainers/lab.md). The
stores are real, and all cases but `cassandra` use PostgreSQL. Everything runs on one machine, which is also the
controller. Each migration gets a new service.

The table has two baselines to compare the collection with. The *bare playbook*, `tests/bench/bare.yml`, only restarts
the service: it stops all nodes, starts one, and then starts the others. *Ping* is one run of `ansible -m ping` on the
same hosts. The rows marked *collection* measure the playbook `migrate.yml`, except in the case `plan`, where they
measure `plan.yml`.
{{remarks}}
Times are in seconds. If a row has several rounds, it shows their median.

{{seconds}}

### What the columns mean

An observer outside the run notes when each node is told to stop. Once a node has been started, the observer asks it
every 20 ms whether it serves, that is, answers requests. It measures a migration and a plain restart in the same way.

- *Outage* is the time from the first order to stop until the first node serves again.
- *Looks* is the part of the outage that the run spends listing the connections on Cassandra's hosts.
- *Window* is the time from the first order to stop until the last node serves again.
- *Overhead* is the window minus the time that the nodes themselves need. That time is the slowest stop, the first
  start, and the slowest of the other starts.
- *Whole run* is the time from the start of the command to its end.
- *Processor* is the processor time of Ansible and its workers. With a local connection, it includes the modules.
- *Memory* is the peak proportional set size of Ansible and its workers. It is read once a second, so a very short run
  can show 0.

The column *the lab's share* shows how much of a run's extra outage comes from running the whole test on one machine.
Compared with a plain restart, a run adds two parts to the outage. The first part lasts until the last node is told to
stop. The second lasts from the end of the last stop until the first start.

The benchmark runs the controller, the nodes, the store and TimeLock on one machine, which the table calls *the lab*.
The column *the lab's share* is the percentage of processor time that everything but the controller used. It covers only
the time by which the outage was longer than a plain restart. In production, other machines do that work.

### The machine and its settings

- Machine: {{machine}}.
- Load of the machine: {{load}}.
- Connection: {{connection}}, pipelining, {FORKS} forks.
- Ansible and the nodes' Python run as they do for a user, without the shortcuts of the tests.
"""

COMPARISON = """\
This version beside the last release. In each case, the two take turns to go first:

{seconds}

{missed}
{remarks}
| case | | {release} | this version | budget | |
|---|---|---|---|---|---|
{budgets}

Other figures, which are not counted:

| case | | {release} | this version | limit | |
|---|---|---|---|---|---|
{others}

The plan's estimate is made from `atlasdb_restart_seconds`, which is one stop and one start.
"""

SHORT = "\n**This was a short run.** It has fewer rounds than a measurement takes.\n"
NO_RELEASE = f"""
**{RELEASE_VERSION} was not measured**, so the budgets that follow from it are left out. It needs a clone with commit
{RELEASE}.
"""


def describe(case: str, played: Round) -> str:
    """A round, while the bench runs."""
    lines = []
    for name, run in played.items():
        seen = "".join(f"{one} {getattr(run.seen, one):.2f}, " for one in SEEN if run.seen != UNWATCHED)
        expected = f", expected outage {run.expected_outage}" if run.expected_outage else ""
        used = f"whole {run.clock:.1f}, processor {run.processor:.1f}{expected} s, {run.usage.memory:.0f} MiB"
        lines.append(f"{case}, {PLAYED[name]}: {seen}{used}")
    return "\n".join(lines)


def render(results: Mapping[str, Sequence[Round]], connection: str, load: float) -> str:
    """The section; `load`: of the machine when the bench began."""
    is_short = any(len(rounds) < CASES[case].rounds for case, rounds in results.items())
    return SECTION.format(
        remarks=SHORT if is_short else "",
        seconds=_format_table(results, ON_THE_PAGE),
        load=f"{load:.1f} at the beginning and {os.getloadavg()[0]:.1f} at the end",
        connection=connection, machine=machine(),
    )  # fmt: skip


def compare_with_budgets(results: Mapping[str, Sequence[Round]]) -> str:
    judged = [_judge(ratio, results[ratio.case]) for ratio in BUDGETS if ratio.case in results]
    others = [_judge(ratio, results[ratio.case]) for ratio in OTHER_RATIOS if ratio.case in results]
    missed = [is_missed for _row, is_missed in judged if is_missed is not None]
    return COMPARISON.format(
        release=RELEASE_VERSION,
        seconds=_format_table(results, VERSIONS),
        missed=say_missed(missed),
        remarks="" if len(missed) == len(judged) else NO_RELEASE,
        budgets="\n".join(row for row, _is_missed in judged),
        others="\n".join(row for row, _is_missed in others),
    )


def _judge(ratio: Ratio, rounds: Sequence[Round]) -> tuple[str, bool | None]:
    """The ratio's row, and whether its budget is missed; None if it has none without the release."""

    def median(name: str) -> float:
        return percentile([ratio.of(one[name], {**rounds[0], **one}) for one in rounds], 0.5)

    found, release = median("checkout"), median("release") if "release" in rounds[0] else None
    limit = (release and ratio.limit * release) if ratio.times_the_release else ratio.limit
    is_missed = None if limit is None else found > limit
    cells = ["" if figure is None else f"{figure:.2f}" for figure in (release, found, limit)]
    said = {None: "not compared", True: "**missed**", False: "met"}[is_missed]
    return f"| `{ratio.case}` | {ratio.what} | {' | '.join(cells)} | {said} |", is_missed


def _format_table(results: Mapping[str, Sequence[Round]], labels: Mapping[str, str]) -> str:
    """Return the table of seconds, with a row for each case and each of its runs that has one of the ``labels``."""
    rows = [
        _seconds(case, name, label, rounds)
        for case, rounds in results.items()
        for name, label in labels.items()
        if name in rounds[0]
    ]
    return "\n".join([TABLE_HEAD, *rows])


def _seconds(case: str, name: str, label: str, rounds: Sequence[Round]) -> str:
    runs = [one[name] for one in rounds if name in one]
    seen = [[getattr(run.seen, one) for run in runs if run.seen != UNWATCHED] for one in SEEN]
    looks = [run.host_looks for run in runs if run.host_looks]
    columns = [seen[0], looks, *seen[1:], [run.clock for run in runs], [run.processor for run in runs]]
    cells = [f"{percentile(column, 0.5):.1f}" if column else "" for column in columns]
    shares = [100 * run.share_of_lab for run in runs if run.share_of_lab is not None]
    cells += [f"{percentile(one, 0.5):.0f}" if one else "" for one in ([run.usage.memory for run in runs], shares)]
    return f"| `{case}` | {len(runs)} | {label} | {' | '.join(cells)} |"
