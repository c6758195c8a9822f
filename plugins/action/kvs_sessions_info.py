# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module kvs_sessions_info, in the controller's own process."""

from __future__ import annotations

from ..module_utils.operations.kvs_sessions_info import kvs_sessions_info
from ..plugin_utils.actions.operation_action import OperationAction


class ActionModule(OperationAction):
    """See the module's documentation."""

    operation = kvs_sessions_info
