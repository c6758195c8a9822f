# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The configuration file of a server, in the shape of its version."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.server.configuration import configuration
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

MEMBERS = ["tl-1:8421", "tl-2:8421", "tl-3:8421"]
TLS = {"keystore": "/k.p12", "keystore_type": "PKCS12", "truststore": "/t.pem", "truststore_type": "PEM"}
SECURITY = {
    "trustStorePath": "/t.pem",
    "trustStoreType": "PEM",
    "keyStorePath": "/k.p12",
    "keyStoreType": "PKCS12",
    "keyStorePassword": "secret",
}
CLUSTER = {
    "version": "0.1175.0",
    "members": MEMBERS,
    "data_directory": "/data/paxos",
    "sqlite_directory": "/data/sqlite",
    "admin_port": 8422,
    "context_path": "",
    "dangerous_topology": False,
    "tls": TLS,
    "settings": {},
}


def made(version="0.1175.0", member="tl-1:8421", is_new=False, **changes):
    return configuration({**CLUSTER, "version": version, **changes}, member, is_new, "secret")


@pytest.mark.parametrize("version", ["0.409.0", "0.1175.0"])
def test_since_0_409_the_cluster_is_in_the_runtime_part(version):
    document = made(version, is_new=True)
    assert document["install"] == {
        "paxos": {
            "data-directory": "/data/paxos",
            "is-new-service": True,
            "sqlite-persistence": {"data-directory": "/data/sqlite"},
        }
    }
    assert document["runtime"]["cluster-config-not-live-reloaded"] == {
        "cluster": {"uris": MEMBERS, "security": SECURITY},
        "local-server": "tl-1:8421",
    }


@pytest.mark.parametrize("version", ["0.211.2", "0.408.9"])
def test_up_to_0_408_it_is_in_the_install_part(version):
    document = made(version)
    assert document["install"]["cluster"]["cluster"] == {"uris": MEMBERS, "security": SECURITY}
    assert document["install"]["cluster"]["local-server"] == "tl-1:8421"
    assert document["install"]["paxos"]["is-new-service"] is False
    assert document["runtime"] == {"paxos": {}}


def test_sqlite_is_named_only_to_versions_that_have_it():
    assert "sqlite-persistence" not in made("0.224.1")["install"]["paxos"]
    assert "sqlite-persistence" in made("0.224.2")["install"]["paxos"]


def test_clients_are_served_by_tls_on_the_member_s_own_port():
    server = made(member="tl-1:9000", members=["tl-1:9000", *MEMBERS[1:]])["server"]
    key_store = {key: value for key, value in SECURITY.items() if key.startswith("keyStore")}
    assert server["applicationConnectors"] == [{"type": "https", "port": 9000, **key_store, "validateCerts": False}]
    assert server["adminConnectors"] == [{"type": "http", "port": 8422}]


def test_fewer_than_three_members_and_no_tls_are_possible_with_the_flag_that_says_so():
    document = made(members=MEMBERS[:1], tls={}, dangerous_topology=True, sqlite_directory="/data/paxos-sqlite")
    place = document["runtime"]["cluster-config-not-live-reloaded"]
    assert place["enableNonstandardAndPossiblyDangerousTopology"] is True
    assert document["server"]["applicationConnectors"] == [{"type": "http", "port": 8421}]


REFUSED = {
    "timelock-too-old": [{"version": "0.139.9"}],
    "server-tls-missing": [{"tls": {}}],
    "server-config-invalid": [
        {"members": MEMBERS[:1], "tls": {}},
        {"members": MEMBERS[:2]},
        {"members": ["tl-1:8421", "tl-1:8421", "tl-2:8421"]},
        {"member": "tl-9:8421"},
        {"members": ["tl-1", "tl-2:8421", "tl-3:8421"]},
        {"members": ["tl-1:8421", "tl-2:99999", "tl-3:8421"]},
        {"data_directory": "var/data/paxos"},
        {"data_directory": "/data/sqlite"},
        {"data_directory": "/data/sqlite/paxos"},
        {"sqlite_directory": "/data/paxos/../paxos/sqlite"},
        {"data_directory": "/data/paxos", "temporary_directory": "/data/paxos/tmp"},
        {"sqlite_directory": "/data/tmp/sqlite", "temporary_directory": "/data/tmp"},
    ],
}


@pytest.mark.parametrize(("code", "changes"), [(code, one) for code in REFUSED for one in REFUSED[code]])
def test_what_a_server_would_not_start_with_is_refused(code, changes):
    assert refused(made, **changes).code == code


def test_the_operator_adds_settings_anywhere():
    document = made(settings={"runtime": {"max-number-of-clients": 900}, "logging": {"level": "WARN"}})
    assert document["runtime"]["max-number-of-clients"] == 900
    assert "cluster-config-not-live-reloaded" in document["runtime"]
    assert document["logging"] == {"level": "WARN"}


IGNORE_CHECK = "i-am-on-the-persistence-team-and-know-what-i-am-doing-ignore-new-service-check"


@pytest.mark.parametrize(
    "settings",
    [
        {"install": {"paxos": {"data-directory": "/elsewhere"}}},
        {"install": {"paxos": {"is-new-service": True}}},
        {"install": {"paxos": {IGNORE_CHECK: True}}},
        {"install": "none"},
        {"runtime": {"cluster-config-not-live-reloaded": {"known-new-servers-I-know-what-I-am-doing": ["tl-1:8421"]}}},
        {"algorithm": {"isNewService": True}},
    ],
)
def test_the_operator_changes_nothing_of_the_role_s_and_switches_no_check_off(settings):
    refusal = refused(made, settings=settings)
    assert refusal.code == "server-config-invalid" and "timelock_server_settings" in refusal.found
