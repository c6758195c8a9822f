# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The page of the first migration shows what its reader will see."""

from __future__ import annotations

from support.first_migration import PAGE, follow_page, list_lasting_lines

RENEW = "uv run tests/run.py support.first_migration"


def test_the_pages_grants_and_commands_migrate_a_service_and_print_the_screens_that_it_shows(tmp_path):
    page = PAGE.read_text(encoding="utf-8")
    printed = follow_page(page, tmp_path)
    assert list_lasting_lines(printed) == list_lasting_lines(page), f"Renew the screens, and check their prose: {RENEW}"
