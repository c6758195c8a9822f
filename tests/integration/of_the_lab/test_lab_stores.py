# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's Cassandra is only what was pinned, and no other lab's PgBouncer runs beside its own."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from lab import maven, poolers, ports
from lab.cassandra import distribution
from support.fleets.fleet import wait_for
from support.machine.programs_here import require

pytestmark = pytest.mark.long("lab")


def test_a_download_that_is_not_what_was_pinned_is_refused_and_not_kept(monkeypatch, tmp_path):
    def fetch(version, folder):
        folder.mkdir()
        (folder / "cassandra.jar").write_text("something else")

    monkeypatch.setattr(distribution, "fetch", fetch)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    with pytest.raises(maven.WrongContent, match="cassandra-all-3.11.19.jar"):
        distribution.jars.__wrapped__("3.11")
    assert [path.name for path in (tmp_path / "atlasdb-timelock-lab").iterdir()] == ["lock"]


def test_the_pgbouncer_of_another_lab_starts_only_when_all_of_this_one_have_ended():
    require("pgbouncer")
    settings = (ports.free_port(), {}, "session", "")
    script = f"from lab import poolers\nwith poolers.pgbouncer(*{settings}): print('listens')"

    def waits() -> bool:
        return bool(re.search(rf"-> FLOCK +ADVISORY +WRITE +{other.pid} ", Path("/proc/locks").read_text()))

    with poolers.pgbouncer(*settings):
        with poolers.pgbouncer(*settings):
            other = subprocess.Popen([sys.executable, "-c", script], stdout=subprocess.PIPE, text=True)
        wait_for(lambda: waits() or other.poll() is not None, "the other lab neither waits nor ends")
        assert waits()
    assert other.communicate()[0] == "listens\n"
