# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The manual's lists of playbooks, variables and action groups are complete."""

from __future__ import annotations

import re

from ansible.module_utils.common.yaml import yaml_load
from ansible_collections.atlasdb.timelock.tests.tools import variables_page
from ansible_collections.atlasdb.timelock.tests.unit.sources import ROOT

PLAYBOOKS = sorted(path.stem for path in (ROOT / "playbooks").glob("*.yml"))
ROLES = sorted(path.name for path in (ROOT / "roles").iterdir())


def read_page(name: str) -> str:
    return (ROOT / "docs" / name).read_text(encoding="utf-8")


def test_the_table_of_playbooks_says_of_each_whether_it_causes_an_outage():
    rows = re.findall(r"(?m)^\| \[`(\w+)`\]\(#\1\) \| .+ \| (?:no|\*\*yes\*\*).*\|$", read_page("playbooks.md"))
    assert sorted(rows) == PLAYBOOKS


def test_each_playbook_has_a_section_that_begins_with_its_command():
    sections = re.findall(r"(?m)^## (\w+)\n\n    ansible-playbook .*atlasdb\.timelock\.\1\b", read_page("playbooks.md"))
    assert sorted(sections) == PLAYBOOKS


def test_the_page_of_playbooks_names_only_variables_that_a_role_has():
    known = {name for role in ROLES for name in variables_page.read_options(role)}
    assert set(re.findall(r"-e (\w+)=", read_page("playbooks.md"))) <= known


def test_the_page_of_variables_is_what_the_roles_document():
    assert variables_page.format_page() == read_page("variables.md"), "python tests/tools/variables_page.py writes it"


def test_the_page_of_variables_has_every_variable_of_every_role():
    documented = [name for role in ROLES for name in variables_page.read_options(role)]
    assert sorted(re.findall(r"(?m)^### `(\w+)`$", read_page("variables.md"))) == sorted(documented)


def test_a_default_that_is_a_template_is_put_into_words():
    for role in ROLES:
        for name, option in variables_page.read_options(role).items():
            assert not variables_page.is_computed(option) or "default" in str(option["description"]).lower(), name


def test_the_page_of_modules_lists_each_action_group_with_its_modules():
    groups = yaml_load((ROOT / "meta/runtime.yml").read_text(encoding="utf-8"))["action_groups"]
    rows = re.findall(r"(?m)^\| `atlasdb\.timelock\.(\w+)` \| (.+?) \|", read_page("modules.md"))
    assert {group: sorted(re.findall(r"`(\w+)`", modules)) for group, modules in rows} == groups
