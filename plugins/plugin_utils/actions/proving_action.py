# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An action that stamps the proofs of its node module with the controller's clocks."""

from __future__ import annotations

import time

from ...module_utils.node.files.lock import BACKGROUND_SECONDS
from .timed_action import TimedAction


class ProvingAction(TimedAction):
    """Runs the module of the same name, and stamps its proofs with the time when they were taken."""

    elapsed = "elapsed_at_proof"

    def run(self, tmp=None, task_vars=None):
        began = time.monotonic()
        result = super().run(tmp, task_vars)
        seconds = max(time.monotonic() - began, result.pop(BACKGROUND_SECONDS, 0.0))
        return {**result, "seconds": round(seconds, 3)}

    def stamped(self, result: dict, taken: dict, task_vars: dict) -> dict:
        arguments = self._task.args
        proofs = [
            {
                **proof,
                "node": task_vars["inventory_hostname"],
                "service": arguments.get("service_name"),
                "run_id": arguments.get("run_id"),
                "epoch": int(arguments.get("epoch") or 0),
                "taken": taken,
            }
            for proof in result.get("proofs") or []
        ]
        return {"proofs": proofs}
