# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A service whose name, hosts, folders and operator are called what a shell, a template, a terminal or a page would
take for more than a name: planned, migrated, looked at and taken back, as any other.
"""

from __future__ import annotations

import base64
import json
from html import unescape
from pathlib import Path

import pytest

from lab.service import Node
from support.fleets.fleet import fleet, lab

__all__ = ["lab"]

pytestmark = pytest.mark.long("faults")

NASTY = "-x $(touch pwned)`touch pwned`;touch pwned&&'\"<b>&lt;#%s%n\\n{{ 7 * 7 }}{% raw %} é"
HOSTS = ["-x;$(touch<pwned)'\"&<b>|`id`#é%s", "--help"]
"""Without what Ansible takes for a pattern, which the plan refuses."""
OPERATOR = "eve\x1b[2J\x9b31m{{ 7 * 7 }}"
PROGRESS = {"LOGNAME": OPERATOR, "ANSIBLE_STDOUT_CALLBACK": "atlasdb.timelock.progress"}


def _data(text: object) -> str:
    """For an inventory, whose values are templates."""
    return f"{{{{ '{base64.b64encode(str(text).encode()).decode()}' | b64decode }}}}"


def test_it_moves_and_goes_back_and_nothing_of_its_names_is_run_rendered_or_changed(lab, tmp_path):
    reports = tmp_path / f"reports {NASTY}"
    with fleet(lab, tmp_path / "fleet", 2, rate=2) as services:
        (service,) = services.services

        def rename(everything: dict) -> None:
            everything["vars"] |= {"timelock_report_dir": _data(reports), "timelock_quiet_seconds": 1}
            group = everything["children"]["atlasdb_services"]["children"][service.name]
            group["vars"]["atlasdb_service_name"] = _data(NASTY)
            hosts = zip(HOSTS, service.nodes, group["hosts"].values(), strict=True)
            group["hosts"] = {name: {**variables, **_elsewhere(tmp_path, node)} for name, node, variables in hosts}

        services.write(rename)
        for playbook in ("plan", "migrate", "status", "reverse"):
            run = services.play(f"{playbook}.yml", "--diff", **PROGRESS)
            assert run.ok and NASTY in run.output, run.tail
            assert all(line.isprintable() for line in run.output.split("\n")), playbook
            if playbook == "migrate":
                services.assert_migrated()
        services.assert_as_before()

    for folder in (tmp_path, lab.layout.services, Path.cwd()):
        assert not list(folder.rglob("pwned"))
    paths = sorted(reports.glob("*.json"))
    assert len(paths) == 2
    for path in paths:
        told = json.loads(path.read_text())
        assert [*told["services"]] == [NASTY] and told["services"][NASTY]["nodes"] == HOSTS
        assert told["by"]["user"].startswith(f"{OPERATOR}@")
        page = path.with_suffix(".html").read_text()
        assert NASTY not in page and NASTY in unescape(page)
    lines = [json.loads(line) for path in reports.glob("*.jsonl") for line in path.read_text().splitlines()]
    assert {line["service"] for line in lines} == {NASTY} and {line["node"] for line in lines} == {*HOSTS}


def _elsewhere(folder: Path, node: Node) -> dict:
    """Where the node is, by a way with another name."""
    link = folder / f"{node.name}{NASTY}"
    link.symlink_to(node.unit)
    config = link / node.config_path.relative_to(node.unit)
    return {"atlasdb_service_unit": _data(link), "atlasdb_config_path": _data(config)}
