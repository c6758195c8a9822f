# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A stored kind decides, and the sentences of earlier releases are understood without one."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.findings import (
    ACCEPTED,
    NODE_REACH,
    NOTE,
    STORE_USE,
    UNCHECKED,
    Finding,
    build_note,
)
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_plan import ServicePlan
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.service_record import StoredRunHistory

REWORDED = {"outcome": "restored", "outcome_kind": "put back", "outcome_kind_of": "restored"}
HELD = "no node was put back, since the store is invalidated"


@pytest.mark.parametrize(
    ("record", "outcome"),
    [
        ({}, None),
        ({"outcome": "put back, except orders-2: it is lost"}, "put back"),
        ({"outcome": HELD}, "left held"),
        (REWORDED, "put back"),
        # An earlier release, or a hand, has written since, and has left the keys that it does not know.
        ({**REWORDED, "outcome": HELD}, "left held"),
        ({**REWORDED, "outcome": "migrated"}, "migrated"),
        ({"outcome": "put back, but a hook failed", "outcome_kind": "left held", "outcome_kind_of": HELD}, "put back"),
    ],
)
def test_the_kind_of_an_outcome_counts_only_beside_the_text_that_it_was_written_with(record, outcome):
    assert StoredRunHistory(record).outcome == outcome


@pytest.mark.parametrize(
    ("text", "kind", "concerns"),
    [
        ("accepted unproven (I have looked): orders-1 does not run.", ACCEPTED, ""),
        ("not checked: on orders-1, the handshake", UNCHECKED, NODE_REACH),
        ("not checked: whether the running service writes to this very store. No node runs.", UNCHECKED, STORE_USE),
        ("not checked: whether the inventory has every node", UNCHECKED, ""),
        ("orders-1 may not get timestamps: timed out. Look", NOTE, NODE_REACH),
        ("its store never held a bound: it began on TimeLock", NOTE, ""),
    ],
)
def test_a_note_in_the_journal_of_an_earlier_release_gets_its_kind(text, kind, concerns):
    assert ServicePlan.from_result({"notes": [text]}).notes_as_findings == [
        Finding("", text, kind=kind, concerns=concerns)
    ]


def test_a_note_of_this_release_keeps_its_kind_whatever_it_says():
    notes = [build_note("accepted unproven is the name of this host"), Finding("", "reworded", kind=ACCEPTED)]
    assert ServicePlan.from_result(ServicePlan().copy_with_notes(notes).result()).notes_as_findings == notes
