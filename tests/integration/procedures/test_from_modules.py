# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The playbook in docs/modules.md, as it stands there."""

import os
import re

from lab import playbooks
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]


def test_the_page_migrates_a_service_under_load_without_a_waiver(lab, tmp_path):
    (text,) = re.findall(r"(?s)```yaml\n(.*?)```", (playbooks.ROOT / "docs/modules.md").read_text())
    assert "accept_unproven" not in text
    with fleet(lab, tmp_path, 3) as services:
        (service,), playbook = services.services, tmp_path / "own.yml"
        playbook.write_text(text.replace("orders", service.name))
        services.set(timelock_server_urls=list(lab.settings.timelock_urls), atlasdb_version=service.settings.version)
        run = services.play(os.path.relpath(playbook, playbooks.ROOT / "playbooks"))
        assert run.ok, run.tail
        services.assert_migrated()
        assert services.migrate().changed == {}
