# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the roles document of their variables is what they are."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible.module_utils.common.yaml import yaml_load
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from ansible_collections.atlasdb.timelock.plugins.doc_fragments.node import ModuleDocFragment
from ansible_collections.atlasdb.timelock.plugins.module_utils.node.managers.by_name import MANAGERS

ROLES = Path(__file__).parents[3] / "roles"


def documented(role):
    specs = yaml_load((ROLES / role / "meta/argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"]
    *_procedures, reference = specs.values()
    return reference["options"]


@pytest.mark.parametrize("role", ["atlasdb", "timelock", "timelock_server", "timelock_workflow"])
def test_every_variable_is_documented_with_its_default_and_its_type(role):
    options = documented(role)
    defaults = yaml_load((ROLES / role / "defaults/main.yml").read_text(encoding="utf-8"))
    assert {name: option["default"] for name, option in options.items() if not option.get("required")} == defaults
    types = {"str": str, "path": str, "int": int, "float": (int, float), "bool": bool, "list": list, "dict": dict}
    for name, value in defaults.items():
        if not (isinstance(value, str) and "{{" in value):
            assert isinstance(value, types[options[name]["type"]]), name


def test_the_procedures_come_first_and_each_is_a_task_file_with_a_few_variables():
    specs = yaml_load((ROLES / "timelock/meta/argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"]
    *procedures, _reference = specs.items()
    assert procedures[0][0] == "migrate"
    for name, entry in procedures:
        assert (ROLES / f"timelock/tasks/{name}.yml").is_file() and len(entry["options"]) < 6


def test_the_documented_service_managers_are_those_that_there_are():
    of_modules = yaml_load(ModuleDocFragment.DOCUMENTATION)["options"]["service"]["suboptions"]["manager"]
    assert documented("atlasdb")["atlasdb_service_manager"]["choices"] == [*MANAGERS, "kubernetes"]
    assert of_modules["choices"] == [*MANAGERS]


def test_one_option_for_java_need_not_be_a_list():
    text = (ROLES / "timelock_server/templates/launcher-custom.yml.j2").read_text(encoding="utf-8")
    for said in ("-Xmx2g", ["-Xmx2g"]):
        rendered = Templar(DataLoader(), {"timelock_server_jvm_options": said}).template(trust_as_template(text))
        assert yaml_load(rendered)["jvmOpts"] == ["-Xmx2g"]
