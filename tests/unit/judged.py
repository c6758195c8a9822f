# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A judgement between the steps of a handover, as a playbook asks for it."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.procedures.handover_check import (
    ARGUMENT_SPEC,
    handover_check,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Caller

SERVER = {
    "type": "postgres", "system_identifier": "7", "timeline": 1, "database": "orders", "database_oid": 5,
    "schema": "public", "table": "_timestamp", "position": 100,
}  # fmt: skip
"""The identity of the store."""


def judged(that, options):
    """What handover_check returns for these options and its defaults, besides `changed`."""
    defaults = {name: spec.get("default") for name, spec in ARGUMENT_SPEC.items()}
    found = handover_check.__wrapped__(Caller(), **{**defaults, **options, "that": [that]})
    assert found.pop("changed") is False
    return found
