# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import subprocess
import sys

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import LoginState, Store


class Stubborn(Store):
    """A store on which a login stays as it was."""

    def __init__(self, enabled: bool):
        self._enabled = enabled

    def login(self, login: str) -> LoginState:
        return LoginState(self._enabled, not self._enabled, False, [], [])


@pytest.mark.parametrize("enabled", [True, False])
def test_a_login_that_is_not_as_it_was_told_to_be_is_refused(enabled):
    assert Stubborn(enabled).require_told("orders", enabled) is enabled
    with pytest.raises(Refusal, match="fence-open: .* orders"):
        Stubborn(not enabled).require_told("orders", enabled)


WITHOUT_LIBEV = """
import sys
sys.modules["cassandra.io.libevwrapper"] = sys.modules["asyncore"] = None
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.connection import CassandraConnection
try:
    CassandraConnection({"hosts": ["127.0.0.1"]})
except Refusal as refusal:
    print(refusal.code, refusal.do)
"""
"""As the driver is where it was built without libev's headers, on Python 3.12 and later."""


def test_a_cassandra_driver_without_its_loop_is_a_missing_requirement():
    pytest.importorskip("cassandra")
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    done = subprocess.run(
        [sys.executable, "-c", WITHOUT_LIBEV], env=environment, capture_output=True, text=True, check=False
    )
    assert done.stdout.startswith("controller-requirements ") and "--force-reinstall" in done.stdout, done.stderr
