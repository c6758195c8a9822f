# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config import documents
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.blocks import parse_pointer, pointer
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.documents import parse
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused


def test_a_null_counts_as_absent_and_what_only_looks_like_one_does_not():
    nulls, others = ["", "~", "null", "Null", "NULL"], ["'null'", '""', "!!str null", "nULL", "0", "false"]
    assert [word for word in nulls + others if parse(f"a: {word}\n").root.get("a") is None] == nulls


@pytest.mark.parametrize("library", ["libyaml", "Python"])
@pytest.mark.parametrize(
    "password", ["*hunter2", "!hunter2!x", "&hunter2 x: y", "%hunter2", "[hunter2", "hunter2: x", "'hunter2"]
)
def test_a_password_that_yaml_takes_for_something_else_since_nobody_quoted_it_is_not_told(
    monkeypatch, password, library
):
    if library == "Python":
        monkeypatch.delattr(documents.yaml, "CSafeLoader", raising=False)
    found = refused(parse, f"user: orders\npassword: {password}\n").found
    assert "hunter2" not in found and re.search(r"\b[23]\b", found)


INVALID = {
    "no YAML": ["a: [1", "a: b: c\n", "\tq: 1\n", "a: 1\n b: 2\n", "a: \x00\n", "{a: 1}}", "a: {b: ${SCHEMA}"],
    "no value": ["a: *x\n", "a: \ud800\n", "a: &x *x\n"],
    "deeper than libyaml goes": ["[" * 5000],
}
NOT_PLAIN = {
    "a key twice": ["a: 1\nb: 2\na: 3\n", "x: {leader: 1, 'leader': 2}\n", 'x:\n  - y: 1\n    "y": 2\n'],
    "several documents": ["a: 1\n---\nb: 1\n", "a: 1\n...\n---\nb: 1\n"],
    "too deep": ["[" * 101 + "]" * 101],
}


@pytest.mark.parametrize("texts", INVALID.values(), ids=INVALID)
def test_what_is_no_yaml_is_refused(texts):
    assert {refused(parse, text).code for text in texts} == {"config-invalid"}


@pytest.mark.parametrize("texts", NOT_PLAIN.values(), ids=NOT_PLAIN)
def test_what_is_not_one_plain_document_of_yaml_is_refused(texts, snapshot):
    refusals = [refused(parse, text) for text in texts]
    assert {refusal.code for refusal in refusals} == {"config-invalid"}
    assert [refusal.found for refusal in refusals] == snapshot


def test_placeholders_need_not_be_yaml_before_the_service_has_replaced_them():
    text = "a: {b: ${SCHEMA}, c: '${X}'}\nd: [${HOST:-a, b}:9160, \"e\"]\n"
    document = parse(text)
    assert [entry.value.value for entry in document.root.get("a").entries] == ["${SCHEMA}", "${X}"]
    first = document.root.get("d").items[0]
    assert first.value == text[first.start : first.end] == "${HOST:-a, b}:9160"


def test_without_its_library_the_requirement_is_named(monkeypatch):
    monkeypatch.setattr(documents, "yaml", None)
    assert refused(parse, "a: 1\n").code == "controller-requirements"


@pytest.mark.parametrize(
    ("text", "path"),
    [
        ("/atlasdb", ("atlasdb",)),
        ("atlasdb", ("atlasdb",)),
        ("install.atlas", ("install", "atlas")),
        ("/com.acme/a~1b~0c", ("com.acme", "a/b~c")),
        ("/x~01y", ("x~1y",)),
        ("/", ()),
    ],
)
def test_a_pointer_may_be_written_with_slashes_or_dots(text, path):
    assert parse_pointer(text) == path
    assert parse_pointer(pointer(path)) == path
