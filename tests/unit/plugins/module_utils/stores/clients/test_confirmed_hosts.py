# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the operator's word that a host of Cassandra is down excuses, if several hosts are lost."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.clients.sessions import list_unconfirmed_gaps

VIEW = {"unseen": ["a gap at cas-1", "a gap at cas-2"], "lost_nodes": ["cas-1", "cas-2"]}


@pytest.mark.parametrize("confirmed", [[], ["cas-1"], ["cas-2", "cas-3"]])
def test_one_confirmed_host_does_not_excuse_another(confirmed):
    assert list_unconfirmed_gaps(VIEW, confirmed) == VIEW["unseen"]


def test_no_gap_is_left_once_every_lost_host_is_confirmed():
    assert list_unconfirmed_gaps(VIEW, ["cas-2", "cas-1"]) == []
