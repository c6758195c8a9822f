# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action timelock_server_info, which inspects a TimeLock server.

It makes the first connection to a server, so it registers the call's secrets for masking.
"""

from __future__ import annotations

from typing import Any

from ansible.plugins.action.normal import ActionModule as NormalAction

from ..plugin_utils.output.call_secrets import install_display_masking, register_secrets
from ..plugin_utils.output.failed_tasks import shorten_failures
from ..plugin_utils.output.wait_lines import print_long_waits

install_display_masking()
shorten_failures()
print_long_waits()


class ActionModule(NormalAction):  # type: ignore[misc]
    """The action that registers the call's secrets for masking, and then runs the module timelock_server_info."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        register_secrets(self._connection, task_vars or {})
        result: dict[str, Any] = super().run(tmp, task_vars)
        return result
