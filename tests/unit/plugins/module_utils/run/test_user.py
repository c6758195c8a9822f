# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Who runs the controller."""

from __future__ import annotations

import os
import pwd

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.holder import holder_gone, holder_of


@pytest.fixture
def nameless(monkeypatch):
    """A container that is run as any user, of whom its passwd knows nothing."""

    def unknown(uid):
        raise KeyError(f"getpwuid(): uid not found: {uid}")

    for name in ("LOGNAME", "USER", "LNAME", "USERNAME"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(pwd, "getpwuid", unknown)


def test_a_user_without_a_name_can_hold_a_lock(nameless):
    holder = holder_of("one", os.getpid())
    assert holder["user"] == f"uid-{os.getuid()}"
    assert not holder_gone(holder)
