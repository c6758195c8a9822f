# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A caller of operations that gives the answers of a test."""

from __future__ import annotations

from collections.abc import Callable

from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Call, Caller


class Answering(Caller):
    """Runs no operation. ``answer`` gets the module's name, its arguments, and the step that the journal would name."""

    def __init__(self, answer: Callable[[str, dict, str | None], dict]):
        super().__init__()
        self._answer = answer

    def perform(self, call: Call) -> dict:
        return self._answer(call.module, call.arguments, call.step)
