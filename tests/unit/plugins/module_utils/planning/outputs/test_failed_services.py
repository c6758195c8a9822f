# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The last screen on the services that have failed."""

from __future__ import annotations

from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.conditions import shorten_message
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.failed_services import (
    DetailLine,
    FailedService,
    format_failure_summary,
    format_plain_command_hint,
)


def test_a_cause_that_services_share_is_spelt_out_once():
    shared = DetailLine.from_text("Cause (timelock-unreachable)", "No server answers.")
    advice = DetailLine.from_text("To do", "Check the addresses.")
    own = DetailLine.from_text("Cause (node-lost)", "c-1 does not answer.")
    details = {"a": [shared, advice], "b": [shared, advice], "c": [own]}
    failed = [FailedService(name, f"{name} is down.", lines, [], 2) for name, lines in details.items()]
    assert [line.strip() for line in format_failure_summary(failed, format_plain_command_hint)] == [
        *("a is down.", "Cause (timelock-unreachable): No server answers.", "To do: Check the addresses."),
        *("b is down.", "Cause (timelock-unreachable): as for a.", "To do: as for a."),
        *("c is down.", "Cause (node-lost): c-1 does not answer."),
    ]


def test_a_long_cause_keeps_both_its_ends():
    short = shorten_message(f"orders-1 cannot start. {'It says more. ' * 999}permission denied")
    assert short.startswith("orders-1 cannot start.") and short.endswith("permission denied") and len(short) < 700
