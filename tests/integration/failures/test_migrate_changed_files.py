# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A configuration changes while the run is at it: somebody edits it, or a start script renders it from a template."""

from __future__ import annotations

import pytest

from support.faults import failed_starts
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")


@pytest.mark.refuses("config-changed")
def test_a_file_that_changed_since_it_was_staged_is_refused_and_the_service_put_back_as_it_was(lab, tmp_path):
    with fleet(lab, tmp_path, 2, managers=("command",), rate=3) as services:
        (service,), (other, edited) = services.services, services.nodes
        with services.paused("begin-stop") as run:
            edited.runtime_path.write_text(f"{edited.runtime_path.read_text()}\n# edited by somebody\n")
            before, processes = services.look_at(service), {node: node.process() for node in service.nodes}
        for fact in ("config-changed", edited.name, str(edited.runtime_path)):
            assert fact in run.verdict_on(service), run.tail
        assert other.process() != processes[other], "the node whose file nobody edited was stopped, and started again"
        assert edited.process() == processes[edited], "the other one was never stopped"
        unstaged = {name: about for name, about in before["files"].items() if "timelock-staged" not in name}
        assert unstaged != before["files"]
        assert services.look_at(service) == before | {"files": unstaged, "holders": []}


@pytest.mark.refuses("config-rewritten")
def test_run_and_status_say_that_a_start_has_rewritten_the_file_and_their_advice_ends_it(lab, tmp_path):
    with fleet(lab, tmp_path / "fleet", 2, rate=3) as services:
        (service,), second = services.services, services.nodes[1]
        failed_starts.copy_over_configuration(second)

        run = services.play("migrate.yml")
        assert not run.ok and "config-rewritten" in run.codes, run.tail
        assert str(second.config_path) in run.verdict_on(service), run.tail
        assert second.process() is None

        before = services.look_at(service)
        status = services.play("status.yml")
        said = "\n".join(status.said())
        assert not status.ok and "see config-rewritten" in said, status.tail
        assert second.name in said and str(second.config_path) in said
        assert services.look_at(service) == before

        failed_starts.mend(second)
        services.migrate()
        services.assert_migrated()
        assert "config-rewritten" not in "\n".join(services.play("status.yml").said())
