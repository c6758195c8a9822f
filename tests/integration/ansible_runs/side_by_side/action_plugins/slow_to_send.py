# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has the lock of the queue to the run, as any worker has while it sends, and then makes the file `flag`."""

from __future__ import annotations

import time
from pathlib import Path

from ansible.plugins.action import ActionBase
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.ansible_insides.worker_play import (
    get_queue_to_main_process,
)
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.exit_hook import register_exit_callback

register_exit_callback(lambda was_interrupted: print(f"the last word: {was_interrupted}"))


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        with get_queue_to_main_process()._wlock:
            Path(self._task.args["flag"]).touch()
            time.sleep(600)
        return {}
