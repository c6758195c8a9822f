# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The example in docs/json.md is an excerpt of what the status writes."""

from __future__ import annotations

import json
import re
from typing import Any

from histories.kept_screens import make_status_document
from histories.playbooks import ROOT


def cut_to(example: Any, document: Any) -> Any:
    """Return the ``document`` with only the keys that the ``example`` has, at every depth."""
    if isinstance(example, dict):
        return {key: cut_to(value, document[key]) for key, value in example.items()}
    return document


def test_the_status_of_a_migrated_service_with_a_dead_node_has_every_value_of_the_example():
    (text,) = re.findall(r"(?s)```json\n(.*?)```", (ROOT / "docs/json.md").read_text(encoding="utf-8"))
    example, written = json.loads(text), json.loads(json.dumps(make_status_document("status-node-down")))
    assert cut_to(example, written) == example
