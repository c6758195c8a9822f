# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from types import SimpleNamespace

from ansible.inventory.host import Host
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import FailedStart
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import call_secrets, failed_tasks

CAUSE = "java.io.IOException: permission denied"


def test_a_long_log_is_shown_once_in_short_lines_with_its_cause_once_and_no_secret(monkeypatch):
    monkeypatch.setattr(failed_tasks, "_SHOWN", {})
    monkeypatch.setattr(call_secrets, "_list_secrets_to_mask", lambda _secrecy: ["two hunters"])
    found = f"{CAUSE}. The log: " + f"{CAUSE} for two hunters " * 200
    result = FailedStart("node-unhealthy", found, "Fix it.", "logged-error", CAUSE).result()
    task = SimpleNamespace(get_vars=lambda: {"timelock_step": "restart_first"}, action="node_online")

    first, again = (
        failed_tasks.wrap_lines(failed_tasks._take_failure(SimpleNamespace(task=task, result=result, host=host), True))
        for host in (Host("orders-1"), Host("orders-2"))
    )

    assert len(first) > 2 and max(map(len, first)) < 1000 and "hunters" not in str(first)
    assert str(first + again).count(CAUSE) == 1 and "orders-1" in again[0] and again[0].endswith("Fix it.")
    assert result["found"] == found


def test_a_long_line_is_not_broken_inside_a_statement_that_is_to_be_copied():
    statement = "COMMENT ON COLUMN t.c IS 'prepared are the subscribers of one and of another';"
    lines = failed_tasks.wrap_lines([" ".join([statement] * 40)])
    assert len(lines) > 2 and sum(line.count(statement) for line in lines) == 40
