# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Jinja filters that refuse a wrong invocation of a playbook or a role, before any plan is made."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ..module_utils.failure_reason import describe_failure
from ..module_utils.planning.grouping import abbreviate_names
from ..module_utils.planning.plan_file import require_readable_plan_file
from ..module_utils.refusal import Refusal
from ..plugin_utils.selection import refuse_partial_playbook_run

_REFUSALS_BY_MISTAKE = {
    "no entry point": Refusal(
        "inventory-vars-invalid",
        "The role atlasdb.timelock.timelock is named under roles:, or without tasks_from. A migration takes several"
        " plays, so nothing was done.",
        "In place of this play, write: - import_playbook: atlasdb.timelock.migrate",
    ),
    "no plan": Refusal(
        "plan-stale",
        "This run has skipped its plan, probably by --start-at-task. Nothing was done.",
        "Run the whole playbook, without that option. It continues an unfinished run by itself.",
    ),
    "no awx.awx": Refusal(
        "controller-requirements",
        "The collection awx.awx is not installed.",
        "Run: ansible-galaxy collection install awx.awx",
    ),
}


def refusal_for(mistake: str) -> str:
    """Return the refusal message for a named usage mistake, such as "no plan"."""
    return str(_REFUSALS_BY_MISTAKE[mistake])


def call_refusal(plan_file: str | None, localhost: Mapping[str, object], tags: Sequence[str] = ()) -> str:
    """Return why this ansible-playbook invocation is refused before planning, or an empty string if it is not.

    ``plan_file`` is None for a playbook that changes nothing. Earlier releases took ``tags``, which are not read.
    """
    try:
        _require_valid_invocation(plan_file is not None, localhost)
        if plan_file:
            _require_plan_file(plan_file)
    except Refusal as refusal:
        return str(refusal)
    return ""


def selection_refusal(
    hosts: Sequence[str], hostvars: Mapping[str, Any], result: str, has_first_play: bool = True
) -> str:
    """Return a refusal message if only a part of the playbook would run, or else an empty string.

    ``result`` is the variable that the first task of the plan registers on ``hosts``.
    """
    try:
        refuse_partial_playbook_run({host: hostvars[host].get(result) for host in hosts}, has_first_play)
    except Refusal as refusal:
        return str(refusal)
    return ""


def failed_before(hosts: Sequence[str]) -> dict[str, object]:
    """Return a failed task result that refuses the run, since ``hosts`` have failed in an earlier play."""
    found = f"Ansible has dropped {abbreviate_names(hosts)} from this run: failed or unreachable in an earlier play."
    do = "Fix the error of that play, shown above, or run this playbook without that play."
    return Refusal("node-unreachable", found, do).result()


def _require_valid_invocation(changes_services: bool, localhost: Mapping[str, object]) -> None:
    # An earlier playbook's results stay on its hosts until Ansible exits.
    if changes_services and localhost.get("timelock_has_applied"):
        found = "This ansible-playbook call has already run a playbook that changes services."
        raise Refusal("plan-stale", f"{found} The second one did nothing.", "Run it in a separate call.")
    if localhost["inventory_hostname"] != "localhost":
        found = f"Ansible uses the inventory's host {localhost['inventory_hostname']} as localhost."
        do = "Add localhost to the inventory, with ansible_connection: local, or rename that host."
        raise Refusal("inventory-name-unusable", found, do)


def _require_plan_file(path: str) -> None:
    """Raise a Refusal unless the plan file at ``path`` exists, is readable and is not too large.

    A lookup would read the whole of a file that is too large, and fail on a missing one without advice.
    """
    expanded = os.path.expanduser(path)
    if not os.path.isfile(expanded):
        do = "Run the playbook plan with the same timelock_plan_file first, and review the plan."
        raise Refusal("plan-stale", f"There is no file {path}, which timelock_plan_file names.", do)
    require_readable_plan_file(expanded)


class FilterModule:
    """The Jinja filters that refuse a wrong invocation of a playbook or a role, and one that explains a failure."""

    def filters(self) -> dict[str, Callable[..., object]]:
        checks = (call_refusal, failed_before, refusal_for, selection_refusal)
        return {**{check.__name__: check for check in checks}, "failure_reason": describe_failure}
