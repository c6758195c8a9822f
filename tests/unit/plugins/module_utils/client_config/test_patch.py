# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A patch turns the old files into the new ones, and has no secret."""

from __future__ import annotations

import functools
import json
import subprocess
import tempfile
from pathlib import Path

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.documents import parse
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.patch import FileChange, write_patch
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import diff
from ansible_collections.atlasdb.timelock.plugins.module_utils.masking import MASK
from hypothesis import given, strategies as st

OLD, NEW = "a: 1\nleader:\n  quorumSize: 2\nz: 1\n", "a: 1\nz: 1\ntimelock: {}\n"
SEVERAL_LINES = "password: |\n  hunter22\n  hunter23\n"
PEM = "pem: |\n  -----BEGIN PRIVATE KEY-----\n  hunter22\n  hunter23\n  -----END PRIVATE KEY-----\n"
SHAPES = {
    "plain": lambda text: text,
    "CRLF": lambda text: text.replace("\n", "\r\n"),
    "no final newline": str.rstrip,
    "not ASCII": lambda text: "\ufeff# Zürich\u2028# 東京\x85\n" + text.replace("timelock", "tímelock"),
    "below a secret of several lines": lambda text: SEVERAL_LINES + text,
    "below a private key": lambda text: PEM + text,
}


PROGRAMS = (("patch", "-N", "-p1"), ("git", "apply"))
IS_GNU = b"GNU" in subprocess.run(["patch", "--version"], capture_output=True, check=False).stdout
"""Only GNU's patch applies a hunk whose only context is masked. The tests also pass with Apple's first on the path."""


def patch_of(tmp_path, old, new, is_secret=False):
    change = FileChange("install.yml", "the title", old.encode(), new.encode(), is_secret)
    write_patch(str(tmp_path / "patch"), [change])
    return (tmp_path / "patch").read_bytes().decode()


@functools.cache
def results(old, patch):
    """The file that each program makes of ``old``, or None where it fails. No terminal answers its questions."""
    made = []
    for program in PROGRAMS:
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "install.yml")
            file.write_bytes(old.encode())
            ended = subprocess.run(
                program, cwd=folder, input=patch.encode(), capture_output=True, start_new_session=True, check=False
            )
            made.append(None if ended.returncode else file.read_bytes().decode())
    return made


@pytest.mark.parametrize("shape", SHAPES.values(), ids=SHAPES)
@pytest.mark.parametrize("texts", [(OLD, NEW), (NEW, OLD)], ids=["migration", "rollback"])
def test_a_patch_gives_exactly_the_new_file(tmp_path, shape, texts):
    old, new = map(shape, texts)
    patch = patch_of(tmp_path, old, new)
    assert results(old, patch) == [new, new] and "hunter" not in patch and MASK not in patch
    assert results(new, patch) == [None, None]


STORE = "  keyValueService:\n    type: relational\n    connection:\n      dbLogin: orders\n      dbPassword: hunter22\n"
LEADER = "  # One of us leads.\n  leader:\n    quorumSize: 2\n    leaders:\n      - https://a\n      - https://b\n"
RUNTIME = "atlasdb-runtime:\n  timelockRuntime:\n    serversList:\n      servers:\n        - https://tl-1\n"


@pytest.mark.parametrize("is_secret", [False, True])
@pytest.mark.parametrize("last", ["  initializeAsync: false\n", ""], ids=["a key", "nothing"])
@pytest.mark.parametrize("leader", [LEADER, ""], ids=["a leader block", "none"])
def test_the_patch_of_a_migration_needs_no_secret_although_the_file_ends_near_one(tmp_path, leader, last, is_secret):
    start = "server:\n  licence: abc\natlasdb:\n"
    old, new = start + STORE + leader + last, f"{start}  namespace: orders\n  timelock: {{}}\n{STORE}{last}{RUNTIME}"
    patch = patch_of(tmp_path, old, new, is_secret)
    assert results(old, patch) == [new, new] and "hunter" not in patch
    assert results(new, patch) == [None, None]
    assert set(results(f"{old}  more: 1\n", patch)) <= {None, new.replace(RUNTIME, f"  more: 1\n{RUNTIME}")}
    if leader or last:
        assert results(f"# Ours.\n{old}", patch) == [f"# Ours.\n{new}"] * 2


@pytest.mark.parametrize("rest", ["", "\nlogging:\n  level: INFO\n"], ids=["the last block", "another follows"])
def test_a_block_that_returns_below_a_password_never_lands_under_another_key(tmp_path, rest):
    old, new = f"a: 1\natlasdb:\n  timelock: {{}}\n{STORE}{rest}", f"a: 1\natlasdb:\n{STORE}{LEADER}{rest}"
    patch = patch_of(tmp_path, old, new)
    filled_in = patch.replace(MASK, "hunter22")
    assert results(old, patch) == [new if IS_GNU else None, None] and results(old, filled_in) == [new, new]
    assert results(f"# Ours.\n{old}", patch if IS_GNU else filled_in)[0] == f"# Ours.\n{new}"
    for used in (patch, filled_in):
        assert results(old.replace(STORE, f"{STORE}ours:\n  b: 1\n"), used) == results(new, used) == [None, None]
    longer = [text.replace("      dbPassword", "      ours: 1\n      dbPassword") for text in (old, new)]
    assert results(longer[0], patch) == [None, None] and results(longer[0], filled_in)[0] == longer[1]


def test_the_patch_of_a_file_in_a_kubernetes_secret_shows_no_text_that_the_run_left_alone(tmp_path):
    old = "a:\n  licence: hunter22\nleader: {}\nb: 1\nhook: https://hunter23\nc: 1\n"
    assert "hunter" not in patch_of(tmp_path, old, old.replace("leader", "timelock"), is_secret=True)


def test_a_line_that_only_reads_the_same_under_another_key_does_not_take_the_copys_own_lines_there(tmp_path):
    below = "  a: 1\n  b: 1\n  c: 1\n  d: 1\n"
    patch = patch_of(tmp_path, f"x: 1\nleader:\n{below}z: 1\n", f"x: 1\ntimelock:\n{below}z: 1\n")
    assert results(f"x: 1\nleader:\n{below}  ours: 1\nz: 1\n", patch) == [None, None]


NEIGHBOURS = (
    "slackWebhook: https://hooks.test/hunter\n# was: hunter2345678901\nsentry:\n  dsn: hunter23\n",
    "# slackWebhook: https://hooks.test/T024BE7LD/hunter\n",
    "# The old one was https://hunter@sentry.test/1, until May.\n",
    "# amqp: hunter2024!\n",
    "clients:\n  hunter7d6c5b4a39281716aabb: billing\n",
    "smtpAuth: correct-hunter-battery-staple\n",
)


@pytest.mark.parametrize("neighbour", NEIGHBOURS)
def test_a_neighbours_secret_is_in_no_diff_and_no_patch_whatever_its_name(tmp_path, neighbour):
    old = f"atlasdb:\n{STORE}  initializeAsync: false\n{LEADER}{neighbour}motto: gatherer\n"
    new = old.replace(LEADER, "") + RUNTIME
    as_json = [json.dumps(yaml.safe_load(text)) for text in (old, new)]
    for texts in ((old, new), (new, old), as_json):
        shown = diff("install", *map(parse, texts))
        assert "hunter" not in shown + patch_of(tmp_path, *texts) and "gatherer" not in shown


@pytest.mark.parametrize("comment", ["All that orders_2-1 stores.", "TODO: ask ops first", "See https://wiki.test/ha"])
def test_a_comment_in_prose_beside_a_change_keeps_no_patch_from_applying(tmp_path, comment):
    old = f"atlasdb:\n  # {comment}\n{STORE}  a: 1\n{LEADER}# {comment}\nb: 1\n"
    new = old.replace(LEADER, "").replace("atlasdb:\n", "atlasdb:\n  timelock: {}\n")
    assert results(old, patch_of(tmp_path, old, new)) == [new, new]


def test_away_from_secrets_each_hunk_has_context_at_both_ends_as_the_patch_of_macos_needs_it(tmp_path):
    rest = "  initializeAsync: false\n  a: 1\n"
    old = f"server:\n  port: 1\natlasdb:\n{STORE}{rest}{LEADER}logging:\n  level: INFO\n"
    new = old.replace(LEADER, "").replace("atlasdb:\n", "atlasdb:\n  timelock: {}\n")
    patch = patch_of(tmp_path, old, new)
    hunks = [hunk.splitlines()[1:] for hunk in patch.split("\n@@")[1:]]
    assert [(lines[0][0], lines[-1][0]) for lines in hunks] == [(" ", " ")] * 2 and results(old, patch) == [new, new]


BOTH, BEFORE, AFTER = (0, 1), (0,), (1,)
PASSWORD = "password: hunter22"


@st.composite
def blocks(draw, depth=0, files=BOTH):
    """The entries of a mapping: each a line, the files that have it, and its own entries."""
    lines = st.sampled_from(["a:", "b:", "c:", "d: 1", "e: 1", "f: 1", "# note", "", *[PASSWORD] * (files == BOTH)])
    entries = []
    for line in draw(st.lists(lines, max_size=5 - depth, unique=True)):
        own = draw(st.sampled_from([BOTH, BOTH, BOTH, BEFORE, AFTER])) if files == BOTH and line != PASSWORD else files
        below = [("z: 1", own, []), *(draw(blocks(depth + 1, own)) if depth < 2 else [])]
        entries.append((line, own, draw(st.permutations(below)) if line.endswith(":") else []))
    return entries


def text_of(entries, file, depth=0):
    return "".join(
        f"{'  ' * depth * bool(line)}{line}\n{text_of(below, file, depth + 1)}"
        for line, files, below in entries
        if file in files
    )


def edited(entries, random):
    """The ``entries`` as a repository has them: here and there a comment or a key more, less, changed or moved."""
    entries = [(line, own, edited(below, random) if below and own == BOTH else below) for line, own, below in entries]
    if random.random() < 0.3:
        extra = random.choice([("# Ours.", BOTH, []), ("ours: 1", BOTH, []), None])
        entries.insert(random.randrange(len(entries)), extra or entries.pop(random.randrange(len(entries))))
    at = random.randrange(len(entries))
    line, own, _below = entries[at]
    if own == BOTH and line in ("d: 1", "e: 1", "# note", "", PASSWORD) and random.random() < 0.5:
        entries[at : at + 1] = random.choice([[], [(line.replace(": ", ": our"), own, [])]])
    return entries


@given(blocks(), blocks(), st.randoms(use_true_random=False))
def test_a_patch_gives_the_right_file_or_fails_whatever_the_copy_and_however_often(tmp_path_factory, one, two, random):
    entries = [("server:", BOTH, [("port: 1", BOTH, []), *one]), ("atlasdb:", BOTH, [("type: x", BOTH, []), *two])]
    old, new = (text_of(entries, file) for file in BOTH)
    if old == new:
        return
    patch = patch_of(tmp_path_factory.mktemp("patch"), old, new)
    assert "hunter" not in patch
    filled_in = patch.replace(MASK, "hunter22")
    assert results(old, filled_in) == [new, new]
    copy = edited(entries, random)
    for text, right in ((old, new), (text_of(copy, 0), text_of(copy, 1))):
        for used in {patch, filled_in}:
            once = set(results(text, used)) - {None}
            twice = {made for first in once for made in results(first, used)} - {None}
            # An added key may be in another place among its siblings.
            for made in once | twice:
                assert (yaml.safe_load(made), len(made)) == (yaml.safe_load(right), len(right))
