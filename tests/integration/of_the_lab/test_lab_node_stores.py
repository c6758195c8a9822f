# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a lab's node looks for its store, by what the real client made of the same configurations."""

from __future__ import annotations

import pytest
import yaml

from lab.node import jdbc, key_value_service
from lab.node.failures import ConfigurationRefused
from lab.node.typed import Loader, flag, text

BLOCK = {"host": "pg-1", "port": 5433, "dbName": "orders", "dbLogin": "orders", "dbPassword": "one"}
PLAIN = {
    "host": "pg-1", "port": "5433", "dbname": "orders", "user": "orders", "password": "one", "options": "",
    "target_session_attrs": "primary",
}  # fmt: skip


@pytest.mark.parametrize(
    ("keys", "differs"),
    [
        ({}, {}),
        ({"url": "jdbc:postgresql://pg-9/atlas"}, {"host": "pg-9", "port": "5432", "dbname": "atlas"}),
        ({"url": "jdbc:postgresql://pg-1:5433/orders?currentSchema=a%2Cb&user=u",
          "connectionParameters": {"currentSchema": "c"}}, {"options": "-c search_path=a,b", "user": "u"}),
        ({"connectionParameters": {"currentSchema": "a, b", "options": "-c role=x"}},
         {"options": r"-c role=x -c search_path=a,\ b"}),
        ({"hikariProperties": {"user": "u", "currentSchema": "atlas"}, "connectionParameters": {"options": "x"}},
         {"user": "u", "password": "", "options": "-c search_path=atlas"}),
        ({"host": "pg-2,pg-1"}, {"host": "pg-2,pg-1", "port": "5432,5433"}),
        ({"host": "pg-1:5434,[::1]"}, {"host": "pg-1,::1", "port": "5434,5433"}),
        ({"dbName": "orders?currentSchema=atlas"}, {"options": "-c search_path=atlas"}),
    ],
)  # fmt: skip
def test_a_connection_leads_where_the_java_driver_goes(keys, differs):
    assert jdbc.parameters(BLOCK | keys) == PLAIN | differs


def test_an_url_of_another_driver_is_refused():
    with pytest.raises(ConfigurationRefused, match="not accept"):
        jdbc.parameters({**BLOCK, "url": "jdbc:mysql://pg-1/orders"})


@pytest.mark.parametrize(
    ("written", "read"),
    [("yes", "true"), ("Off", "false"), ("y", "y"), ("tRuE", "tRuE"), ("010", "8"), ("08", "08"), ("0x1F", "31"),
     ("1_000", "1000"), ("+7", "7"), ("1e3", "1000.0"), ("1.50", "1.5"), (".5", "0.5"), ("12:30", "12:30"),
     ("2020-01-01", "2020-01-01"), ("1.2.3", "1.2.3"), ("'010'", "010"), ("~", "")],
)  # fmt: skip
def test_an_unquoted_text_is_what_jackson_makes_of_it(written, read):
    assert text(yaml.load(written, Loader)) == read


def test_a_boolean_may_be_a_number_or_quoted_but_not_any_word():
    assert [flag(yaml.load(written, Loader)) for written in ("on", "2", "' TRUE '", "0", "False")] == [1, 1, 1, 0, 0]
    with pytest.raises(ConfigurationRefused):
        flag("yes")


@pytest.mark.parametrize(
    ("install", "version", "host"),
    [(["a:1"], (0, 301, 2), "a"), ([], (0, 615, 0), "b"), (None, (0, 616, 0), "b"), ([], (0, 616, 0), None),
     (None, (0, 301, 1), None)],
)  # fmt: skip
def test_the_install_file_s_cassandra_servers_win_over_the_runtime_file_s(install, version, host):
    blocks = {"type": "cassandra", "keyspace": "orders", "servers": install}, {"type": "cassandra", "servers": ["b:1"]}
    if host is None:
        with pytest.raises(ConfigurationRefused, match="no servers"):
            key_value_service.interpret(*blocks, None, version)
    else:
        assert key_value_service.interpret(*blocks, None, version).thrift == ((host, 1),)
