# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The filters that refuse a call of a playbook or of a role, before any plan is made."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ..module_utils.planning.plan_file import require_readable
from ..module_utils.refusal import Refusal
from ..plugin_utils.selection import refuse_failed_hosts, require_whole_playbook

_MISTAKES = {
    "no entry point": Refusal(
        "inventory-vars-invalid",
        "The role atlasdb.timelock.timelock is named under roles:, or without tasks_from. A migration takes several"
        " plays, so nothing was done.",
        "In place of this play, write: - import_playbook: atlasdb.timelock.migrate",
    ),
    "no plan": Refusal(
        "plan-stale",
        "This run has made no plan, as with --start-at-task. Nothing was done.",
        "Leave that option out. A whole run goes on with an unfinished one by itself.",
    ),
    "no awx.awx": Refusal(
        "controller-requirements",
        "The collection awx.awx is not installed.",
        "Run: ansible-galaxy collection install awx.awx",
    ),
}


def refusal_for(mistake: str) -> str:
    """The message for a mistake that a task has found."""
    return str(_MISTAKES[mistake])


def call_refusal(plan_file: str | None, localhost: Mapping[str, object], tags: Sequence[str] = ()) -> str:
    """Why no plan is made; empty if it can be. ``plan_file`` is None for a playbook that changes nothing.

    Earlier releases took ``tags``, which are not read.
    """
    try:
        _require_sound_call(plan_file is not None, localhost)
        if plan_file:
            _require_plan_file(plan_file)
    except Refusal as refusal:
        return str(refusal)
    return ""


def selection_refusal(
    hosts: Sequence[str], hostvars: Mapping[str, Any], result: str, has_first_play: bool = True
) -> str:
    """Why the playbook would run in part; empty if it runs whole. Its plan first registers ``result`` on ``hosts``."""
    try:
        require_whole_playbook({host: hostvars[host].get(result) for host in hosts}, has_first_play)
    except Refusal as refusal:
        return str(refusal)
    return ""


def failed_before(hosts: Sequence[str]) -> dict[str, object]:
    """The refusal for ``hosts`` that have failed in an earlier play, as the result of a task."""
    return refuse_failed_hosts(hosts).result()


def _require_sound_call(changes: bool, localhost: Mapping[str, object]) -> None:
    # An earlier playbook's results stay on its hosts until Ansible exits.
    if changes and localhost.get("timelock_has_applied"):
        found = "Another playbook that changes services ran before this one, by the same call of ansible-playbook."
        raise Refusal("plan-stale", f"{found} Nothing was done by this one.", "Run each by a call of its own.")
    if localhost["inventory_hostname"] != "localhost":
        found = f"Ansible takes {localhost['inventory_hostname']}, a host of the inventory, for localhost."
        do = "Name localhost there as well, with ansible_connection: local, or give that host another name."
        raise Refusal("inventory-name-unusable", found, do)


def _require_plan_file(path: str) -> None:
    """A lookup would read the whole of a file that is too large, and fail on a missing one without advice."""
    expanded = os.path.expanduser(path)
    if not os.path.isfile(expanded):
        do = "Make a plan with the same timelock_plan_file first, and read it."
        raise Refusal("plan-stale", f"There is no file {path}.", do)
    require_readable(expanded)


class FilterModule:
    """The filters that refuse a call."""

    def filters(self) -> dict[str, Callable[..., object]]:
        return {one.__name__: one for one in (call_refusal, failed_before, refusal_for, selection_refusal)}
