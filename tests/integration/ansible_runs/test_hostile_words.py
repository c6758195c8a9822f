# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names and words that somebody else chose, with real parts: a path goes to commands as it is, whatever a shell would
make of it; and what a database says is told in a sentence that no terminal obeys.
"""

from __future__ import annotations

import pytest
from psycopg import sql

from lab import ports
from support.databases.stores import opened, refused
from support.node_parts.host import Host

__all__ = ["opened"]

SAID = "\x1b[2J\x1b]0;owned\x07{{ 7 * 7 }}"
FOLDERS = ["-x $(touch pwned) `touch pwned`;touch pwned&&'\" {{ 7 * 7 }}*[a] é ü %s%%n #a\\nb ~", "--help"]


@pytest.mark.parametrize("manager", ["sls", "command"])
@pytest.mark.parametrize("name", FOLDERS)
def test_a_node_in_any_folder_goes_down_and_comes_up_and_nothing_else_happens(tmp_path, monkeypatch, manager, name):
    monkeypatch.chdir(tmp_path)
    host = Host(tmp_path / name, manager, ports.free_port())
    try:
        host.up()
        assert host.stage()["changed"]
        down = host.offline(run_id=name, operator=name, service_name=name)
        assert down["code"] == "inventory-node-shared", "staged for a service of another name"
        down = host.offline()
        assert down["proofs"][1]["seen_before"] and not host.is_serving()
        assert host.online("timelock")["started"] and host.is_serving()
        assert host.config.read_bytes() == host.new
    finally:
        host.close()
    assert not list(tmp_path.rglob("pwned")) and [path.name for path in tmp_path.iterdir()] == [name]


def test_an_error_of_the_database_is_told_in_a_sentence_whatever_it_says(database, opened):
    said = sql.Literal(SAID).as_string()
    database.run_as_superuser(
        "CREATE FUNCTION say() RETURNS event_trigger LANGUAGE plpgsql AS"
        f" $$ BEGIN RAISE EXCEPTION '%', {said} || repeat('x', 2000000); END $$",
        "CREATE EVENT TRIGGER say ON ddl_command_start WHEN TAG IN ('ALTER TABLE') EXECUTE FUNCTION say()",
    )
    before = database.dump()
    refusal = refused(opened(database.kvs).invalidate, 1010001, None)
    assert refusal.code == "kvs-rejected" and r"\x1b[2J\x1b]0;owned\x07{{ 7 * 7 }}xxx" in refusal.found
    assert str(refusal).isprintable() and len(str(refusal)) < 700
    assert database.dump() == before
