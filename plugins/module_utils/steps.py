# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a handover: their titles, the nodes that take part, and their order on each way.

The role, the report, the progress output and the step numbers all use these definitions.
"""

from __future__ import annotations

from typing import NamedTuple

from .planning.facts import MIGRATE, RENAME, REVERSE


class Step(NamedTuple):
    title: str
    short: str
    """The title for narrow spaces."""
    by_all: bool = True
    """Whether all nodes of a service take part in the step, and not only its coordinator."""


_STOP = Step("Hold, stop, prove offline", "Hold and stop")

STEPS = {
    "prepare": Step("Prepare", "Prepare"),
    "stop": _STOP,
    "read": Step("Read TS", "Read TS", by_all=False),
    "fast_forward": Step("Fast-forward TimeLock to TS", "Fast-forward", by_all=False),
    "invalidate": Step("Invalidate the old timestamp service", "Invalidate"),
    "read_back": Step("Read back", "Read back"),
    "restart_first": Step("Configure, and restart one node", "Restart one", by_all=False),
    "own_migration": Step("Configure, restart one node, and see how it has migrated", "Own migration"),
    "restart_others": Step("Configure and restart the other nodes", "Restart others"),
    "report": Step("Report", "Report", by_all=False),
    "quiet_stop": _STOP,
    "reverse_configure": Step("Configure for embedded timestamps", "Configure"),
    "reverse_restore": Step("Make the bound live, above TimeLock", "Restore", by_all=False),
    "reverse_start_first": Step("Start one node", "Start one"),
    "reverse_start_others": Step("Start the other nodes", "Start others"),
    "reverse_report": Step("Open the store, and report", "Open, report", by_all=False),
    "rename_read": Step("Take the last timestamp of the old namespace", "Read the last", by_all=False),
    "rename_read_back": Step("Read back", "Read back"),
    "rename_report": Step("Report", "Report", by_all=False),
}
"""The steps by the name of their task file."""

STOPS = ("stop", "quiet_stop")

PUT_BACK = "put_back"
"""The point at which services with a failed step are put back, or left held."""

SHORT = {**{name: step.short for name, step in STEPS.items()}, PUT_BACK: "Put back"}

AUTOMATED = "automated"
"""A migration in which the client invalidates the store itself."""

WINDOW = ("read", "fast_forward", "invalidate", PUT_BACK, "read_back", "restart_first")
"""Steps of a migration while nothing serves. The role has them in one file, so that each is one task."""

WAYS = {
    MIGRATE: ("prepare", "stop", *WINDOW, "restart_others", "report", PUT_BACK),
    AUTOMATED: (
        "prepare", "stop", "read", "fast_forward", PUT_BACK, "own_migration", "restart_others", "report", PUT_BACK,
    ),
    REVERSE: (
        "prepare", "quiet_stop", PUT_BACK, "reverse_configure", "reverse_restore", "reverse_start_first",
        "reverse_start_others", "reverse_report", PUT_BACK,
    ),
    RENAME: (
        "prepare", "quiet_stop", "rename_read", "fast_forward", "rename_read_back", PUT_BACK, "restart_first",
        "restart_others", "rename_report", PUT_BACK,
    ),
}  # fmt: skip


def steps_of(way: str) -> list:
    """The steps of ``way``, without PUT_BACK."""
    return [step for step in WAYS[way] if step != PUT_BACK]


def way_of(todo: str, reached: list) -> str:
    """The way that a service took, from its plan's ``todo`` and the steps that it ``reached``."""
    if todo in (REVERSE, RENAME):
        return todo
    return AUTOMATED if "own_migration" in reached else MIGRATE


def title(step: str, way: str = MIGRATE) -> str:
    """The title of a step, with its number on that way."""
    steps = steps_of(way)
    if step not in steps:
        return SHORT.get(step, step)
    return f"{steps.index(step) + 1}/{len(steps)} {STEPS[step].title}"


def for_role(way: str) -> dict:
    """The role's task ``files`` in order, the steps done ``by_all`` nodes, and the steps' ``titles``."""
    files = ["retreat" if step == PUT_BACK else step for step in WAYS[way]]
    if way == MIGRATE:
        first = files.index(WINDOW[0])
        files[first : first + len(WINDOW)] = ["window"]
    steps = steps_of(way)
    titles = {step: f"({number}/{len(steps)}) {STEPS[step].title}" for number, step in enumerate(steps, 1)}
    return {"files": files, "by_all": [step for step in steps if STEPS[step].by_all], "titles": titles}
