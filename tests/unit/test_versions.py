# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""All files name the same oldest versions, and those are the ones that the tests run with."""

from __future__ import annotations

import re
import tomllib

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins import MIN_ANSIBLE_CORE, MIN_PYTHON
from ansible_collections.atlasdb.timelock.plugins.module_utils.stores.postgres.connection import OLDEST_VERSION
from ansible_collections.atlasdb.timelock.tests.unit.sources import ROOT

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())


def read_yaml(path):
    return yaml.safe_load((ROOT / path).read_text())


def read_requirements(path):
    return re.findall(r"(?m)^[^#\n].*", (ROOT / path).read_text())


def list_lower_bounds(group):
    """The pins of a group of dependencies, written as lower bounds."""
    return [pin.partition(";")[0].replace("==", ">=") for pin in PROJECT["dependency-groups"][group]]


def test_galaxy_the_roles_and_the_project_ask_for_the_controller_that_a_run_asks_for():
    assert read_yaml("meta/runtime.yml")["requires_ansible"] == f">={MIN_ANSIBLE_CORE}.0"
    roles = {read_yaml(path)["galaxy_info"]["min_ansible_version"] for path in ROOT.glob("roles/*/meta/main.yml")}
    assert roles == {MIN_ANSIBLE_CORE}
    assert PROJECT["project"]["requires-python"] == f">={MIN_PYTHON}"


@pytest.mark.parametrize("page", ["README.md", "docs/approval.md", "docs/execution-environment.md"])
def test_a_page_names_no_other_ansible_core(page):
    assert set(re.findall(r"ansible-core(?: |>=)(\d+(?:\.\d+)+)", (ROOT / page).read_text())) == {MIN_ANSIBLE_CORE}


@pytest.mark.parametrize("page", ["README.md", "docs/approval.md"])
def test_a_table_of_requirements_names_the_oldest_pythons_and_postgresql(page):
    rows = "\n".join(line for line in (ROOT / page).read_text().splitlines() if line.startswith("|"))
    assert set(re.findall(r"Python (\d+\.\d+)", rows)) == {MIN_PYTHON, "3.9"}
    assert set(re.findall(r"PostgreSQL\W+(\d+)", rows)) == {str(OLDEST_VERSION // 10_000)}


def test_requirements_txt_has_what_every_run_is_tested_with_and_nothing_else():
    libraries = [bound for bound in list_lower_bounds("run") if not bound.startswith("ansible-core")]
    assert sorted(read_requirements("requirements.txt")) == sorted(libraries)


def test_an_execution_environment_also_has_the_libraries_for_cassandra_and_kubernetes():
    lines = read_requirements(read_yaml("meta/execution-environment.yml")["dependencies"]["python"])
    assert lines == ["-r ../requirements.txt", *list_lower_bounds("cassandra"), *list_lower_bounds("kubernetes")]
