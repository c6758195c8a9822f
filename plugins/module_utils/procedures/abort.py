# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps with which abort.yml puts a service back. They decide as a run does whose stop has failed."""

from __future__ import annotations

from ..planning.course import NEW_LIST, WAS_PUT_BACK
from ..refusal import Refusal
from .checks.migration import proofs_of_nodes
from .coordinator import Coordinator, release, update_record
from .failure.decision import PUT_BACK
from .failure.messages import describe_left
from .failure.recover import put_back
from .results import Decision, Released
from .standing import prove_gone, sides_to_record
from .step_input import Failure, Given

_STOP = "quiet_stop"


def go_back(caller: Coordinator, given: Given) -> Decision:
    """Require that the held nodes are gone, and that the service can be put back. Name the ``nodes`` to start."""
    known = given.known
    with caller.as_part_of(_STOP):
        prove_gone(given)
    chosen = put_back(caller, given._replace(failure=Failure(step=_STOP)))
    if chosen.way != PUT_BACK:
        why = describe_left(chosen.way, known.nodes, given.stopped, []).words
        raise Refusal("plan-stale", f"The service is not as it was planned: {why}.", "See what its status is now.")
    if known.direction != NEW_LIST:
        update_record(caller, known, sides_to_record(given, chosen.nodes, known.origin))
    return chosen


def back_report(caller: Coordinator, given: Given) -> Released:
    """Require that every node is back, then record that nothing is unfinished and release the lock."""
    known = given.known
    with caller.as_part_of("go_back"):
        proofs_of_nodes(known.nodes, given.put_back)
    if known.direction == NEW_LIST:
        return release(caller, known, {"new_list": None})
    return release(caller, known, {"unfinished": False, "outcome": WAS_PUT_BACK})
