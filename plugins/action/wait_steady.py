# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action wait_steady, which sleeps for the period during which newly started nodes must stay up."""

from __future__ import annotations

import time
from typing import Any

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..plugin_utils.output.last_screen import uses_default_stdout_callback

ARGUMENT_SPEC = {"seconds": {"type": "int", "required": True}}


class ActionModule(ActionBase):  # type: ignore[misc]
    """The action that sleeps on the controller for the period during which newly started nodes must stay up."""

    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        if uses_default_stdout_callback():
            Display().display(f"The run checks the nodes again in {params['seconds']} s (timelock_steady_seconds).")
        time.sleep(params["seconds"])
        return {**result, "changed": False}
