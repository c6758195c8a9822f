# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detects that only part of a playbook would run: by --start-at-task, or by a condition on its import.

Tags need no check, since all tasks of a playbook have the same ones.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ansible import constants, context
from ansible.utils.display import Display

from ..module_utils.planning.grouping import abbreviate_names
from ..module_utils.refusal import Refusal
from .ansible_insides.objects import find_running_task

_VOLATILE_CONDITION = re.compile(r"\bnow\(|\b(lookup|query|q)\((?!\s*['\"](ansible\.builtin\.)?env['\"])")
_VOLATILE_CONDITION_WARNING = (
    "Warning: the condition (when) of this playbook's import reads the clock or a lookup. Ansible evaluates it for"
    " each task, so the run ends in the middle if it turns false. Keep its value with set_fact in an earlier play."
)


def refuse_partial_playbook_run(results: Mapping[str, Mapping[str, Any] | None], has_first_play: bool) -> None:
    """Raise a Refusal if --start-at-task or a condition skips part of the playbook; warn if one may do so later.

    ``results`` has what the first task of the plan has registered on each host.
    """
    task = find_running_task()
    conditions = task.when if task else []
    left_out = [host for host, result in results.items() if (result or {}).get("false_condition", "") in conditions]
    if left_out:
        found = f"The condition (when) of this playbook's import is false for {abbreviate_names(left_out)}, and true"
        do = "Give the import a condition that is the same for all hosts. To choose services, use --limit."
        raise Refusal("inventory-vars-disagree", f"{found} for other hosts. Nothing was done.", do)
    if (start := context.CLIARGS.get("start_at_task")) and (None in results.values() or not has_first_play):
        found = f"--start-at-task '{start}' skips the beginning of this playbook. Nothing was done."
        raise Refusal("plan-stale", found, "Run it without that option. It continues an unfinished run by itself.")
    if any(_VOLATILE_CONDITION.search(str(condition)) for condition in conditions):
        # Ansible would add a warning to the task's result, and shows none of an include.
        Display().display(_VOLATILE_CONDITION_WARNING, color=constants.COLOR_WARN, stderr=True)
