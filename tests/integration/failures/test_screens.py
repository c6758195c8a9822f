# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The screens that are kept whole. After a change of wording, run `tests/run.py histories.kept_screens`."""

from __future__ import annotations

import pytest

from histories.kept_screens import EXAMPLE, FOLDER, PAGES, SCREENS, cut_examples, make_screen

pytestmark = pytest.mark.quick



@pytest.mark.parametrize("name", sorted({*SCREENS, *(path.stem for path in FOLDER.iterdir())}))
def test_a_run_ends_with_the_kept_screen(name):
    assert make_screen(name) == (FOLDER / f"{name}.txt").read_text(encoding="utf-8")


def test_each_screen_in_the_manual_is_cut_from_a_kept_one():
    first_lines = (path.read_text(encoding="utf-8").splitlines()[1] for path in FOLDER.iterdir())
    beginnings = tuple(f"    {line[:12]}" for line in first_lines)
    for page in PAGES:
        text = page.read_text(encoding="utf-8")
        assert cut_examples(page) == text
        assert [line for line in EXAMPLE.sub("", text).splitlines() if line.startswith(beginnings)] == [], page
