# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A result has one name, from the task that registers it to the step that reads it."""

from __future__ import annotations

import re
from pathlib import Path

from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.results import RESULT_VARIABLES

ROLES = Path(__file__).parents[5] / "roles"
OF_STEPS = ("timelock/tasks/steps", "timelock/tasks/rollback", "timelock/tasks/failure", "atlasdb/tasks")
NO_RESULT_OF_A_STEP = {
    "atlasdb_look", "atlasdb_facts_gathered", "atlasdb_pods_released", "timelock_log_before", "timelock_own_log",
    "timelock_former_list",
}  # fmt: skip
"""What a plan reads anew before each attempt, and what is read only in the file that registers it."""


def test_the_mapping_has_every_result_that_a_step_registers_and_no_other():
    """One that it lacked would outlive a failed migration, and could stand in for a result of its rollback."""
    texts = (path.read_text(encoding="utf-8") for folder in OF_STEPS for path in (ROLES / folder).rglob("*.yml"))
    registered = {name for text in texts for name in re.findall(r"register: (\w+)", text)}
    # The rescue of a step sets its failure as a fact.
    assert {*registered, "timelock_failure"} - NO_RESULT_OF_A_STEP == set(RESULT_VARIABLES.values())
