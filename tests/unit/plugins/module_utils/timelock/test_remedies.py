# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The remedy that the TimeLock client names for each cause of a refusal."""

from __future__ import annotations

import socket

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import CODES
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock import remedies
from ansible_collections.atlasdb.timelock.plugins.module_utils.timelock.cluster import inspect_cluster
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

NOT_LEADING = (503, {}, "")


@pytest.mark.parametrize("path", ["", "/timestamp-management/ping", "/fresh-timestamp"])
def test_slow_servers_are_told_by_the_timeout_and_a_longer_one_helps(cluster, client, path):
    cluster.slow_down(path, 32.0)
    assert "timelock_timeout" in refused(inspect_cluster, client(cluster.urls, deadline=30.0), "orders").do
    assert inspect_cluster(client(cluster.urls, deadline=300.0), "orders")["leader"] == cluster.urls[0]


def test_an_election_that_outlasts_the_timeout_names_it(cluster, client):
    cluster.leader = None
    cluster.script_all("/timestamp-management/ping", NOT_LEADING)
    refusal = refused(inspect_cluster, client(cluster.urls), "orders")
    assert refusal.code == "timelock-no-leader" and "timelock_timeout" in refusal.do


@pytest.mark.parametrize(("down", "do"), [(1, remedies.SLOW_SERVER_REMEDY), (2, remedies.CLOSED_PORT_REMEDY)])
def test_waiting_is_advised_only_if_the_slow_servers_would_be_a_quorum(cluster, client, down, do):
    cluster.slow_down("", 32.0)
    for _number in range(down):
        cluster.servers.pop().stop()
    refusal = refused(inspect_cluster, client(cluster.urls))
    assert (refusal.code, refusal.do) == ("timelock-unreachable", do)


@pytest.mark.parametrize(
    ("error", "do"),
    [
        (socket.gaierror(socket.EAI_NONAME, "Name or service not known"), remedies.UNRESOLVED_NAME_REMEDY),
        (OSError(113, "No route to host"), remedies.NO_ROUTE_REMEDY),
        (TimeoutError("timed out"), remedies.NO_ROUTE_REMEDY),
        (OSError(24, "Too many open files"), CODES["timelock-unreachable"]),
    ],
)
def test_what_keeps_a_connection_from_being_made_picks_the_remedy(client, closed_url, monkeypatch, error, do):
    def fail(*_arguments):
        raise error

    monkeypatch.setattr(socket, "create_connection", fail)
    refusal = refused(inspect_cluster, client([closed_url]))
    assert (refusal.code, refusal.do) == ("timelock-unreachable", do)


@pytest.mark.parametrize(
    ("answer", "do"),
    [
        ((404, {}, ""), remedies.WRONG_PATH_REMEDY),
        ((302, {"Location": "/login"}, ""), remedies.PROXY_REMEDY),
        ((502, {}, ""), remedies.PROXY_REMEDY),
        ((200, {}, "<html>"), CODES["timelock-not-timelock"]),
        ("lost", remedies.USE_HTTPS_REMEDY),
    ],
)
def test_what_answers_in_timelock_s_place_picks_the_remedy(make_cluster, client, answer, do):
    cluster = make_cluster(1)
    cluster.script_all("", answer)
    assert refused(inspect_cluster, client(cluster.urls)).do == do


def test_one_server_without_tls_has_its_remedy_beside_a_quorum(cluster, client):
    urls = [*cluster.urls[:2], cluster.urls[2].replace("http:", "https:")]
    refusal = refused(inspect_cluster, client(urls, validate_certs=False))
    assert (refusal.code, refusal.do) == ("timelock-tls", remedies.USE_HTTP_REMEDY)
