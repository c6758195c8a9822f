# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The advice of a refusal, as the last screen has it above the planner's command."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.instructions import (
    shortened,
    without_next_run,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import CODES


@pytest.mark.parametrize(
    ("advice", "left"),
    [
        ("Free some space, then run the playbook again.", "Free some space."),
        ("Start nothing. Run migrate.yml again: it goes forward.", "Start nothing."),
        ("Stop it. Then run what status.yml names.", "Stop it."),
        ("Bring it back, and run again. If it is gone, replace it.", "Bring it back. If it is gone, replace it."),
        ("Run again.", ""),
        ("Use ALTER ROLE ... LOGIN; then run again.", "Use ALTER ROLE ... LOGIN."),
        ("See which run holds it.", "See which run holds it."),
    ],
)
def test_advice_loses_its_guess_at_the_next_run(advice, left):
    assert without_next_run(advice) == left


@pytest.mark.parametrize(
    "advice",
    [
        "If it has died, run the playbook again with -e timelock_take_over_run=RUN.",
        "If the inventory is right, run server_list.yml; if not, correct it.",
        "Run the playbook again. If that fails too, move fewer services at once.",
    ],
)
def test_advice_stays_whole_if_it_says_more_than_the_planners_command(advice):
    assert without_next_run(advice) == advice


def test_what_is_left_of_each_codes_advice_is_whole_sentences_with_all_its_variables():
    for code, one in CODES.items():
        left = without_next_run(one.do)
        assert not left or (left.endswith(".") and not re.search(r"( and|, then|Then|[,:;])\.( |$)", left)), code
        assert not re.search(r"[Rr]un (the playbook |\w+\.yml )?again\.$", left), code
        assert re.findall(r"timelock_\w+", left) == re.findall(r"timelock_\w+", one.do), code


def test_a_long_cause_is_cut_after_a_sentence_if_it_has_one():
    sentence = f"{'x' * 150}."
    assert shortened(sentence) == shortened(f"{sentence} {sentence}") == sentence
    assert shortened("x" * 999) == f"{'x' * 240}..."
