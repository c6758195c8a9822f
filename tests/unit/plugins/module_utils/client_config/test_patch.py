# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A patch turns the old files into the new ones, and has no secret."""

from __future__ import annotations

import difflib
import functools
import json
import re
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


GIT = ("git", "apply")
PATCH = ("patch", "--fuzz=0", "-p1")


def patch_of(tmp_path, old, new, is_secret=False):
    change = FileChange("install.yml", "the title", old.encode(), new.encode(), is_secret)
    write_patch(str(tmp_path / "patch"), [change])
    return (tmp_path / "patch").read_bytes().decode()


@functools.cache
def apply(text, patch, program=GIT):
    """The file that the ``program`` makes of ``text``, or None if it fails. No terminal answers its questions."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "install.yml")
        file.write_bytes(text.encode())
        ended = subprocess.run(
            program, cwd=folder, input=patch.encode(), capture_output=True, start_new_session=True, check=False
        )
        return None if ended.returncode else file.read_bytes().decode()


def results(old, patch):
    """What git, called as the patch says, and the program patch make of the file."""
    git = (*GIT, "--unidiff-zero") if "git apply --unidiff-zero PATCH" in patch else GIT
    return [apply(old, patch, program) for program in (git, PATCH)]


@pytest.mark.parametrize("shape", SHAPES.values(), ids=SHAPES)
@pytest.mark.parametrize("texts", [(OLD, NEW), (NEW, OLD)], ids=["migration", "rollback"])
def test_a_patch_gives_exactly_the_new_file(tmp_path, shape, texts):
    old, new = map(shape, texts)
    patch = patch_of(tmp_path, old, new)
    assert results(old, patch) == [new, new] and "hunter" not in patch and MASK not in patch
    assert apply(new, patch) is None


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
    assert apply(new, patch) is None
    assert apply(f"{old}  more: 1\n", patch) in (None, new.replace(RUNTIME, f"  more: 1\n{RUNTIME}"))
    assert apply(f"# Ours.\n{old}", patch) == f"# Ours.\n{new}"


@pytest.mark.parametrize("rest", ["", "\nlogging:\n  level: INFO\n"], ids=["the last block", "another follows"])
def test_a_block_that_returns_below_a_password_never_lands_under_another_key(tmp_path, rest):
    old, new = f"a: 1\natlasdb:\n  timelock: {{}}\n{STORE}{rest}", f"a: 1\natlasdb:\n{STORE}{LEADER}{rest}"
    patch = patch_of(tmp_path, old, new)
    filled_in = patch.replace(MASK, "hunter22")
    assert "hunter" not in patch and patch.startswith("# ") and MASK in patch.splitlines()[0]
    assert apply(old, patch) is None and results(old, filled_in) == [new, new]
    for used in (patch, filled_in):
        assert apply(old.replace(STORE, f"{STORE}ours:\n  b: 1\n"), used) is None
        assert apply(new, used) is None


def test_the_patch_of_a_file_in_a_kubernetes_secret_shows_no_text_that_the_run_left_alone(tmp_path):
    old = "a:\n  licence: hunter22\nleader: {}\nb: 1\nhook: https://hunter23\nc: 1\n"
    assert "hunter" not in patch_of(tmp_path, old, old.replace("leader", "timelock"), is_secret=True)


def test_a_line_that_only_reads_the_same_under_another_key_does_not_take_the_copys_own_lines_there(tmp_path):
    below = "  a: 1\n  b: 1\n  c: 1\n  d: 1\n"
    patch = patch_of(tmp_path, f"x: 1\nleader:\n{below}z: 1\n", f"x: 1\ntimelock:\n{below}z: 1\n")
    assert apply(f"x: 1\nleader:\n{below}  ours: 1\nz: 1\n", patch) is None


NEIGHBOURS = (
    "slackWebhook: https://hooks.test/hunter\n# was: hunter2345678901\nsentry:\n  dsn: hunter23\n",
    "# slackWebhook: https://hooks.test/T024BE7LD/hunter\n",
    "# The old one was https://hunter@sentry.test/1, until May.\n",
    "# amqp: hunter2024!\n",
    "clients:\n  hunter7d6c5b4a39281716aabb: billing\n",
    "smtpAuth: correct-hunter-battery-staple\n",
    "smtp: correct hunter battery staple\n",
    "stripe: sk_live_ZgmFhunterkczvEDqAqOEjHsbx\n",
    "host: hunter7d6c5b4a3928.tunnel.test\n",
    "service: hunterX9f2Qz\n",
    "feed: https://feeds.test/v1?sig=hunter9f8e7d6c\n",
    "smtp: ${SMTP_PASSWORD:-hunter2024!}\n",
    "name: ${NAME:-hunter2024!}\n",
    "roleId: hunter7d-6c5b-4a39-2817-16aabb001122\n",
    "url: https://weather.test/v2?appid=hunter\n",
    "# curl -u admin:hunter localhost\n",
    "# The password is hunter\n",
    "flavour: hunter\n",
)


@pytest.mark.parametrize("neighbour", NEIGHBOURS)
def test_a_neighbours_secret_is_in_no_diff_and_no_patch_whatever_its_name(tmp_path, neighbour):
    old = f"atlasdb:\n{STORE}  initializeAsync: false\n{LEADER}{neighbour}motto: gatherer\n"
    new = old.replace(LEADER, "") + RUNTIME
    as_json = [json.dumps(yaml.safe_load(text)) for text in (old, new)]
    for texts in ((old, new), (new, old), as_json):
        shown = diff("install", *map(parse, texts))
        assert "hunter" not in shown + patch_of(tmp_path, *texts) and "gatherer" not in shown
    assert results(old, patch_of(tmp_path, old, new)) == [new, new]


def test_a_block_that_returns_between_masked_comments_and_a_key_needs_nothing_filled_in(tmp_path):
    leader, below = LEADER.partition("\n")[2], "  initializeAsync: false\n"
    old = f"atlasdb:\n  timelock: {{}}\n  # Ask: hunter\n{STORE}  # See: hunter\n{below}"
    new = f"atlasdb:\n  # Ask: hunter\n{STORE}  # See: hunter\n{leader}{below}"
    patch = patch_of(tmp_path, old, new)
    assert results(old, patch) == [new, new] and "hunter" not in patch
    assert apply(old, patch) is None


def test_a_token_among_the_drivers_parameters_is_in_no_diff_and_no_patch(tmp_path):
    store = "  keyValueService:\n    connection:\n      dbLogin: orders\n"
    store += "      connectionParameters:\n        ticket: hunter\n"
    old = f"atlasdb:\n{store}{LEADER}  initializeAsync: false\n"
    new = old.replace(LEADER, "")
    shown = diff("install", parse(old), parse(new))
    assert "hunter" not in shown + patch_of(tmp_path, old, new) and "dbLogin: orders" in shown


@pytest.mark.parametrize(
    "comment", ["All that orders_2-1 stores.", "TODO: ask ops first", "See https://wiki.test/ha", "Moved to fra2app07."]
)
def test_a_comment_in_prose_beside_a_change_keeps_no_patch_from_applying(tmp_path, comment):
    old = f"atlasdb:\n  # {comment}\n{STORE}  a: 1\n{LEADER}# {comment}\nb: 1\n"
    new = old.replace(LEADER, "").replace("atlasdb:\n", "atlasdb:\n  timelock: {}\n")
    assert results(old, patch_of(tmp_path, old, new)) == [new, new]


ORDINARY_NEIGHBOURS = (
    "  transactionReadTimeoutMillis: 3600000\n",
    "maxRows: 1048576\n",
    "banner: Welcome to the orders service\n",
    "baseUrl: https://orders.test:8443/api/v1\n",
    "owner: team-orders@example.test\n",
    'cleanup: "0 */5 * * * ?"\n',
    "factory: com.example.orders.Log4j2AppenderFactory\n",
    "instanceId: 3f2b8c1e-9d4a-4c6b-8e2f-7a1d5c9b3e60\n",
    "stage: ${STAGE:-production}\n",
    "notes: |\n  Some prose.\n",
    "auth: oauth2\n",
    "session: stateless\n",
    "signature: SHA256withRSA\n",
    "heap: -Xmx2048m\n",
    "backupHost: db1prod2x.example.test:8443\n",
    "service: order-history-export-worker\n",
    "engine: postgres12\n",
)


@pytest.mark.parametrize("neighbour", ORDINARY_NEIGHBOURS)
def test_an_ordinary_value_after_the_leader_block_keeps_no_patch_from_applying(tmp_path, neighbour):
    old = f"atlasdb:\n{STORE}{LEADER}{neighbour}"
    new = old.replace(LEADER, "").replace("atlasdb:\n", "atlasdb:\n  timelock: {}\n")
    assert results(old, patch_of(tmp_path, old, new)) == [new, new]


def test_away_from_secrets_a_patch_is_the_usual_unified_diff(tmp_path):
    old = f"server:\n  port: 1\n  a: 1\natlasdb:\n  b: 1\n{LEADER}logging:\n  level: INFO\n  c: 1\n  d: 1\n"
    new = old.replace(LEADER, "  timelock: {}\n")
    usual = difflib.unified_diff(old.splitlines(True), new.splitlines(True), "a/install.yml", "b/install.yml")
    assert patch_of(tmp_path, old, new) == "".join(["# the title\n", *usual])


def test_a_patch_leaves_out_the_neighbours_that_may_be_secrets_and_that_it_can_do_without(tmp_path):
    old = f"atlasdb:\n  one: gatherer\n{LEADER}  a: 1\n  two: gatherer\n"
    new = old.replace(LEADER, "")
    patch = patch_of(tmp_path, old, new)
    assert "gatherer" not in patch and results(old, patch) == [new, new]


def test_a_hunk_whose_lines_recur_gets_context_until_it_fits_in_one_place(tmp_path):
    block = "  a: 1\n  b: 1\n  c: 1\n  d: 1\n  e: 1\n  f: 1\n  g: 1\n  h: 1\n"
    old = f"z: 1\none:\n{block}two:\n{block}three: 1\nfour: 1\nfive: 1\nleader: {{}}\n"
    patch = patch_of(tmp_path, old, old.replace("  e: 1\n", "", 1).replace("leader", "timelock"))
    assert apply(old.replace("  e: 1\n", "  e: 2\n", 1), patch) is None


def test_a_block_that_returns_below_comments_gets_as_much_context_after_it_as_the_program_patch_needs(tmp_path):
    start = "atlasdb:\n  a: 1\n  # One.\n  # Two.\n"
    rest = "b: 1\nmotto: gatherer\nc: 1\nd: 1\n"
    new = start + LEADER + rest
    assert results(start + rest, patch_of(tmp_path, start + rest, new)) == [new, new]


def test_a_file_of_one_line_gets_its_addition(tmp_path):
    old = "port: 8080\n"
    assert results(old, patch_of(tmp_path, old, old + RUNTIME)) == [old + RUNTIME] * 2


def test_a_patch_that_only_adds_lines_after_a_password_does_not_apply_twice(tmp_path):
    old = f"atlasdb:\n{STORE}"
    filled_in = patch_of(tmp_path, old, old + RUNTIME).replace(MASK, "hunter22")
    assert results(old, filled_in) == [old + RUNTIME] * 2 and apply(old + RUNTIME, filled_in) is None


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


def ends_in_comments(text):
    return text.splitlines()[-1].strip() in ("", "# note")


@given(blocks(), blocks(), st.randoms(use_true_random=False))
def test_git_gives_the_right_file_or_fails_whatever_the_copy_and_however_often(tmp_path_factory, one, two, random):
    entries = [("server:", BOTH, [("port: 1", BOTH, []), *one]), ("atlasdb:", BOTH, [("type: x", BOTH, []), *two])]
    if any(ends_in_comments(text_of(entries, file)) for file in BOTH):
        # No unified diff can say that only comments follow a change, up to the end of the file.
        entries.append(("logging: {}", BOTH, []))
    old, new = (text_of(entries, file) for file in BOTH)
    if old == new:
        return
    patch = patch_of(tmp_path_factory.mktemp("patch"), old, new)
    assert "hunter" not in patch
    has_context = "--unidiff-zero" not in patch
    for change in re.findall(r"(?m)(?:^[-+](?![-+]{2} ).*\n)+", patch.replace(MASK, "hunter22")):
        removed, added = ({line[1:] for line in change.splitlines() if line[0] == sign} for sign in "-+")
        assert not (removed & added and has_context)
    filled_in = patch.replace(MASK, "hunter22")
    assert results(old, filled_in) == [new, new]

    copy = edited(entries, random)
    for text, right in ((old, new), (text_of(copy, 0), text_of(copy, 1))):
        for used in {patch, filled_in}:
            once = apply(text, used)
            twice = once and apply(once, used)
            # An added key may be in another place among its siblings.
            for made in filter(None, (once, twice)):
                assert (yaml.safe_load(made), len(made)) == (yaml.safe_load(right), len(right))
