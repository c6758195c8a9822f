# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action timestamp_open, which opens a closed store to AtlasDB's own migration. It runs on the controller."""

from __future__ import annotations

from ..module_utils.operations.timestamp_open import timestamp_open
from ..plugin_utils.actions.operation_action import OperationAction


class ActionModule(OperationAction):
    """The action that lets an AtlasDB client migrate a store that a rollback has closed to such migrations."""

    operation = timestamp_open
