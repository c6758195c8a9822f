# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each kind of failure has its reason. The results are as ansible-core 2.19 gives them."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.failure_reason import describe_failure

MADE_UP = "Task failed: Action failed: Unknown error."


@pytest.mark.parametrize(
    "result",
    [
        {"failed": True, "msg": "no such pool"},
        {"failed": True, "include": "/x.yml", "reason": "Could not find or access '/x.yml'"},
        {"failed": True, "msg": "HTTP Error 500: Unknown error."},
        None,
        {"censored": "the output has been hidden"},
        {"failed": True, "rc": 0, "msg": "", "failed_when_result": True},
        {"failed": True, "msg": MADE_UP, "failed_when_result": True},
        {"failed": True, "msg": MADE_UP, "attempts": 3},
        {"msg": "One or more items failed", "results": [{"msg": "well"}, {"failed": True, "msg": "ill"}]},
        {"failed": True, "msg": "no package", "results": ["a line of yum"]},
        {"skipped": True, "skip_reason": "Conditional result was False"},
        {"unreachable": True},
        {"failed": True, "msg": "", "rc": 3},
        {},
    ],
)
def test_a_failure_is_explained_by_what_its_result_has(result, snapshot):
    assert describe_failure(result) == snapshot
