# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""`make mypy` finds a misspelt key of a record, also in a file that it otherwise leaves alone."""

from __future__ import annotations

import re

import pytest

from tools.typed import findings

SOURCE = """\
from typing import NamedTuple, TypedDict

class Record(TypedDict, total=False):
    epoch: int

class ServicePlan(NamedTuple):
    todo: str = ""

def read(record: Record, other: dict[str, int]) -> None:
    record["by_index"]
    record.get("by_get")
    record.get("with_default", 0)
    record["written"] = 1
    epoch: int = record.get("epoch", 0) + other.get("anything", 0)

def without_types():
    record: Record = {}
    record.get("in_an_untyped_function")

def plan(first: ServicePlan, last: ServicePlan | None) -> None:
    first.read
    first._replace(replaced=1)
    ServicePlan(given=1)
    last and last.read_if_there
"""
MISSPELT = ["by_index", "by_get", "with_default", "written", "in_an_untyped_function"]
MISSPELT += ["read", "replaced", "given", "read_if_there"]
NAMES_A_KEY = re.compile(r'(?:has no key|has no attribute|Unexpected keyword argument) "(\w+)"')


@pytest.fixture(scope="module")
def found(tmp_path_factory):
    """The errors in that source, as a new file and as an old one."""
    folder = tmp_path_factory.mktemp("types")
    new, old = folder / "new.py", folder / "old.py"
    new.write_text(SOURCE)
    old.write_text(SOURCE)
    errors = findings([new], [old], folder / "cache")
    return {path.stem: [line for line in errors if f"/{path.name}:" in line] for path in (new, old)}


def keys(errors):
    return [key for line in errors for key in NAMES_A_KEY.findall(line)]


def test_a_new_file_has_each_misspelt_key_and_each_missing_type_reported(found):
    assert keys(found["new"]) == MISSPELT
    assert [line.split()[-1] for line in found["new"] if not keys([line])] == ["[no-untyped-def]"]


def test_an_old_file_has_each_misspelt_key_reported_and_nothing_else(found):
    assert keys(found["old"]) == MISSPELT
    assert len(found["old"]) == len(MISSPELT)
