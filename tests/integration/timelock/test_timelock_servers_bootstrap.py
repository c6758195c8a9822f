# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A bootstrap that fails in several ways, and the run that finishes it. Its cluster begins with an open admin port."""

from __future__ import annotations

import re

import pytest

from lab.timelock.server import COLD
from support.fleets.timelock_hosts import NAMES, bare_servers

pytestmark = pytest.mark.long("hosts")

VERSION = "0.1175.0"
OPEN = {"timelock_server_admin_address": "0.0.0.0"}


def test_a_bootstrap_that_fails_says_what_it_has_left_and_a_patient_run_finishes_it_with_all_servers_down(tmp_path):
    with bare_servers(tmp_path) as servers:
        for host in servers.hosts.all.values():
            host.write(COLD, "3600", 0o666)
        servers.hosts["tl-2"].run("chmod", "000", "/usr/lib/jvm/lab/bin/openssl")

        run = servers.play(VERSION, timelock_server_start_timeout=15, **OPEN)

        assert not run.ok and run.codes[-2:] == ["server-not-serving", "server-bootstrap-unfinished"], run.tail
        (said,) = run.said("Show the state of the bootstrap")
        assert all(name in said for name in NAMES) and "is-new-service: true" in said
        assert servers.lock()["holder"] is None

        # All can start now, and their first election outlasts the run.
        servers.hosts["tl-2"].run("systemctl", "stop", "timelock")
        servers.hosts["tl-2"].run("chmod", "755", "/usr/lib/jvm/lab/bin/openssl")

        run = servers.play(VERSION, timelock_server_start_timeout=30, **OPEN)

        assert not run.ok and "timelock_server_start_timeout" in run.output, run.tail
        assert run.codes[-1] == "server-bootstrap-unfinished" and "0" not in servers.processes().values(), run.tail

        for host in servers.hosts.all.values():
            host.run("systemctl", "stop", "timelock")
            host.write(COLD, "75", 0o666)

        run = servers.play(VERSION, timelock_server_start_timeout=600)

        assert run.ok and re.search(r"\[WARNING\]: .*8422", run.output), run.tail
        assert [servers.configuration(name)["install"]["paxos"]["is-new-service"] for name in NAMES] == [False] * 3
        assert [servers.admin_listeners(name) for name in NAMES] == [{"00000000"}] * 3
