# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An action that stamps its module's look at a host with the controller's clocks."""

from __future__ import annotations

from ...module_utils.proofs import later_stamp, stamp_now
from .node_action import CallsNode


class TimedAction(CallsNode):
    """Runs the module of the same name, and computes a lower bound for the time of its look.

    The bound is the start of the call plus the module's run time until the look, by its own clock. The result's return
    trip is not counted, so a look never seems more recent than it is.
    """

    module = ""
    elapsed = ""
    """The result key for the seconds that the module had run when it looked."""

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        began = stamp_now()
        result.update(self.result_of(self.module, self._task.args, task_vars))
        taken = later_stamp(began, float(result.pop(self.elapsed, 0.0) or 0.0))
        return {**result, **self.stamped(result, taken, task_vars)}

    def stamped(self, result: dict, taken: dict, task_vars: dict) -> dict:
        """The keys to add to the module's ``result``. ``taken`` is the time of its look."""
        raise NotImplementedError
