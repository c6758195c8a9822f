# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's Cassandra is only what was pinned."""

from __future__ import annotations

import pytest

from lab import maven
from lab.cassandra import distribution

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
