# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action wait_steady, which sleeps for the period during which newly started nodes must stay up."""

from __future__ import annotations

import time
from typing import Any

from ansible.plugins.action import ActionBase

ARGUMENT_SPEC = {"seconds": {"type": "int", "required": True}}


class ActionModule(ActionBase):  # type: ignore[misc]
    """The action that sleeps on the controller for the period during which newly started nodes must stay up."""

    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        time.sleep(params["seconds"])
        return {**result, "changed": False}
