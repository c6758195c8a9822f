# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module timelock_server_info. It makes the first connection to a server, so it notes the call's secrets."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action.normal import ActionModule as RunsModule

from ..plugin_utils.output.call_secrets import hide_on_screen, note_secrets

hide_on_screen()


class ActionModule(RunsModule):  # type: ignore[misc]
    """See the module's documentation."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        note_secrets(self._connection, task_vars or {})
        result: dict[str, Any] = super().run(tmp, task_vars)
        return result
