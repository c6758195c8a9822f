# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host on which no signal is sent, and no wait takes time."""

import os
from types import SimpleNamespace

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node import offline, online
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.processes import port_check, procfs
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.node.hosts import OWN, Host


@pytest.fixture
def host(tmp_path, monkeypatch):
    made = Host(tmp_path)
    monkeypatch.setattr(procfs, "os", SimpleNamespace(**vars(os) | {"kill": lambda *sent: made.signals.append(sent)}))
    monkeypatch.setattr(offline, "_KILLED_SECONDS", 0)
    monkeypatch.setattr(offline, "_PORT_SECONDS", 0)
    monkeypatch.setattr(online, "_patience", lambda _node: 0)
    monkeypatch.setattr(port_check, "ask_ports", made.ask_ports)
    made.names(OWN)
    return made
