# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What of a plan hangs on what was asked of TimeLock."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations import fleet_plan
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.outputs.status import fleet_status
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Caller
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.interface import Store
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.planning import fleets


class Invalidated(Store):
    """One that was invalidated long ago."""

    def punches(self, times):
        return [None] * len(times)

    def close(self):
        pass


def test_of_a_timelock_that_was_not_asked_nothing_is_said(monkeypatch):
    """No server is named: it is not one that has lost the namespace, nor one that agrees."""
    read = fleets.invalidated(replication=[])
    monkeypatch.setattr(fleet_plan, "open_store", lambda kvs: Invalidated())
    monkeypatch.setattr(fleet_plan, "trust_in", lambda kvs: None)
    monkeypatch.setattr(fleet_plan, "describe_store", lambda store: read)
    monkeypatch.setattr(fleet_plan, "sessions_of", lambda *_: {key: read[key] for key in ("sessions", "view")})
    lists = {"known_clients": [], "ignore_sessions": [], "poolers": [], "logins": []}
    params = {
        **dict.fromkeys(fleet_plan.ARGUMENT_SPEC),
        "nodes": fleets.three("timelock"),
        "stores": [{"service": "orders", "kvs": {}, "new_login": None, **lists}], "host_looks": [],
        "playing": ["orders-1", "orders-2", "orders-3"],
        "servers": [], "known_clients": [], "direction": "migrate", "timeout": 1,
        "history_hours": 0, "store_timeout": 0,
    }  # fmt: skip
    told = fleet_status(fleet_plan.fleet_plan.__wrapped__(Caller(check_mode=False), **params))
    status = told["services"]["orders"]
    assert (status["timelock"], status["agree"], told["alarming"]) == ("unusable", "?", [])
    assert "timelock-behind-backup" not in status["codes"]


@pytest.mark.parametrize(("check_mode", "asked"), [(False, ["orders"]), (True, [])])
def test_the_plan_asks_only_for_namespaces_that_timelock_has_and_in_check_mode_for_none(monkeypatch, check_mode, asked):
    timelock = Mock(urls=[])
    monkeypatch.setattr(fleet_plan, "create_timelock_client", lambda params: timelock)
    monkeypatch.setattr(
        fleet_plan, "inspect_cluster", lambda timelock: {"nodes": [], "namespaces": ["orders", "of-others"]}
    )
    monkeypatch.setattr(fleet_plan, "find_namespaces_of_services", lambda *_: ["orders", "unknown-to-timelock"])
    monkeypatch.setattr(fleet_plan, "plan_fleet", lambda *_: {})
    params = {**dict.fromkeys(fleet_plan.ARGUMENT_SPEC), "nodes": [], "stores": [], "fresh_timestamps": True}
    params.update(playing=[], host_looks=[])
    fleet_plan.fleet_plan.__wrapped__(Caller(check_mode), **params)
    assert [call.args[0] for call in timelock.fresh_timestamp.call_args_list] == asked
    assert asked or [call[0] for call in timelock.method_calls] == ["find_servers_that_may_be_old"]


FRESH = 7_000_000


class Listing:
    """A TimeLock that lists ``orders``, or has no quorum."""

    def __init__(self, quorum):
        self.quorum = quorum

    urls = ()

    def find_servers_that_may_be_old(self, _urls):
        return {}

    def namespaces(self):
        if not self.quorum:
            raise Refusal("timelock-unreachable", "No quorum.")
        return ["orders"]

    def ping(self, name):
        assert name == "orders"

    def fresh_timestamp(self, _name):
        return FRESH


def asked(monkeypatch, quorum=True, refusal=None, check_mode=False, **more):
    """The timestamp that the plan of a way back has taken, or None."""

    def look(timelock):
        if refusal:
            raise refusal
        return {"nodes": [], "namespaces": timelock.namespaces()}

    monkeypatch.setattr(fleet_plan, "create_timelock_client", lambda params: Listing(quorum))
    monkeypatch.setattr(fleet_plan, "inspect_cluster", look)
    nodes = fleets.three("timelock")
    settings = {**fleets.settings(), "direction": "reverse", "fresh_timestamps": False, "rename_to": None}
    settings["repair_action"] = None
    settings.update(rehearsal=None, automatic=False, own_run=None, way_out=None, choices={})
    params = {**settings, **more, "nodes": nodes, "stores": [], "host_looks": []}
    return fleet_plan.fleet_plan.__wrapped__(Caller(check_mode), **params)["services"]["orders"]["fresh_timestamp"]


@pytest.mark.parametrize(
    "refusal", [None, Refusal("timelock-tls", "One is no server of it."), Refusal("timelock-clusters-differ", "Twice.")]
)
def test_one_that_is_said_to_be_lost_is_asked_in_each_plan_wherever_a_quorum_lists_the_namespace(monkeypatch, refusal):
    assert asked(monkeypatch, refusal=refusal, highest_issued="9") == FRESH
    assert asked(monkeypatch, quorum=False, refusal=refusal, highest_issued="9") is None
    assert asked(monkeypatch, refusal=refusal, highest_issued="9", check_mode=True) is None


def test_another_one_is_asked_in_the_first_plan_only(monkeypatch):
    assert asked(monkeypatch, highest_issued=None) is None
    assert asked(monkeypatch, highest_issued=None, fresh_timestamps=True) == FRESH
