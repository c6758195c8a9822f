# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The diff of a plan has every changed line at its true number, and no secret."""

from __future__ import annotations

import re

import pytest
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.differences import find_changes
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.documents import parse
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import diff
from ansible_collections.atlasdb.timelock.plugins.module_utils.masking import MASK
from hypothesis import given, strategies as st

VALUES = (
    "true", "false", "3600000", "fast", "slow", "https://hunter@sentry.test/1", '"two\n  lines"', "|\n  one\n\n  two",
    "|\n  one\n  three", "|\n  -----BEGIN PRIVATE KEY-----\n  hunter\n  hunter2\n  -----END PRIVATE KEY-----",
    "[a, --password, hunter]", "\n  - --password\n  - hunter", "1  # was: hunter2024!",
)  # fmt: skip
SECRETS = ("hunter", "hunter2", "|\n  hunter\n  hunter2", ">\n  hunter", "\n  a: hunter\n  b: hunter2")
HEADER = re.compile(r"@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,(\d+))? @@")


def diff_of(old, new):
    return diff("install", parse(old), parse(new))


@st.composite
def two_files(draw):
    """Two files with mostly the same keys, values and line endings."""
    files = ["", ""]
    for number in range(draw(st.integers(1, 12))):
        key, values = draw(st.sampled_from([("key", VALUES), ("key", VALUES), ("password", SECRETS)]))
        entries = st.builds(
            f"{key}{number}: {{}}{{}}".format, st.sampled_from(values), st.sampled_from(["\n", "\n", "\r\n", "\u2028"])
        )
        usual = draw(entries)
        files = [text + draw(st.one_of(st.just(usual), st.just(usual), entries, st.just(""))) for text in files]
    return [text.rstrip() if draw(st.booleans()) else text for text in files]


def assert_shows(shown, line):
    pattern = ".*".join(map(re.escape, shown.split(MASK)))
    assert re.fullmatch(pattern, line.splitlines()[0])


@given(two_files())
def test_every_changed_line_is_shown_at_its_true_number_and_no_secret_is(files):
    old, new = (text.splitlines(keepends=True) for text in files)
    shown = diff_of(*files)
    assert "hunter" not in shown

    in_old = in_new = 0
    for line in shown.splitlines()[2:]:
        if header := HEADER.fullmatch(line):
            old_start = int(header[1]) - (header[2] != "0")
            new_start = int(header[3]) - (header[4] != "0")
            assert old[in_old:old_start] == new[in_new:new_start]
            in_old = old_start
            in_new = new_start
            continue
        if line[0] == " ":
            assert old[in_old] == new[in_new]
        if line[0] in " -":
            assert_shows(line[1:], old[in_old])
            in_old += 1
        if line[0] in " +":
            assert_shows(line[1:], new[in_new])
            in_new += 1
    assert old[in_old:] == new[in_new:]


def test_a_value_that_also_stands_elsewhere_is_shown_when_it_changes():
    old = "a: true\nb: false\nauth:\n  required: true\n"
    assert "-  required: true\n+  required: false\n" in diff_of(old, old.replace("required: true", "required: false"))


def test_a_changed_password_is_a_changed_line():
    assert f"-password: {MASK}\n+password: {MASK}\n" in diff_of("password: hunter\n", "password: hunter2\n")


def test_a_new_secret_is_masked_although_the_word_that_announces_it_is_masked_too():
    old = "command: >\n  backup --password\n  hunter\n"
    assert "hunter" not in diff_of(old, old.replace("hunter", "hunters"))


@pytest.mark.parametrize(
    "line",
    [
        "enableTimestampBatching: true",
        "transactionReadTimeoutMillis: 3600000",
        "sweepPauseMillis: 1234567",
        "idle: 30 seconds",
        "level: INFO",
        "type: http",
        "bindHost: orders-1.example.test",
        "archive: var/log/orders.log",
        "stage: ${STAGE}",
    ],
)
def test_a_value_that_is_no_secret_is_not_masked(line):
    assert f" {line}\n" in diff_of(f"{line}\na: 1\n", f"{line}\na: 2\n")


@pytest.mark.parametrize("line", ["motto: gatherer", "pin: 4711", "account: 483920174", "url: https://a.test/gatherer"])
def test_an_unchanged_value_that_may_be_a_secret_is_masked(line):
    assert f" {line.split()[0]} {MASK}\n" in diff_of(f"{line}\na: 1\n", f"{line}\na: 2\n")


LINES = st.lists(st.sampled_from("abcdefgh"), max_size=30)


@given(LINES, LINES)
def test_the_changes_lead_from_the_one_text_to_the_other(old, new):
    made = list(old)
    for change in reversed(find_changes(old, new)):
        made[change.old_start : change.old_end] = new[change.new_start : change.new_end]
    assert made == new
