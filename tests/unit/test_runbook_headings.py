# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Messages and held files of releases name sections "in the runbook", so the runbook must lead to each of them."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.manual import Section
from ansible_collections.atlasdb.timelock.tests.unit.sources import ROOT

HEADINGS_OF_1_1_0 = (
    "Resume and abort",
    "What status says",
    "A scheduled check",
    "Status says wrong",
    "Nodes stay held",
    "A dead run left its lock",
    "A service has a fence",
    "The store was replaced",
    "Somebody else uses the database",
    "Files for TimeLock, and an active store",
    "Nodes use both sources",
    "A service takes its timestamps from another one",
    "Several elections",
    "Adding a node",
    "A node is gone for good",
    "Timestamps went back",
    "Somebody restored a backup",
    "Repairs",
    "The store is a copy",
    "A safe number",
    "Repair the bound by hand",
    "`bound-absent`",
    "`bound-ambiguous`",
    "`bound-renamed`",
    "`bound-unreadable`",
    "`bound-length`",
    "`bound-manual-backup`",
    "Back to embedded timestamps",
    "A closed store",
    "The store was invalidated after a rollback",
    "TimeLock is lost",
    "Another namespace on TimeLock",
)
RUNBOOK = "runbook.md"


def read(page):
    return (ROOT / "docs" / page).read_text(encoding="utf-8")


def list_anchors(page):
    return [Section(heading, page).anchor for heading in re.findall(r"(?m)^#+ (.*)$", read(page))]


@pytest.mark.parametrize("heading", HEADINGS_OF_1_1_0)
def test_the_runbook_has_each_released_section_or_a_link_to_it_under_the_same_anchor(heading):
    anchor = Section(heading, RUNBOOK).anchor
    if anchor in list_anchors(RUNBOOK):
        return
    link = re.search(rf'<a id="{anchor}"></a>\[{re.escape(heading)}\]\(([^#)]*)#([^)]+)\)', read(RUNBOOK))
    assert link, "Add the heading to the runbook's table of sections on other pages."
    assert link[2] in list_anchors(link[1] or RUNBOOK)
