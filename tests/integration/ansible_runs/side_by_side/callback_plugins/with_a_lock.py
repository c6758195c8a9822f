# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A slow callback with a lock, as libraries have them. It says if a worker begins with that lock held."""

from __future__ import annotations

import os
import threading
import time

from ansible.plugins.callback import CallbackBase

LOCK = threading.Lock()


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "with_a_lock"

    def __init__(self):
        super().__init__()
        # On a busy machine, other threads run just before a fork.
        os.register_at_fork(before=lambda: time.sleep(0.03))
        os.register_at_fork(after_in_child=lambda: LOCK.locked() and os.write(2, b"inherited a held lock\n"))

    def v2_runner_item_on_ok(self, result):
        with LOCK:
            time.sleep(0.05)
        self._display.display(f"(item={result.result['item']})")
