# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The start script of a service's second node renders its configuration from a template."""

from __future__ import annotations

from pathlib import Path

import pytest

from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


@pytest.mark.refuses("config-rewritten")
def test_run_and_status_say_that_a_start_has_rewritten_the_file_and_their_advice_ends_it(lab, tmp_path):
    with fleet(lab, tmp_path / "fleet", 2, rate=3) as services:
        (service,), second = services.services, services.nodes[1]
        script, template = Path(second.script), tmp_path / "template"
        plain = script.read_text()
        template.write_text(second.config_path.read_text())
        script.write_text(plain.replace("start)\n", f"start)\n    cat {template} >{second.config_path}\n", 1))

        run = services.play("migrate.yml")
        assert not run.ok and "config-rewritten" in run.codes, run.tail
        assert any(f"has rewritten {second.config_path}" in line for line in run.verdict), run.tail
        assert second.process() is None

        before = services.look_at(service)
        status = services.play("status.yml")
        said = "\n".join(status.said())
        assert not status.ok and "see config-rewritten" in said, status.tail
        assert f"The last start of {second.name} by a run has rewritten {second.config_path}" in said
        assert services.look_at(service) == before

        script.write_text(plain)
        services.migrate()
        services.assert_migrated()
        assert "rewritten" not in "\n".join(services.play("status.yml").said())
