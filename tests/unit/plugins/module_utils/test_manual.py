# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every pointer to the manual leads to a section that exists, by a path that exists."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.manual import PAGES, replace_pointers
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output import manual_paths
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.output.last_screen import wrap_lines
from ansible_collections.atlasdb.timelock.tests.unit.sources import PLUGINS, ROOT, find_texts

TABLE = ROOT / "plugins/module_utils/manual.py"
STORED_POINTER = "in the manual of the Ansible collection atlasdb.timelock"
MESSAGES = [text for path in PLUGINS if path != TABLE for text in find_texts(path)]


@pytest.mark.parametrize(("heading", "page"), PAGES.items())
def test_each_section_of_the_table_is_on_its_page(heading, page):
    headings = re.findall(r"(?m)^#+ (.*)$", (ROOT / "docs" / page).read_text(encoding="utf-8"))
    assert headings.count(heading) == 1


def test_the_table_has_each_section_that_a_message_names():
    texts = [text.replace(STORED_POINTER, "in the manual") for text in MESSAGES]
    unknown = [text for text in texts if "in the manual" in replace_pointers(text, lambda _section: "")]
    assert not unknown, "Write 'HEADING' in the manual within one string, and add the heading to PAGES in manual.py."


def test_no_message_names_a_page_by_itself():
    of_code = [text for path in PLUGINS if path != TABLE and "_utils" in str(path) for text in find_texts(path)]
    assert [text for text in of_code if re.search(r"runbook|docs/\w+\.md", text)] == []


def test_the_table_has_no_section_that_no_message_names():
    assert [heading for heading in PAGES if not any(f"'{heading}' in the " in text for text in MESSAGES)] == []


@pytest.mark.parametrize("book", ["manual", "runbook"])
def test_a_screen_shows_the_path_of_the_page_also_for_the_text_of_an_earlier_release(book):
    (line,) = wrap_lines([f"Start nothing. See 'Nodes stay held' in the {book}. Then go on."])
    page = re.fullmatch(r"Start nothing\. See 'Nodes stay held' [^/]*(/.*)\. Then go on\.", line)[1]
    assert "# Nodes stay held\n" in Path(page).read_text(encoding="utf-8")


def test_a_refusal_has_no_path_since_it_may_be_stored():
    advice = Refusal("store-copied", "Found.").result()["do"]
    assert replace_pointers(advice, lambda section: section.page) != advice and ".md" not in advice


def test_an_installation_without_the_pages_points_to_the_source(monkeypatch, tmp_path):
    monkeypatch.setattr(manual_paths, "_DOCS", tmp_path)
    shown = manual_paths.add_manual_paths("see 'Nodes stay held' in the manual")
    assert shown.startswith("see 'Nodes stay held' ") and f" docs/{PAGES['Nodes stay held']}" in shown
