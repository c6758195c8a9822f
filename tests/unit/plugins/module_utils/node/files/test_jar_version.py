# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.files.jars_and_stores import find_atlasdb_version


@pytest.mark.parametrize(
    ("names", "version"),
    [
        *(([f"atlasdb-client-{one}", "guava-33.0.0"], one) for one in ("0.5.0", "0.905.0-3-gabcdef1", "0.32.0.dirty")),
        (["atlasdb-client-0.910.0-rc1", "atlasdb-client-protobufs-0.904.0", "atlasdb-api-0.903.0"], "0.910.0-rc1"),
        (["atlasdb-cassandra-0.905.0"], "0.905.0"),
        (["atlasdb-client-0.905.0-sources", "myatlasdb-client-0.1.0", "atlasdb-client"], None),
    ],
)
def test_the_client_library_tells_the_version_or_else_another_of_atlasdb(tmp_path, names, version):
    for name in names:
        (tmp_path / f"{name}.jar").touch()
    found = find_atlasdb_version([str(tmp_path), "/no/such/folder"])
    assert found == {"version": version, "source": version and str(tmp_path / f"{names[0]}.jar")}


def test_two_versions_are_a_conflict_and_none_is_chosen(tmp_path):
    for version in ("0.905.0", "0.904.0"):
        (tmp_path / f"atlasdb-client-{version}.jar").touch()
    found = find_atlasdb_version([str(tmp_path)])
    assert found == {"version": None, "source": None, "conflict": ["0.904.0", "0.905.0"]}


@pytest.mark.parametrize(
    ("names", "driver"),
    [
        (["postgresql-42.2.1"], "42.2.1"),
        (["postgresql-9.4.1209.jre7"], "9.4.1209"),
        (["postgresql-42.2.1", "postgresql-42.7.8"], None),
        (["postgresql-42.2.1-sources", "embedded-postgresql-2.0.1"], None),
    ],
)
def test_the_driver_for_postgresql_is_known_if_there_is_exactly_one(tmp_path, names, driver):
    for name in names:
        (tmp_path / f"{name}.jar").touch()
    assert find_atlasdb_version([str(tmp_path)]).get("postgres_driver") == driver
