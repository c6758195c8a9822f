# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""ansible.posix.json beside another callback that prints."""

from __future__ import annotations

import json
import os
from pathlib import Path

from ansible_collections.ansible.posix.plugins.callback.json import CallbackModule as Json


class CallbackModule(Json):
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "json_file"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self):
        # Its own __init__ reads an option, which only the plugin of its name has.
        super(Json, self).__init__()
        self.results, self._task_map, self._is_lockstep = [], {}, False

    def _new_play(self, play):
        """As for `strategy: linear`: a result is one of the last task. Another test has the other way."""
        told = super()._new_play(play)
        self._is_lockstep = True
        return told

    def v2_playbook_on_stats(self, stats):
        Path(os.environ["JSON_FILE"]).write_text(json.dumps(self.results, default=str))
