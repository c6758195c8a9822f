# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service on which the planner fails is refused, and the others go on."""

from __future__ import annotations

import pytest

from support.faults.kills import kill_at
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


@pytest.mark.refuses("internal-error")
def test_a_record_that_no_run_would_write_costs_only_its_own_service(lab, tmp_path):
    with fleet(lab, tmp_path, 1, 1) as services:
        damaged, sound = services.services
        services.set(timelock_waves=[2])
        kill_at(services, "migrate.yml", "end-stop")
        with lab.postgres.connect(damaged.name) as session:
            session.execute("""UPDATE atlasdb_timelock.record SET document = document || '{"nodes": 5}'""")

        said = services.play("status.yml").said()

        (line,) = {line for line in said if line.startswith(f"{damaged.name}: internal-error: ")}
        assert "TypeError in " in line and "Report this message" in line
        assert any("resume" in line and sound.name in line for line in said), said

        run = services.play("abort.yml")

        assert not run.ok and "Traceback" not in run.output, run.tail
        assert any(line.startswith(f"{sound.name}: put back") for line in run.verdict), run.tail
        assert "internal-error" in " ".join(run.last_screen), run.tail

        run = services.refused(playbook="resume.yml", asked=(damaged.name, sound.name))

        assert "internal-error" in " ".join(run.reasons), run.tail
