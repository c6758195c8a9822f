# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the action say prints above the recap."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.action import say

TABLE = ["SERVICE  ACTION", "orders   migrate"]
DIFF = ["orders-1:", "-  leader:", "+  timelock: {}"]
LEFT_OUT = ["users left out:"]


def show(monkeypatch, lines, verdict, playbook="plan.yml"):
    """Return the lines that are printed at once."""
    printed = []
    monkeypatch.setattr(say, "Display", lambda: SimpleNamespace(display=lambda text: printed.extend(text.split("\n"))))
    monkeypatch.setattr(say, "save_summary_for_exit", lambda _lines: None)
    monkeypatch.setattr(say, "find_invoked_playbook", lambda: playbook)
    monkeypatch.setattr(say, "context", SimpleNamespace(CLIARGS={"args": [playbook]}))
    say._show(lines, verdict, is_good_verdict=False)
    return printed


@pytest.mark.parametrize("diff", [DIFF, []])
def test_a_plan_has_only_its_diff_above_the_recap_since_the_rest_follows_below(monkeypatch, diff):
    assert show(monkeypatch, [*TABLE, *diff, *LEFT_OUT], [*TABLE, *LEFT_OUT]) == diff


def test_the_plan_of_a_migration_is_printed_at_once(monkeypatch):
    assert show(monkeypatch, [*TABLE, *DIFF], []) == [*TABLE, *DIFF]


def test_in_a_teams_own_playbook_the_whole_plan_is_printed_at_once_since_a_prompt_may_follow(monkeypatch):
    assert show(monkeypatch, [*TABLE, *DIFF], TABLE, playbook=None) == [*TABLE, *DIFF]
