# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module handover_step: one task of a service's coordinator."""

from __future__ import annotations

import time
import traceback

from ..refusal import Refusal
from .coordinator import STORE_AWAY, Do, Failed, Run
from .given import OF_NODES, OF_STEPS, Given, Result, Seen
from .table import TASKS

ARGUMENT_SPEC = {
    "step": {"type": "str", "required": True, "choices": list(TASKS)},
    "turn": {"type": "int"},
    **{name: {"type": "list", "elements": "dict"} for name in OF_NODES},
    **{name: {"type": "dict"} for name in ("known", *OF_STEPS, "failure", "let_in")},
}


def handover_step(options: Result, run: Run) -> Result:
    """Take the step that the ``options`` name; see the module's RETURN.

    What was seen before a failure is returned too: it decides what happens to the service.
    """
    task, seen = TASKS[options["step"]], Seen()
    given = Given.of(options)
    # A step that has failed for want of the store has waited for it already.
    patience = 0.0 if given.failure.code == STORE_AWAY else given.known.store_timeout
    do = Do(run, task.effect, patience, float(given.known.session_wait))
    failure: Result = {}
    try:
        task.take(do, given, seen)
    except Failed as failed:
        failure = failed.result
    except Refusal as refusal:
        failure = refusal.result()
    except Exception as error:
        # It has no code, so the outcome counts as unknown.
        failure = {"failed": True, "msg": f"{options['step']}: {error}", "exception": traceback.format_exc()}
    more = {"step": do.part_of, "diff": do.diffs}
    seen.ended, seen.steady_seconds = time.time(), given.known.steady_seconds
    return {**vars(seen), **failure, "changed": do.changed, **{key: value for key, value in more.items() if value}}
