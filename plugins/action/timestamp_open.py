# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module timestamp_open, in the controller's own process."""

from __future__ import annotations

from ..module_utils.operations.timestamp_open import timestamp_open
from ..plugin_utils.actions.operation_action import OperationAction


class ActionModule(OperationAction):
    """See the module's documentation."""

    operation = timestamp_open
