# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Another namespace in a configuration for TimeLock, and nothing else."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.namespaces import OVERRIDE
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.renaming import to_namespace
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import to_timelock
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

VERSION = "0.905.0"


def migrated(text, timelock, version=VERSION):
    return to_timelock(text, None, version=version, timelock=timelock).install_text


def renamed(text, namespace="shop", version=VERSION):
    return to_namespace(text, None, namespace, version=version)


def test_a_relational_service_has_the_new_name_in_both_places_and_the_same_database_and_can_go_back(postgres, timelock):
    before = migrated(postgres, timelock)
    done = renamed(before)
    expected = yaml.safe_load(before)
    expected["atlasdb"]["namespace"] = "shop"
    expected["atlasdb"]["keyValueService"]["namespace"] = "shop"
    assert yaml.safe_load(done.install_text) == expected
    read = read_config(done.install_text, version=VERSION)
    assert (read.namespace, read.problems, read.kvs) == ("shop", [], read_config(before, version=VERSION).kvs)
    assert done.changed_files == ["install"]
    assert "s3cret" not in done.diff_redacted

    again = renamed(done.install_text)
    assert (again.changed_files, again.install_text) == ([], done.install_text)
    expected["atlasdb"]["namespace"] = expected["atlasdb"]["keyValueService"]["namespace"] = "orders"
    assert yaml.safe_load(renamed(done.install_text, "orders").install_text) == expected


def test_comments_beside_the_name_stay(postgres, timelock):
    text = migrated(postgres, timelock).replace('namespace: "orders"', "namespace: orders   # as in 2019")
    assert 'namespace: "shop"   # as in 2019\n' in renamed(text).install_text


def test_a_client_that_is_named_is_renamed_too(postgres, timelock):
    text = migrated(postgres, timelock).replace("timelock:\n", "timelock:\n    client: orders\n", 1)
    text = text.replace("timelock: {}", "timelock: {client: orders}")
    assert yaml.safe_load(renamed(text).install_text)["atlasdb"]["timelock"]["client"] == "shop"


@pytest.mark.parametrize("keyspace", ["    keyspace: myapp\n", ""])
@pytest.mark.parametrize("flag", ["", f"  {OVERRIDE}: true\n"])
def test_a_service_on_cassandra_keeps_the_name_of_its_keyspace_whatever_may_differ(cassandra, timelock, keyspace, flag):
    text = migrated(cassandra, timelock).replace("    keyspace: myapp\n", keyspace)
    text = text.replace("atlasdb:\n", f"atlasdb:\n{flag}", 1)
    refusal = refused(renamed, text)
    assert refusal.code == "config-namespace-mismatch" and "myapp" in refusal.found


@pytest.mark.parametrize(
    ("namespace", "version", "code"),
    [
        ("shop", "0.574.9", "config-namespace-mismatch"),  # its store cannot be given a name
        ("shop", "0.54.0", "config-client-too-old"),
        ("leader", VERSION, "config-namespace-illegal"),
    ],
)
def test_a_name_that_the_client_or_timelock_cannot_take_is_refused(postgres, timelock, namespace, version, code):
    assert refused(renamed, migrated(postgres, timelock, version), namespace, version).code == code


def test_an_embedded_service_is_left_as_it_is(postgres):
    assert renamed(postgres).install_text == postgres
