# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run has seen of a node serves the next run, which may find it down. Real processes."""

from __future__ import annotations

import pytest

from nodes.test_node_cause import ended
from nodes.test_node_modules import NEWER, done, make
from support.faults.samples import some

__all__ = ["make"]


@pytest.mark.parametrize("how", some(["switched", "reversed", "put back"], 2))
def test_a_node_that_has_gone_down_with_the_file_of_a_run_is_proved_gone_and_is_started_again(make, how):
    host = make().up()
    done(host.stage(embedded=how == "reversed"))
    done(host.offline())
    done(host.online("embedded" if how == "put back" else "timelock"))
    info = done(ended(host).info())
    assert info["seen_before"] and info["switched"]["how"] == how
    assert done(host.offline(**NEWER))["proofs"][1]["seen_before"] and done(host.info())["seen_before"]
    assert done(host.online("kept", **NEWER))["started"] and host.is_serving()


def test_a_node_is_not_seen_until_a_run_has_started_it_nor_with_a_file_that_no_run_gave_it(make):
    host = make()
    assert not done(host.info())["seen_before"]
    host.stage()
    assert not done(host.offline())["proofs"][1]["seen_before"] and not done(host.info())["seen_before"]
    done(host.online("timelock"))
    assert done(ended(host).info())["seen_before"]
    host.config.write_bytes(host.new + b"# edited\n")
    assert not done(host.info())["seen_before"]
    assert not done(host.offline(**NEWER))["proofs"][1]["seen_before"]


def test_a_node_remembers_the_playbook_of_the_run_that_came_to_hold_it_last(make):
    host = make()
    host.stage()
    assert "playbook" not in done(host.info())["epoch"]
    done(host.offline(playbook="rehearse.yml"))
    done(host.offline(state="proved"))
    assert done(host.info())["epoch"]["playbook"] == "rehearse.yml"
    done(host.offline(playbook="reverse.yml", **NEWER))
    done(host.online("embedded", **NEWER))
    assert done(host.info())["epoch"] == {"service": "orders", **NEWER, "playbook": "reverse.yml"}
