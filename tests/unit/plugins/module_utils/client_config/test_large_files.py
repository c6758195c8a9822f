# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reading and editing a configuration costs in proportion to its size, whatever its shape."""

from __future__ import annotations

import gc
import json
import sys
from collections.abc import Callable

import pytest
import yaml
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.documents import parse
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.patch import FileChange, build_patch
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reading import read_config
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.redaction import MASK, mask
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.renaming import to_namespace
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.reversal import Former, to_embedded
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.server_list import replace_servers
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.templated import templated
from ansible_collections.atlasdb.timelock.plugins.module_utils.client_config.transform import TimelockBlock, to_timelock
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from ansible_collections.atlasdb.timelock.plugins.module_utils.sizes import CONFIG_LIMIT
from ansible_collections.atlasdb.timelock.tests.unit.plugins.module_utils.client_config.conftest import LEADER, POSTGRES
from ansible_collections.atlasdb.timelock.tests.unit.refusing import refused

ABOUT = {"version": "0.905.0", "timelock": TimelockBlock(["https://tl-1:8421"], {"trust_store_path": "/trust.pem"})}
USUAL = POSTGRES + LEADER


def each(count: int, piece: str) -> str:
    """``piece`` so many times, with its number for N and the next one for M."""
    return "".join(piece.replace("N", str(number)).replace("M", str(number + 1)) for number in range(count))


SHAPES: dict[str, Callable[[int], str]] = {
    "a wide mapping": lambda n: USUAL + "more:\n" + each(n, "  keyN: N\n"),
    "a wide root": lambda n: each(n, "keyN: N\n") + USUAL,
    "a wide AtlasDB block": lambda n: USUAL + each(n, "  keyN: N\n"),
    "a wide leader block": lambda n: USUAL + each(n, "    keyN: N\n"),
    "a long list": lambda n: USUAL + "more:\n" + each(n, "  - itemN\n"),
    "lines that recur": lambda n: USUAL + "more:\n" + each(n // 2, "  - itemN\n") * 4,
    "deep nesting": lambda n: USUAL + each(n // 20, "keyN: " + "{a: " * 90 + "1" + "}" * 90 + "\n"),
    "blocks below a long key": lambda n: USUAL + f"? {'k' * n}\n:\n" + each(n, "  keyN: {atlas: {}}\n"),
    "a chain of aliases": lambda n: USUAL + "a0: &a0 [x]\n" + each(n, "aM: &aM [*aN, *aN]\n") + f"token: *a{n}\n",
    "comments": lambda n: (USUAL + each(n, "    # below N\n")).replace("atlasdb:\n", "atlasdb:\n" + "  # above\n" * n),
    "secrets": lambda n: USUAL + each(n, "passwordN: hush\n"),
    "a block scalar": lambda n: USUAL + "notes: |\n" + each(n, "  line N\n"),
    "a secret of many lines": lambda n: USUAL + "privateKey: |\n" + each(n, "  lineN\n"),
    "equal lines": lambda n: USUAL + "more:\n" + "  - 0\n" * n,
    "flow style": lambda n: USUAL + "more: {" + each(n, "keyN: [N], ") + "}\n",
    "JSON": lambda n: json.dumps({**yaml.safe_load(USUAL), **{f"key{one}": "text" for one in range(n)}}, indent=1),
    "JSON in one line": lambda n: json.dumps({**yaml.safe_load(USUAL), **{f"key{one}": one for one in range(n)}}),
}


def every_way(text: str) -> None:
    before = read_config(text)
    moved = to_timelock(text, **ABOUT).install_text
    assert to_embedded(moved, None, Former(text), **ABOUT).install_text == text
    assert to_embedded(moved + "\n# since\n", None, Former(text), **ABOUT).changed_files == ["install"]
    assert to_namespace(moved, None, "shop", version=ABOUT["version"]).changed_files == ["install"]
    assert replace_servers(moved, None, ["https://tl-2:8421"]).changed_files == ["install"]
    rendered = moved.replace("0\n", "0 # tenth\n")
    assert templated(before, text, rendered, None, **ABOUT).changed_files == ["install"]
    for old, new in ((text, moved), (moved, text), (text, rendered)):
        assert build_patch([FileChange("install.yml", "the title", old.encode(), new.encode())])


def lines_run(work: Callable[[str], None], text: str) -> int:
    """How many lines of Python ``work`` runs, those of libraries included."""
    count = 0

    def trace(_frame: object, _event: str, _value: object) -> Callable:
        nonlocal count
        count += 1
        return trace

    other = sys.gettrace()
    gc.disable()  # A collection would run the lines of other tests' finalizers.
    sys.settrace(trace)
    try:
        work(text)
    finally:
        sys.settrace(other)
        gc.enable()
    return count


@pytest.mark.parametrize("shape", SHAPES)
def test_twenty_more_entries_are_the_same_work_on_every_way_however_many_there_are(shape):
    every_way(SHAPES[shape](10))  # Patterns are compiled at their first use.
    small, middle, large = (lines_run(every_way, SHAPES[shape](count)) for count in (10, 30, 50))
    assert large - middle < 1.02 * (middle - small)


MEGABYTE = 1 << 20
LONG_VALUES = {
    "open placeholders": ("dbName: orders", "url: jdbc:postgresql://db/x?" + "${" * 500_000),
    "digits": ("host: db.example", "host: " + "1" * MEGABYTE + "x"),
    "beginnings of a login": ("port: 3828", "url: " + ":thin:" * 170_000 + "@"),
    "blanks in a query": ("dbName: orders", "dbName: orders\n      testQuery: select" + " " * MEGABYTE + "1; x"),
    "not YAML, with open placeholders": ("port: 3828", "port: [" + "${" * 500_000),
}


@pytest.mark.parametrize("shape", LONG_VALUES)
def test_a_line_of_a_megabyte_is_searched_once(shape):
    """No count sees into a regular expression. One that began anew at each character would not end today."""
    text = USUAL.replace(*LONG_VALUES[shape])
    config = read_config(text)
    assert config.store == "relational" or (
        shape.startswith("not YAML") and config.problems[0].code == "config-invalid"
    )
    assert "s3cret" not in mask(text)


def test_a_secret_at_the_end_of_a_long_chain_of_aliases_is_hidden():
    assert f"a0: &a0 [{MASK}]" in mask(SHAPES["a chain of aliases"](3000))


@pytest.mark.parametrize(
    "aliases",
    ["    a0: &a0 [" + "x" * 99 + "]\n" + each(60, "    aM: &aM [*aN, *aN]\n"), "    own: &own [*own]\n"],
    ids=["multiply", "contain themselves"],
)
def test_aliases_of_a_leader_block_that_cannot_be_written_out_are_refused_on_the_way_back(aliases, snapshot):
    moved = to_timelock(USUAL + aliases, **ABOUT).install_text
    assert refused(to_embedded, moved + "# since\n", None, Former(USUAL + aliases), **ABOUT).found == snapshot


def test_aliases_that_repeat_more_text_than_a_configuration_may_have_are_refused():
    with pytest.raises(Refusal, match=r"\b2\b.* 4 MiB"):
        parse(f"a: &a {'x' * 100_000}\nb: [{'*a, ' * 50}]\n")


def test_a_file_that_its_edit_would_bring_past_the_limit_is_refused_by_the_plan():
    """The node would not read what is staged, after the store is invalidated."""
    text = POSTGRES.ljust(CONFIG_LIMIT.max_bytes, "#")
    assert read_config(text).problems == []
    with pytest.raises(Refusal, match=r"\b4194\d+\b.* 4 MiB"):
        to_timelock(text, **ABOUT)


def test_the_diff_of_a_long_file_shows_the_edit_and_nothing_else():
    def changed(text: str) -> list[str]:
        return [line for line in to_timelock(text, **ABOUT).diff_redacted.splitlines() if line[0] in "+-"]

    assert changed(SHAPES["lines that recur"](600)) == changed(USUAL)
