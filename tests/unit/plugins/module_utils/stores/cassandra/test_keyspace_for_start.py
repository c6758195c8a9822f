# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which keyspaces each version of AtlasDB starts on. The verdicts are from CassandraVerifier at those tags."""

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.versions import parse_version
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.cassandra.start_needs import judge_replication
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import KeyspaceDemand

STARTS, MAY_FAIL, FAILS = None, "note", "refusal"


def judge(version, datacentres, **copies):
    settings = {"class": "NetworkTopologyStrategy", **{name: str(number) for name, number in copies.items()}}
    return judge_replication("orders", settings, datacentres.split(), KeyspaceDemand(3, parse_version(version)))


@pytest.mark.parametrize(
    ("version", "datacentres", "copies", "verdict"),
    [
        ("0.525.0", "east west", {"east": 3}, FAILS),
        ("0.526.0", "east west", {"east": 3}, STARTS),
        ("0.525.0", "east west", {"east": 3, "west": 3}, STARTS),
        ("0.525.0", "east", {"east": 3, "gone": 1}, STARTS),
        ("0.104.0", "east west", {"east": 3, "west": 1}, MAY_FAIL),
        ("0.105.0", "east west", {"east": 3, "west": 1}, FAILS),
        ("0.1094.0", "east west", {"east": 3, "west": 1}, FAILS),
        ("0.1095.0", "east west", {"east": 3, "west": 1}, STARTS),
        ("0.1095.0", "east west", {"east": 3, "west": 5}, FAILS),
        ("0.1095.0", "east west north", {"east": 3, "west": 3, "north": 1}, FAILS),
        ("0.1095.0", "east", {"east": 1}, FAILS),
        ("0.525.0", "east", {"replication_factor": 1}, STARTS),
    ],
)
def test_a_keyspace_is_refused_only_for_the_versions_that_would_not_start_on_it(version, datacentres, copies, verdict):
    finding = judge(version, datacentres, **copies)
    assert (finding and finding.kind.value) == verdict


def test_the_option_that_lifts_the_check_is_advised_only_to_versions_in_which_it_does():
    old, new = (judge(version, "east west", east=3, west=1).do for version in ("0.539.0", "0.540.0"))
    assert "ignoreDatacenterConfigurationChecks" not in old
    assert "ignoreDatacenterConfigurationChecks" in new
