# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The judge of a real service's data, on ledgers that are written by hand."""

from __future__ import annotations

import pytest

from lab.real import ledger

FIRST = ["audit 1 2 ", "write 10 20 1 a", "write 30 40 2 b"]


@pytest.fixture
def judge(tmp_path):
    """The verdict on the process FIRST, and on a second process with these lines."""
    (tmp_path / "orders").mkdir()

    def judge(*second):
        for process, lines in {"one": FIRST, "two": second}.items():
            (tmp_path / "orders" / f"{process}.ledger").write_text("".join(f"{line}\n" for line in lines))
        return ledger.judge(tmp_path, "orders")

    return judge


def test_a_restart_that_reads_all_back_and_appends_is_right(judge):
    assert judge("audit 50 60 a b", "write 70 80 3 c") == ledger.Verdict(writes=3, audits=2, faults=[])


def test_a_commit_whose_answer_was_lost_is_no_fault(judge):
    assert judge("audit 50 60 a b unacknowledged", "write 70 80 4 d").faults == []


def test_a_transaction_need_not_see_a_write_that_ends_after_its_start(judge):
    assert judge("audit 35 60 a").faults == []


def test_two_writes_at_once_may_not_share_a_number(judge):
    assert judge("write 35 45 2 c").faults == ["entry 2 of one was overwritten by two"]


def test_a_write_must_see_every_write_that_has_ended(judge):
    faults = judge("write 50 60 5 e", "write 70 80 4 d").faults
    assert faults == ["entry 5 of two was hidden from the later entry 4 of two"]


@pytest.mark.parametrize("read", ["a", "a -", "a other"])
def test_an_audit_must_read_every_acknowledged_entry(judge, read):
    assert judge(f"audit 50 60 {read}").faults == ["two did not read back 1 of 2 entries, such as entry 2 of one"]


def test_a_restored_backup_excuses_only_the_writes_after_the_backup(judge, tmp_path):
    ledger.excuse(tmp_path, "orders", since=25, until=45)
    assert judge("audit 50 60 a", "write 70 80 2 c").faults == []
    assert judge("audit 50 60 ").faults == ["two did not read back 1 of 1 entries, such as entry 1 of one"]
