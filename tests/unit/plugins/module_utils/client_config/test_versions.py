# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.versions import parse_version
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


@pytest.mark.parametrize(
    ("text", "numbers"),
    [
        ("0.905.0", (0, 905, 0)),
        ("0.905.0-3-gdeadbee", (0, 905, 0)),
        ("0.905.0.dirty", (0, 905, 0)),
        ("v0.75.1", (0, 75, 1)),
        ("0.1175", (0, 1175, 0)),
        (" 0.54.0\n", (0, 54, 0)),
    ],
)
def test_a_version_is_its_three_numbers_whatever_follows(text, numbers):
    assert parse_version(text) == numbers


@pytest.mark.parametrize(
    "text", ["", None, "latest", "0", "0.x.1", "0.905.0 or so", "0.905.0;rm", "-1.2.3", "0.9050000000000000"]
)
def test_what_is_no_version_is_unknown(text):
    assert refused(parse_version, text).code == "config-version-unknown"
