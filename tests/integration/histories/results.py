# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a program gets from a simulated run: its exit status, and the JSON of a plan or a status."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from typing import Any, NamedTuple
from unittest import mock

from ansible_collections.atlasdb.timelock.plugins.filter import fleet

from .controller import Run

_KINDS = {"plan.yml": "plan", "status.yml": "status"}


class Result(NamedTuple):
    has_failed: bool
    document: dict[str, Any] | None
    """What timelock_plan_file or timelock_status_file would have; None for the other playbooks."""


@contextlib.contextmanager
def collecting_results() -> Iterator[list[Result]]:
    """Yield a list to which each run adds its result, unless it is killed."""
    results: list[Result] = []
    play = Run.play

    def play_and_collect(run: Run, playbook: str) -> None:
        play(run, playbook)
        kind = _KINDS.get(playbook)
        document = fleet.run_document(run.hostvars["localhost"]["timelock_plan"], kind) if kind else None
        results.append(Result(bool(run.failed), json.loads(json.dumps(document))))

    with mock.patch.object(Run, "play", play_and_collect):
        yield results
