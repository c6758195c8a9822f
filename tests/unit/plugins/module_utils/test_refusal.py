# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a refusal says."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import CODES, Refusal
from ansible_collections.atlasdb.timelock.tests.unit.sources import ROOT, find_texts


def test_a_refusal_says_what_was_found_and_what_to_do():
    result = Refusal("bound-moved", "The bound is 5.").result()
    assert result == {
        "failed": True,
        "changed": False,
        "code": "bound-moved",
        "found": "The bound is 5.",
        "do": CODES["bound-moved"],
        "msg": f"bound-moved: The bound is 5. {CODES['bound-moved']}",
    }


@pytest.mark.parametrize("code", sorted(CODES))
def test_every_code_has_a_sentence(code):
    assert re.match(r"^[a-z]+(-[a-z]+)+$", code)
    assert re.match(r"^[A-Z].*\.$", CODES[code])


NAMES_A_RUN = re.compile(
    rf"\b({'|'.join(path.stem for path in ROOT.glob('playbooks/*.yml'))})\.yml"
    r"|\b([Rr]un|[Pp]lan) (the playbook |it )?again"
)


def sentences_in(path: Path) -> list[str]:
    """The texts of several words in a source file, but for its docstrings and commands."""
    return [text for text in find_texts(path) if re.search(r"\w\W? \w", text)]


def test_no_advice_names_a_playbook_since_only_the_planner_knows_which_one_is_accepted(snapshot):
    """The recorded sentences belong to no refusal: they are notes, results, and the text of a hold."""
    folders = ("action", "filter", "module_utils", "plugin_utils")
    texts = [text for one in folders for path in (ROOT / "plugins" / one).rglob("*.py") for text in sentences_in(path)]
    assert CODES["node-lost"] in texts
    assert sorted(filter(NAMES_A_RUN.search, texts)) == snapshot
    assert [code for code, advice in CODES.items() if NAMES_A_RUN.search(advice)] == []
