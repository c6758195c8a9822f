# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A plan file that a release has written is carried out, although that release masked its diffs in another way."""

from __future__ import annotations

import pytest

from lab import playbooks
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

COMMITS = {"1.0.0": "f806b3ad", "1.1.0": "ee6b7d4e"}
OWN_SETTINGS = "notes: |\n  Some prose,\n  in two lines.\nflags: [true, false]\nrequired: true\n"
SWITCH = """\
  timelockRuntime:
    serversList:
      servers: {{ timelock_server_urls | to_json }}
      sslConfiguration: {{ timelock_client_ssl | to_json }}
"""


def _template(text: str) -> str:
    """The file ``text`` with TimeLock, and with one of the service's own values changed."""
    text = text.replace("atlasdb:\n", 'atlasdb:\n  namespace: "{{ atlasdb_service_name }}"\n  timelock: {}\n', 1)
    text = text.replace("atlasdb-runtime:\n", f"atlasdb-runtime:\n{SWITCH}", 1)
    return text.replace("required: true", "required: false")


@pytest.mark.parametrize("commit", COMMITS.values(), ids=COMMITS.keys())
def test_its_plan_for_a_service_with_a_template_and_a_block_scalar_is_carried_out(lab, tmp_path, monkeypatch, commit):
    release = playbooks.unpack_release(commit, tmp_path / "release")
    if not release:
        pytest.skip(f"This clone lacks the commit {commit}: run git fetch --unshallow.")
    with fleet(lab, tmp_path / "fleet", 1, rate=2) as services:
        path = services.nodes[0].config_path
        path.write_text(path.read_text() + OWN_SETTINGS)
        template = tmp_path / "install.yml.j2"
        template.write_text(_template(path.read_text()))
        services.set(atlasdb_config_template=str(template), timelock_server_urls=lab.timelock.urls)
        plan_file = ("-e", f"timelock_plan_file={tmp_path / 'plan.json'}")

        with monkeypatch.context() as patch:
            patch.setenv("ANSIBLE_COLLECTIONS_PATH", str(release.parents[2]))
            planned = services.play(str(release / "playbooks/plan.yml"), *plan_file)
        assert planned.ok, planned.tail
        migrated = services.play("migrate.yml", "--diff", *plan_file, "-e", "atlasdb_config_template_changes=required")

        assert migrated.ok, migrated.tail
        assert "+required: false" in migrated.output
        services.assert_migrated()
