# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files as people write them: what is not of the migration keeps its every byte, or the file is refused."""

from __future__ import annotations

import re

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config import transform
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import to_timelock
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal

STORE = "  keyValueService: {type: cassandra, keyspace: myapp}\n"
NEW = '  namespace: "myapp"\n  timelock: {}\n'
RUNTIME = "atlasDbRuntime: {}\n"


@pytest.fixture
def after(timelock):
    def transform_install(install, **roots):
        first = to_timelock(install, RUNTIME, version="0.905.0", timelock=timelock, **roots)
        again = to_timelock(first.install_text, first.runtime_text, version="0.905.0", timelock=timelock, **roots)
        assert again.changed_files == []
        return first.install_text

    return transform_install


@pytest.fixture
def refused(timelock):
    def transform_refused(install, runtime=RUNTIME, **roots):
        with pytest.raises(Refusal) as refusal:
            to_timelock(install, runtime, version="0.905.0", timelock=timelock, **roots)
        assert refusal.value.code == "config-invalid"
        return refusal.value.found

    return transform_refused


def test_comments_inside_a_removed_block_go_and_those_around_it_stay(after):
    text = """\
atlasdb:  # the block
  # above

  # of leader
  leader: # here
    # within
    leaders: # these
    - a # first
    # between
    - b

    # of the block, after a gap
      # and deeper
  # below, of store
  keyValueService: {type: cassandra, keyspace: myapp} # store
  # last of the block
# of the file
"""
    assert (
        after(text)
        == """\
atlasdb:  # the block
  namespace: "myapp"
  timelock: {}
  # above

  # of leader
  # below, of store
  keyValueService: {type: cassandra, keyspace: myapp} # store
  # last of the block
# of the file
"""
    )


COMMENTS = "  # mine\n    # deeper, but after one that stays\n"
ODD = """\
  keyValueService:
      type:    cassandra # c
      keyspace: 'myapp'
      password: ${enc:x}
  "initializeAsync":   yes
"""
EDITS = {
    "a comment at the key's own depth stays": (
        f"atlasdb:\n{STORE}  leader:\n    leaders: [a]\n{COMMENTS}",
        f"atlasdb:\n{NEW}{STORE}{COMMENTS}",
    ),
    "the first blocks go": (
        f"atlasdb:\n  lock: {{servers: [a]}}\n  timestamp: {{servers: [a]}}\n{STORE}",
        f"atlasdb:\n{NEW}{STORE}",
    ),
    "all three in a row go": (
        f"atlasdb:\n{STORE}  leader:\n  lock: ~\n  timestamp:\n    servers:\n    - a\n  initializeAsync: true\n",
        f"atlasdb:\n{NEW}{STORE}  initializeAsync: true\n",
    ),
    "mixed line endings stay": (
        f"a: 1\natlasdb:\r\n  leader: {{leaders: [a]}}\r\n{STORE}b: 2\r\n",
        f"a: 1\natlasdb:\r\n{NEW}{STORE}b: 2\r\n",
    ),
    "the rest of the block stays": (f"atlasdb:\n{ODD}  leader: {{leaders: [a]}}\n", f"atlasdb:\n{NEW}{ODD}"),
    "a quoted namespace is the namespace": (
        f'atlasdb:\n  "namespace" : "myapp"\n{STORE}',
        f'atlasdb:\n  timelock: {{}}\n  "namespace" : "myapp"\n{STORE}',
    ),
    "an unused anchor is no obstacle": (f"atlasdb: &unused\n{STORE}", f"atlasdb: &unused\n{NEW}{STORE}"),
    "an alias in a removed block is no obstacle": (
        f"hosts: &h [a]\natlasdb:\n{STORE}  leader: {{leaders: *h}}\n",
        f"hosts: &h [a]\natlasdb:\n{NEW}{STORE}",
    ),
    "flow style stays": (
        "atlasdb: {keyValueService: {type: cassandra, keyspace: myapp}, leader: {leaders: [a]}}\n",
        'atlasdb: {"namespace": "myapp", "timelock": {}, keyValueService: {type: cassandra, keyspace: myapp}}\n',
    ),
    "flow style with spare commas": (
        "atlasdb: { leader: {leaders: [a]} , lock: , keyValueService: {type: cassandra, keyspace: myapp}, }\n",
        'atlasdb: {"namespace": "myapp", "timelock": {},  keyValueService: {type: cassandra, keyspace: myapp}, }\n',
    ),
    "JSON stays JSON": (
        '{\n  "atlasdb": {\n    "leader": {},\n'
        '    "keyValueService": {"type": "cassandra", "keyspace": "myapp"}\n  }\n}\n',
        '{\n  "atlasdb": {\n    "namespace": "myapp",\n    "timelock": {},\n'
        '    "keyValueService": {"type": "cassandra", "keyspace": "myapp"}\n  }\n}\n',
    ),
    "a comment in flow style stays": (
        "atlasdb: {\n  keyValueService: {type: cassandra, keyspace: myapp}, # keep, this\n  leader: {}\n}\n",
        'atlasdb: {\n  "namespace": "myapp",\n  "timelock": {},\n'
        "  keyValueService: {type: cassandra, keyspace: myapp}, # keep, this\n  \n}\n",
    ),
}


@pytest.mark.parametrize(("text", "result"), EDITS.values(), ids=EDITS)
def test_an_edit_changes_no_byte_but_its_own(after, text, result):
    assert after(text) == result


@pytest.mark.parametrize("ending", ["", "\n", "\n\n", "   \n", " # x"])
def test_a_block_at_the_end_of_the_file_goes_to_its_last_byte(after, ending):
    text = "atlasdb:\n" + STORE + "  leader:\n    leaders:\n      - https://a:3828"
    assert after(text + ending).rstrip("\n") == ("atlasdb:\n" + NEW + STORE).rstrip("\n")


@pytest.mark.parametrize(
    "line",
    [
        "name: 'Überdruck 😀'  # ñ",
        "x: ${enc:AES/GCM:abc==}",
        'x: "${enc:abc}"   ',
        "x: |\n  leader:\n    leaders: [a]\n\n  # no comment\n",
        "x: >-\n  atlasdb:\n    leader: 1\n",
        'x: "several\n  leader: lines\n\n  of text"',
        "x: 'it''s\n  two'",
        "x: plain\n  goes on",
        "x: [1,\n# comment in flow\n 2]",
        "? complex key\n: value",
        "? [a, b]\n: value",
        "a: &anchor {k: v}\nb: *anchor\nc:\n  <<: *anchor\n",
        "x: !custom {k: v}",
        "# tab\tin a comment",
        "x: 1 #\ttab",
        "x: yes\ny: 010\nz: 1e3\nw: 2026-11-22",
        "x:\n- a\n-   b\n",
        "x:\n    deep:\n          deeper: 1",
        "leader: {leaders: [not, ours]}\ntimestamp: 5\nlock: 6",
        "trailing:   spaces   ",
    ],
)
def test_what_else_is_in_the_file_keeps_its_every_byte(after, line):
    block, done = "atlasdb:\n  leader: {leaders: [a]}\n" + STORE, "atlasdb:\n" + NEW + STORE
    line = line if line.endswith("\n") else line + "\n"
    assert after(line + block) == line + done
    assert after(block + line) == done + line
    assert after(line + block.rstrip("\n")) == line + done.rstrip("\n")


@pytest.mark.parametrize("leader", ["'leader'", '"leader"', "leader ", '"lead\\x65r"'])
def test_quoted_keys_are_the_same_keys(after, leader):
    assert after(f"'atlasdb':\n  {leader}: {{leaders: [a]}}\n" + STORE) == "'atlasdb':\n" + NEW + STORE


@pytest.mark.parametrize(
    "leader",
    [
        "  leader:\n    leaders: [a]\n    note: |+\n      text\n\n      # not a comment\n\n",
        "  leader:\n    leaders: [a]\n    note: >\n      folded\n      text\n",
        '  leader:\n    leaders: [a]\n    note: "quoted\n  oddly\n    text"\n',
        "  leader: {leaders: [\n a,\n# c\nb]\n}\n",
        "  leader: &unused !!map\n    leaders: [a] # x\n",
        "  leader:\n    leaders: &here [a]\n    others: *here\n",
        "  leader: !custom\n    leaders:\n    - a\n",
    ],
)
def test_a_removed_block_may_hold_anything(after, leader):
    assert after("atlasdb:\n" + leader + STORE).replace("\n\n", "\n") == "atlasdb:\n" + NEW + STORE
    assert after("atlasdb:\n" + STORE + leader).rstrip("\n") == ("atlasdb:\n" + NEW + STORE).rstrip("\n")


@pytest.mark.parametrize("head", ["---\n", "--- # x\n", "%YAML 1.1\n---\n", "# c\n---\n"])
@pytest.mark.parametrize("tail", ["", "...\n", "...\n# after\n"])
def test_document_markers_stay(after, head, tail):
    assert after(head + "atlasdb:\n" + STORE + tail) == head + "atlasdb:\n" + NEW + STORE + tail


def test_a_block_that_is_the_whole_document_begins_with_the_new_keys_below_its_heading(after):
    text = "# licence\n\nkeyValueService: {type: cassandra, keyspace: myapp}\nleader: {leaders: [a]}\n"
    new = '# licence\n\nnamespace: "myapp"\ntimelock: {}\nkeyValueService: {type: cassandra, keyspace: myapp}\n'
    assert after(text) == new
    assert after(text, root="/") == new


def test_only_the_named_one_of_several_blocks_changes(after):
    other = "other:\n  leader: {leaders: [a]}\n  keyValueService: {type: cassandra, keyspace: second}\n"
    text = "atlasdb:\n  leader: {leaders: [a]}\n" + STORE + other
    assert after(text, root="/atlasdb") == "atlasdb:\n" + NEW + STORE + other
    assert after(text, root="/other").startswith(text[: text.index("other:")])


@pytest.mark.parametrize(
    "text",
    [
        "base: &b\n" + STORE + "atlasdb: *b\n",
        "atlasdb: &b\n" + STORE + "copy: *b\n",
        "all: &b\n  atlasdb:\n  " + STORE + "copy: *b\n",
        "atlasdb:\n" + STORE + "  leader: {leaders: &l [a]}\nhosts: *l\n",
        "base: &b {leader: {leaders: [a]}}\natlasdb:\n  <<: *b\n" + STORE,
        "? atlasdb\n: ? leader\n  : {leaders: [a]}\n  ? keyValueService\n  : {type: cassandra, keyspace: myapp}\n",
    ],
)
def test_what_cannot_be_edited_without_touching_something_else_is_refused(refused, text, snapshot):
    found = refused(text, names=("/install.yml", "/runtime.yml"))
    assert "/install.yml" in found
    assert found == snapshot


def test_a_scalar_that_would_take_up_the_empty_lines_behind_a_block_is_refused(refused, after, snapshot):
    text = "atlasdb:\n  note: |+\n    words\n  leader: {leaders: [a]}\n\n" + STORE
    assert refused(text) == snapshot
    assert after(text.replace("|+", "|")) == "atlasdb:\n" + NEW + "  note: |\n    words\n\n" + STORE


@pytest.mark.parametrize("style", ["|", ">", "|+", "|2"])
@pytest.mark.parametrize("has_runtime_file", [True, False])
def test_a_file_that_ends_inside_a_block_scalar_is_told_how_to_keep_that_value(timelock, style, has_runtime_file):
    def edit(ending):
        files = ("atlasdb:\n" + STORE, ending) if has_runtime_file else ("atlasdb:\n" + STORE + ending, None)
        result = to_timelock(*files, version="0.905.0", timelock=timelock, runtime_root="/rt", names=("/a", "/b"))
        return yaml.safe_load(result.runtime_text or result.install_text)

    twin = f"twin: {style}\n  words\n"
    with pytest.raises(Refusal) as refusal:
        edit(f"{twin}banner: {style}\n  words")
    assert re.search(r"\b3\b.*/b" if has_runtime_file else r"\b5\b.*/a", refusal.value.found)
    assert "|-" in refusal.value.do and ">-" in refusal.value.do
    assert edit(f"{twin}banner: {style[0]}-\n  words")["banner"] == "words"


def test_a_block_reached_by_an_alias_is_refused_for_editing_but_read(refused):
    text = "base: &b\n" + STORE + "atlasdb: *b\n"
    assert read_config(text, root="/atlasdb").namespace == "myapp"
    assert "&b" in refused(text, root="/atlasdb")
    assert "&b" in refused("all: &b\n  atlasdb:\n  " + STORE + "copy: *b\n", root="/copy/atlasdb")


def test_a_runtime_file_that_is_no_block_of_keys_is_refused(refused):
    refused("atlasdb:\n" + STORE, "- a\n", runtime_root="/rt")
    refused("atlasdb:\n" + STORE, "rt: 5\n", runtime_root="/rt")
    refused("atlasdb:\n" + STORE, "rt: [a]\n", runtime_root="rt.x")


@pytest.mark.parametrize(
    "damage",
    [
        lambda text: text.replace("keyspace: myapp", "keyspace: other"),
        lambda text: text.replace("# mine", "# yours"),
        lambda text: text.replace("# mine\n", ""),
        lambda text: text.replace("enabled: true", "enabled: 'true'"),
        lambda text: text.replace("timelock: {}", "timelock: {} # x\n  initializeAsync: true"),
        lambda text: text.replace('namespace: "myapp"', 'namespace: "myApp"'),
        lambda text: text + "tail: [",
        lambda text: "\ufeff" + text,
        lambda text: text.replace("\n", "\r\n"),
    ],
)
def test_an_edit_that_went_wrong_is_noticed_before_anybody_sees_it(refused, monkeypatch, damage, snapshot):
    """The proof must hold against faults of the editing itself, so the editing is made faulty."""
    honest = transform.edited
    text = "# mine\natlasdb:\n" + STORE + "  leader: {leaders: [a]}\n  sweep: {enabled: true}\n"
    monkeypatch.setattr(transform, "edited", lambda plan: damage(honest(plan)))
    assert refused(text).partition("YAML: ")[0] == snapshot  # The rest is the parser's.


def test_a_proof_that_a_second_time_changes_nothing_is_part_of_every_run(refused, monkeypatch, snapshot):
    monkeypatch.setattr(transform, "proved", lambda plan, text: plan.document)
    assert refused("atlasdb:\n" + STORE) == refused("atlasdb:\n" + STORE, None) == snapshot
