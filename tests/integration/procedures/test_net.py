# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The product does, stores and says what is recorded; and the net itself notices what it should."""

from __future__ import annotations

import pytest

from net import __main__ as command, digests
from net.digests import compute_digests, find_differences, read_digests, summarize
from net.inputs import parse_input, read_inputs
from net.playing import play_all
from net.recording import EFFECTS, KINDS, STORED, WORDS, Recording


def test_the_histories_are_as_recorded():
    present = {name: compute_digests(recording.lines) for name, recording in play_all(read_inputs()).items()}
    if differences := find_differences(read_digests(), present):
        advice = "To see how, run `tests/run.py net`. To accept new words, add --renew. See docs/maintainers/net.md."
        pytest.fail(f"{summarize(differences)}\n{advice}", pytrace=False)


def migrate_with(event):
    return play_all({"one": parse_input({"entries": [{"run": "migrate.yml", "with": [event]}]})})["one"]


@pytest.mark.parametrize(("when", "stops"), [("before", 1), ("after", 2)])
def test_an_event_comes_next_to_its_effect(when, stops):
    recording = migrate_with(f"kill {when} orders-2 stopped")
    assert sum(line.endswith(" stopped") and line.startswith("orders") for line in recording.lines[EFFECTS]) == stops
    assert not recording.defects


@pytest.mark.parametrize("event", ["kill before store closed", "kill after lock taken (2)"])
def test_an_event_whose_effect_never_comes_is_among_the_effects(event):
    recording = migrate_with(event)
    [defect] = recording.defects
    assert event in defect and defect in recording.lines[EFFECTS]


@pytest.mark.parametrize(
    ("before", "after", "kinds"),
    [
        (b'{"outcome": "put back: one"}', b'{"outcome": "put back: other"}', [WORDS]),
        (b'{"outcome": "migrated"}', b'{"outcome": "reversed"}', [STORED]),
        (b'{"first": {"code": "a", "do": "One."}}', b'{"first": {"code": "b", "do": "Two."}}', [STORED, WORDS]),
        (b'{"fresh": "2010007"}', b'{"fresh": "2010009"}', []),
        (b'{"fresh": "2010007"}', b'{"fresh": "3010007"}', [STORED]),
        (b"# held by atlasdb.timelock\n# One.\n", b"# held by atlasdb.timelock\n# Other.\n", [WORDS]),
        (b"#   mv a b && rm c\n", b"#   mv a b\n", [STORED]),
    ],
)
def test_prose_is_kept_apart_from_the_bytes_around_it(before, after, kinds):
    one, other = Recording(), Recording()
    one.add_file("file", before)
    other.add_file("file", after)
    assert [kind for kind in KINDS if one.lines[kind] != other.lines[kind]] == kinds


@pytest.mark.parametrize(
    ("kind", "options", "is_renewed"),
    [
        (WORDS, [], False),
        (WORDS, ["--renew"], True),
        (EFFECTS, ["--renew"], False),
        (STORED, ["--renew"], False),
        (STORED, ["--renew", "--behaviour"], True),
    ],
)
def test_only_words_are_renewed_without_a_further_option(monkeypatch, tmp_path, kind, options, is_renewed):
    name = "plans/one-node"
    present = compute_digests(play_all({name: read_inputs()[name]})[name].lines)
    outdated = {**present, kind: "0"}
    monkeypatch.setattr(digests, "FILE", tmp_path / "digests.txt")
    monkeypatch.setattr(command, "_show", lambda *_: None)
    digests.FILE.touch()
    digests.write_digests({name: outdated, "another": outdated})

    assert command.main([name, *options]) == (0 if is_renewed else 1)
    assert read_digests() == {name: present if is_renewed else outdated, "another": outdated}
