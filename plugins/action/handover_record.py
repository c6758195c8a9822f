# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module handover_record, in the controller's own process, for the run that this process belongs to."""

from __future__ import annotations

from ..module_utils.operations.handover_record import handover_record
from ..plugin_utils.actions.operation_action import OperationAction


class ActionModule(OperationAction):
    """See the module's documentation."""

    operation = handover_record
