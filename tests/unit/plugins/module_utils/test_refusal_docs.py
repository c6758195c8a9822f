# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The page of refusals and the code agree."""

from __future__ import annotations

import re

from ansible_collections.atlasdb.timelock.plugins.module_utils import manual
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import CODES
from ansible_collections.atlasdb.timelock.tests.tools import refusals_page
from ansible_collections.atlasdb.timelock.tests.unit.sources import PLUGINS, ROOT, find_texts

TABLE = ROOT / "plugins/module_utils/refusal.py"


def test_every_code_that_a_plugin_names_is_explained_once_and_no_other():
    raised = {text for path in PLUGINS if path != TABLE for text in find_texts(path) if text in CODES}
    page = (ROOT / "docs/refusals.md").read_text(encoding="utf-8")
    assert sorted(re.findall(r"^### `([a-z-]+)`$", page, re.MULTILINE)) == sorted(raised)


def test_a_code_with_several_causes_has_another_remedy_for_each():
    codes = {code: meaning for topic in refusals_page.meanings().values() for code, meaning in topic.items()}
    listed = {code: causes for code, causes in codes.items() if isinstance(causes, list)}
    assert {"probe-blind", "fence-unsupported", "config-store-unsupported", "reverse-multi-node"} <= set(listed)
    for code, causes in listed.items():
        remedies = [cause.get("do", CODES[code]) for cause in causes]
        assert len(set(remedies)) == len(causes) > 1, code


def test_the_page_is_what_its_sources_give():
    written = refusals_page.written(CODES, manual)
    assert written == refusals_page.PAGE.read_text(encoding="utf-8"), "python tests/tools/refusals_page.py writes it"
