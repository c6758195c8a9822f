# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which client goes to which TimeLock, in both of its numberings."""

from __future__ import annotations

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.server.versions import installable
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


@pytest.mark.parametrize(
    ("client", "server", "upgrade"),
    [
        ("0.905.0", "0.660.0", "0.677.0"),
        ("0.737.0", "0.666.0", "0.677.0"),
        ("0.905.0", "palantir-0.905.0", "palantir-0.1295.0"),
        ("0.300.0", "palantir-0.438.0", "palantir-0.1161.0"),
    ],
)
def test_a_timelock_that_is_too_old_for_the_client_is_refused_with_a_version_that_does(client, server, upgrade):
    (reason,) = fleets.plan(fleets.three(config={"version": client}), server_version=server)["reasons"]
    assert "timelock-too-old" in reason and server in reason and upgrade in reason
    upgraded = fleets.plan(fleets.three(config={"version": client}), server_version=upgrade)
    assert not upgraded["refused"] and upgraded["services"]["orders"]["notes"] == []


@pytest.mark.parametrize(
    ("client", "server", "note"),
    [
        ("0.736.0", "0.643.0", None),
        ("0.49.0", "0.1175.0", None),
        ("0.905.0", "0.905.0", None),
        ("0.905.0", "0.667.0", "0.677.0"),
        ("0.754.0", "palantir-0.1161.0", "palantir-0.1295.0"),
        ("0.1139.0", "palantir-0.1295.0", None),
        ("0.1140.0", "palantir-0.1605.0", "palantir-0.1606.0"),
        ("0.1175.0", "palantir-0.1606.0", None),
        ("0.1175.0", "0.1175.0", None),
        ("0.300.0", "palantir-0.700.0", None),
    ],
)
def test_versions_that_may_work_together_get_a_note_at_most(client, server, note):
    planned = fleets.plan(fleets.three(config={"version": client}), server_version=server)
    notes = planned["services"]["orders"]["notes"]
    assert not planned["refused"] and [note in one for one in notes] == ([True] if note else [])


@pytest.mark.parametrize("direction", ["migrate", "reverse"])
def test_a_service_on_timelock_is_not_refused_for_the_versions(direction):
    planned = fleets.plan(
        fleets.three("timelock"), fleets.invalidated(), fleets.LISTED, server_version="0.660.0", direction=direction
    )
    assert "timelock-too-old" not in "".join(planned["reasons"])


def test_servers_are_installed_only_by_the_tags_of_atlasdb(snapshot):
    assert str(refused(installable, "palantir-0.1295.0")) == snapshot


MAYBE_OLD = {**fleets.TIMELOCK, "maybe_old": {fleets.SERVERS[1]: "answered 404"}}


@pytest.mark.parametrize("asked", [{}, {"rehearsal": "whole"}])
@pytest.mark.parametrize(
    ("told", "is_refused"),
    [
        ({}, True),
        ({"server_version": "palantir-0.700.0"}, True),
        ({"server_version": "0.643.0"}, False),
        ({"server_version": "palantir-0.1161.0"}, False),
        ({"accept_unproven": "its supplier says 0.650.0"}, False),
    ],
)
def test_a_server_that_shows_no_safe_version_is_refused_unless_the_inventory_names_one(asked, told, is_refused):
    planned = fleets.orders(fleets.three(config={"version": "0.300.0"}), timelock=MAYBE_OLD, **asked, **told)
    assert fleets.codes(planned) == ["timelock-too-old"] * is_refused
    for refusal in planned["refusals"]:
        assert [url for url in fleets.SERVERS if url in refusal["found"]] == [fleets.SERVERS[1]]
