# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operation of timelock_info, from options to result."""

from __future__ import annotations

import functools
import re
import uuid

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.operations.timelock_info import timelock_info
from ansible_collections.atlasdb.timelock.plugins.module_utils.run.operation import Caller, attempt
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.timelock.asking import common_options

LOST = "lost"


def options(cluster, **others):
    watching = {"quiet_since": None, "quiet_seconds": 0.2, "moved_since": None, "moved_seconds": 0.4}
    return {**common_options(cluster), "namespace": None, "fresh_timestamp": False, **watching, **others}


def test_looking_changes_nothing_needs_no_namespace_and_refuses_one_that_timelock_does_not_serve(cluster):
    found = attempt(timelock_info, options(cluster), Caller())
    assert (found["changed"], found["leader"], found["asked"]) == (False, cluster.urls[0], False)
    assert attempt(timelock_info, options(cluster, namespace="a.b"), Caller())["code"] == "config-namespace-illegal"


def test_check_mode_takes_no_timestamp_and_does_not_wait(cluster, took):
    since = taken(cluster)
    for more in ({}, {"quiet_since": since, "quiet_seconds": 600.0}, {"moved_since": since}):
        found = taken(cluster, check_mode=True, **more)
        assert (found["fresh_timestamp"], found["asked"], found.get("moved"), took()) == (None, False, None, 0)
    assert cluster.highest == {"orders": 1}


def taken(cluster, check_mode=False, **more):
    asked = options(cluster, **{"namespace": "orders", "fresh_timestamp": True, **more})
    return attempt(timelock_info, asked, Caller(check_mode))


def test_a_namespace_of_which_only_we_took_timestamps_was_quiet_for_as_long_as_was_asked(cluster, took):
    earlier = taken(cluster)
    later = taken(cluster, quiet_since=earlier)
    assert (later["changed"], earlier["fresh_timestamp"], later["fresh_timestamp"]) == (False, 1, 2)
    assert took() == 0.2
    assert "failed" not in taken(cluster, quiet_since=taken(cluster), quiet_seconds=1.5, timeout=1.0)


def test_a_look_in_between_is_counted_as_ours_and_does_not_make_the_waiting_longer(cluster, took):
    earlier = taken(cluster)
    earlier["quiet_from"]["boot"] -= 600
    between = taken(cluster, quiet_since=earlier, quiet_seconds=0.0)
    assert "failed" not in taken(cluster, quiet_since=between, quiet_seconds=600.0)
    assert took() == 0
    taken(cluster)
    assert taken(cluster, quiet_since=between)["code"] == "timelock-not-quiet"


def test_a_namespace_that_moved_or_whose_leader_changed_was_not_quiet(cluster):
    earlier = taken(cluster)
    taken(cluster)
    moved = taken(cluster, quiet_since=earlier)
    assert (moved["code"], moved["failed"]) == ("timelock-not-quiet", True)
    assert " 1 " in moved["found"]
    other = {**taken(cluster), "leader": cluster.urls[1]}
    assert re.search(f"{cluster.urls[1]} .*{cluster.urls[0]}", taken(cluster, quiet_since=other)["found"])


@pytest.mark.parametrize("mishap", ["a new leader", "a restart", "a lost answer", None])
def test_only_a_gap_that_needs_no_client_makes_a_watch_repeatable(cluster, mishap):
    earlier = taken(cluster)
    cluster.highest["orders"] += 0 if mishap == "a lost answer" else 1
    if mishap == "a new leader":
        cluster.leader = 1
    elif mishap == "a restart":
        cluster.uuids[0] = str(uuid.uuid4())
    elif mishap == "a lost answer":
        proper = functools.partial(cluster.proper, 0)
        cluster.script(0, "fresh-timestamp", lambda target: proper(target) and LOST, proper)
    later = taken(cluster, quiet_since=earlier)
    assert (later["code"], later.get("concerns")) == ("timelock-not-quiet", mishap and "repeatable")


def test_a_namespace_moves_when_somebody_else_takes_a_timestamp_and_not_by_our_own(cluster, took):
    earlier = taken(cluster)
    still = taken(cluster, moved_since=earlier, moved_seconds=2.0)
    assert still["moved"] is False
    assert still["fresh_timestamp"] >= earlier["fresh_timestamp"] + 3 and took() <= 2.0
    earlier = taken(cluster)
    cluster.highest["orders"] += 1
    assert taken(cluster, moved_since=earlier, moved_seconds=600.0)["moved"] is True


def test_a_jump_to_a_new_leader_is_nobodys_use_and_what_is_taken_under_it_is(cluster):
    """A new leader leaves out up to 1,000,000."""
    earlier = taken(cluster)
    cluster.leader, cluster.highest["orders"] = 1, 1_000_000
    later = taken(cluster, moved_since=earlier)
    assert (later["moved"], later["leader"]) == (False, cluster.urls[1])

    def taken_by_another(target):
        cluster.highest["orders"] += 1
        return cluster.proper(1, target)

    proper = functools.partial(cluster.proper, 1)
    cluster.script(1, "fresh-timestamp", proper, proper, taken_by_another, proper)
    assert taken(cluster, moved_since=earlier, moved_seconds=600.0)["moved"] is True


def test_a_timestamp_that_was_taken_again_because_its_answer_was_lost_is_our_own(cluster):
    earlier = taken(cluster)
    lost = [lambda target: cluster.proper(0, target) and LOST] * 2
    cluster.script(0, "fresh-timestamp", *lost, functools.partial(cluster.proper, 0))
    later = taken(cluster, moved_since=earlier, moved_seconds=0.0)
    assert later["fresh_timestamp"] == earlier["fresh_timestamp"] + 3
    assert (later["moved"], later["requests"] >= 3) == (False, True)


def test_options_that_do_not_fit_together_are_refused_before_anything_is_asked(cluster):
    since, asked = taken(cluster), cluster.asked("")
    quiet, moved, nothing = {"quiet_since": since}, {"moved_since": since}, {"fresh_timestamp": False}
    for wrong in (quiet | moved, quiet | nothing, moved | nothing, {"namespace": None}):
        assert taken(cluster, **wrong)["failed"] is True and cluster.asked("") == asked


def test_how_long_a_namespace_was_quiet_is_not_guessed_across_a_restart(cluster):
    earlier = taken(cluster)
    earlier["quiet_from"]["boot_id"] = "another"
    assert taken(cluster, quiet_since=earlier)["code"] == "timelock-not-quiet"


def test_files_for_tls_that_are_missing_are_refused_by_name(cluster, tmp_path):
    missing = str(tmp_path / "ca.pem")
    secure = [url.replace("http:", "https:") for url in cluster.urls]
    found = attempt(timelock_info, options(cluster, servers=secure, ca_path=missing), Caller())
    assert found["code"] == "timelock-tls"
    assert missing in found["found"]
    assert all(f"timelock_{name}" in found["do"] for name in ("ca_path", "client_cert", "client_key"))
    for name in ("client_key", "client_cert", "ca_path"):
        found = attempt(timelock_info, options(cluster, servers=secure, **{name: __file__}), Caller())
        assert found["code"] == "timelock-tls" and __file__ in found["found"]
