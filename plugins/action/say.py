# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Show lines to the operator, whichever callback prints the run."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.printable import printable
from ..modules.say import ARGUMENT_SPEC
from ..plugin_utils.output.last_screen import note_good_verdict, prints_like_the_default_callback


class ActionModule(ActionBase):  # type: ignore[misc]
    """See the module's documentation."""

    _requires_connection = False
    _supports_async = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        _validated, params = self.validate_argument_spec(ARGUMENT_SPEC)
        result.update(changed=False, msg=params["lines"])
        if not prints_like_the_default_callback():
            # Such a callback may print one JSON document, so it shows the result itself, as that of a debug task.
            return {**result, "_ansible_verbose_always": True}
        if params["lines"] and not self._task.no_log:
            lines = [printable(part) for line in params["lines"] for part in line.split("\n")]
            Display().display("\n".join(lines))
            if params["is_good_verdict"]:
                note_good_verdict(lines)
        # With -v the callback would print the lines again.
        return {**result, "_ansible_verbose_override": True}
