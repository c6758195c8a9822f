# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""By which way a node is asked to try the new login of a fence."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.kvs_login_info import check_login_from_node
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.conftest import POSTGRES

LOGIN = {"username": "orders_2", "password": "secret"}
POOLER = "10.0.5.1:6432"
PARAMETERS = '      connectionParameters: {sslmode: require, ApplicationName: "orders-${HOSTNAME}"}\n'
CONFIG = f"{POSTGRES}{PARAMETERS}  namespace: orders\n".replace("5433", "6432")


def look(host: str = "pooler", connected: tuple[str, ...] = (POOLER,)) -> dict:
    overrides = {"hosts": ["db"], "port": 5432, "database": "real"}
    config = read_config(CONFIG.replace("db.example", host), overrides=overrides)
    assert config.way, config.problems
    process = {"sockets": [{"local": "10.0.0.1:5000", "remote": POOLER}], "connected": connected, "main": 42}
    said = {"way": config.way, "shared": config.shared()}
    return {"config": said, "kvs": config.kvs, "probe": {"process": process}}


def asked(of: dict) -> dict:
    questions: list[dict] = []
    check_login_from_node(of, LOGIN, lambda question: questions.append(question) or {})
    return questions[0]


def test_the_way_is_that_of_the_nodes_file_whatever_is_overridden_for_the_collection():
    way = {"servers": ["[pooler]:6432"], "database": "orders", "sslmode": "require", "ca_path": None}
    assert asked(look()) == {**way, **LOGIN, "pid": 42, "session_settings": {}}
    assert look()["config"]["way"]["application"] == "orders-"


def test_a_host_that_only_the_service_can_resolve_is_taken_from_its_connections():
    assert asked(look('"${POOLER}"'))["servers"] == [POOLER]


def test_a_rule_against_the_host_says_nothing_of_a_service_with_a_network_of_its_own():
    answer = {"sessions": [], "denied": ["no pg_hba.conf entry for host"], "untried": []}
    answer |= {"unreached": [], "wrong_password": False}
    assert check_login_from_node(look(), LOGIN, lambda _question: answer) == answer
    assert check_login_from_node(look(connected=()), LOGIN, lambda _question: answer)["denied"] == []


@pytest.mark.parametrize(("driver", "ca_path"), [("42.2.4", None), ("42.2.5", "/ca.pem")])
def test_an_old_driver_reads_sslrootcert_only_with_an_sslmode(driver, ca_path):
    facts = look()
    facts["config"]["way"].update(sslmode="verify-full", names_sslmode=False, ca_path="/ca.pem")
    facts["probe"]["atlasdb_version"] = {"postgres_driver": driver}
    assert asked(facts)["ca_path"] == ca_path
