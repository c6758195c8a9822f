# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files that name dependencies and versions agree with each other."""

from __future__ import annotations

import re
import tomllib

import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from run import ROOT

LOCK = (ROOT / "tests/requirements.lock").read_text()
LOCKED = dict(re.findall(r"(?m)^(\S+)==(\S+)", LOCK))


def is_locked(line):
    wanted = Requirement(line)
    return {each.version for each in wanted.specifier} == {LOCKED[canonicalize_name(wanted.name)]}


def test_the_lock_has_the_version_of_each_dependency_with_hashes_and_names_no_host():
    groups = tomllib.loads((ROOT / "pyproject.toml").read_text())["dependency-groups"]
    assert [line for group in groups.values() for line in group if isinstance(line, str) and not is_locked(line)] == []
    assert len(re.findall(r"(?m)^\S+==.* \\\n +--hash=", LOCK)) == len(LOCKED)
    assert "://" not in LOCK


def test_a_released_version_gets_no_further_fragment_of_the_changelog():
    version = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]
    released = yaml.load((ROOT / "changelogs/changelog.yaml").read_text(), yaml.CSafeLoader)["releases"]
    assert version not in released or not list(ROOT.glob("changelogs/fragments/*")), "galaxy.yml needs the next version"
