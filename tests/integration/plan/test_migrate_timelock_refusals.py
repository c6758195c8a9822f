# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with TimeLock, or with what the inventory says of it, and how the service is left."""

from __future__ import annotations

import contextlib
import http.client
import json
import shutil
from urllib.parse import urlsplit

import pytest

from lab.timelock.cluster import Cluster
from support.faults.timelock_proxy import proxies
from support.fleets.fleet import Fleet, but_questions, fleet, lab

__all__ = ["lab"]
pytestmark = pytest.mark.long("faults")


@pytest.fixture
def one(lab, tmp_path_factory):
    """A service of the test's own: a run that gets past the plan leaves a namespace, and its servers on record."""
    with fleet(lab, tmp_path_factory.mktemp("fleet"), 1) as services:
        yield services


def _servers(urls: list[str]) -> tuple[str, str]:
    return "-e", json.dumps({"timelock_server_urls": urls})


def _html(_target: str, _status: int, _body: bytes) -> tuple[int, bytes]:
    return 200, b"<html><body>Please log in.</body></html>"


def _all_lead(target: str, status: int, body: bytes) -> tuple[int, bytes]:
    return (200, b"true") if target.endswith("/leader/ping") else (status, body)


def _nobody_leads(target: str, status: int, body: bytes) -> tuple[int, bytes]:
    if target.endswith("/leader/ping"):
        return 200, b"false"
    return (status, body) if target.startswith(("/leader/", "/tl/")) else (503, b"")


@pytest.mark.refuses("timelock-not-timelock", "timelock-many-leaders", "timelock-too-old", "inventory-empty")
def test_the_plan_refuses_wrong_servers_an_old_version_and_an_inventory_without_nodes(one):
    one.load(0)
    with proxies(one.lab.settings.timelock_urls, _html) as urls:
        reasons = one.refused(*_servers(urls), "-e", "timelock_server_version=0.642.0").reasons
    assert any("timelock-not-timelock: " in reason and urls[0] in reason for reason in reasons), reasons
    assert any("timelock-too-old: " in reason and "0.642.0" in reason for reason in reasons), reasons
    with proxies(one.lab.settings.timelock_urls, _all_lead) as urls:
        reasons = one.refused(*_servers(urls)).reasons
    assert any("timelock-many-leaders: " in reason and urls[0] in reason for reason in reasons), reasons

    shutil.rmtree(one.reports)
    one.write(lambda everything: everything["children"].update(atlasdb_services={}))
    before = one.look()
    run, status = one.play("migrate.yml"), one.play("status.yml")
    assert not run.ok and not status.ok
    assert any(line.startswith("inventory-empty: ") for line in status.said()), status.tail
    assert [reason.split(": ")[0] for reason in run.reasons] == ["inventory-empty"], run.tail
    assert ".html" not in run.output
    assert one.look() == before


def _before_0_677(target: str, status: int, body: bytes) -> tuple[int, bytes]:
    return (404, b"") if target.endswith("/tl/multi/ul") else (status, body)


def test_a_timelock_that_may_issue_a_timestamp_twice_needs_a_safe_version_in_the_inventory(one):
    one.rest()
    with proxies(one.lab.settings.timelock_urls, _before_0_677) as urls:
        (reason,) = one.refused(*_servers(urls)).reasons
        assert "timelock-too-old: " in reason and all(url in reason for url in urls), reason
        planned = one.play("plan.yml", *_servers(urls), "-e", "timelock_server_version=0.905.0")
        assert planned.ok, planned.tail


def _refused_before_the_stop(services: Fleet, *arguments: str, playbook: str = "migrate.yml") -> list[str]:
    """The codes with which the ``playbook`` refuses after the plan, the service having run all the time."""
    ((service,), (node,)) = services.services, services.nodes
    process, before = node.process(), services.look_at(service)
    run = services.play(playbook, *arguments)
    assert not run.ok
    assert run.begun() == ["prepare"], run.tail
    assert node.process() == process
    assert services.look_at(service) == before
    services.assert_as_before()
    return run.codes


@pytest.mark.refuses("timelock-no-leader")
def test_a_timelock_without_a_leader_is_refused_before_anything_stops(one):
    with proxies(one.lab.settings.timelock_urls, _nobody_leads) as urls:
        assert "timelock-no-leader" in _refused_before_the_stop(one, *_servers(urls))


@pytest.mark.refuses("timelock-client-limit")
@pytest.mark.parametrize("playbook", ["rehearse.yml", "migrate.yml"])
def test_a_timelock_that_makes_no_more_namespaces_is_refused_before_anything_stops(one, tmp_path, playbook):
    with Cluster(tmp_path / "full", max_clients=1) as full:
        full.wake("somebody")
        assert "timelock-client-limit" in _refused_before_the_stop(one, *_servers(full.urls), playbook=playbook)


@pytest.mark.refuses("timelock-clusters-differ")
def test_servers_of_two_clusters_are_refused_before_anything_stops(lab, one, tmp_path):
    """Two servers of the lab's, and one of another cluster, which leads elsewhere."""
    ours, leader = lab.settings.timelock_urls, lab.timelock.wake("anybody")
    with Cluster(tmp_path / "another") as another:
        mixed = [ours[leader], ours[leader - 1], another.urls[another.wake("somebody") - 1]]
        assert "timelock-clusters-differ" in _refused_before_the_stop(one, *_servers(mixed))


def _fresh_timestamps(number):
    """Alters every fresh timestamp: ``number`` of the real one, and of how many there were before it."""
    seen = []

    def alter(target: str, status: int, body: bytes) -> tuple[int, bytes]:
        if status != 200 or not target.endswith("/timestamp/fresh-timestamp"):
            return status, body
        seen.append(int(body))
        return status, str(number(int(body), len(seen) - 1)).encode()

    return alter


def _put_back_in_the_window(services: Fleet, alter) -> list[str]:
    (service,) = services.services
    before = services.look_at(service)
    with proxies(services.lab.settings.timelock_urls, alter) as urls:
        run = services.play("migrate.yml", *_servers(urls))
    assert not run.ok
    assert run.begun()[-1] == "fast_forward", run.tail
    assert services.look_at(service) == before
    services.assert_as_before()
    return run.codes


@pytest.mark.refuses("timelock-behind")
def test_a_service_is_put_back_when_timelock_is_not_above_ts_after_the_fast_forward(one):
    assert "timelock-behind" in _put_back_in_the_window(one, _fresh_timestamps(lambda real, before: 2 + before))


@pytest.mark.refuses("timelock-went-backwards")
def test_a_service_is_put_back_when_the_timestamps_of_timelock_do_not_increase(one):
    falling = _fresh_timestamps(lambda real, before: 1000 - before)
    assert "timelock-went-backwards" in _put_back_in_the_window(one, falling)


@pytest.mark.refuses("timelock-stuck")
def test_a_namespace_that_was_fast_forwarded_too_far_is_refused_by_the_plan(lab, tmp_path):
    with fleet(lab, tmp_path, 1) as services:
        services.set(timelock_adopt_namespace=True)
        namespace = services.services[0].name
        leader = lab.settings.timelock_urls[lab.timelock.wake(namespace)]
        connection = http.client.HTTPConnection(urlsplit(leader).netloc, timeout=60)
        with contextlib.closing(connection):
            connection.request("POST", f"/{namespace}/timestamp-management/fast-forward?currentTimestamp={2**63 - 1}")
            assert connection.getresponse().status == 500
        services.load(0)
        reasons = services.refused(asked=(namespace,)).reasons
        assert any(": timelock-stuck: " in reason for reason in reasons), reasons
        before = but_questions(services.look(), namespace)
        status = services.play("status.yml")
        assert status.ok and but_questions(services.look(), namespace) == before, status.tail
