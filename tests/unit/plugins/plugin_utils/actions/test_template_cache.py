# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Code that one worker has compiled serves the others, and never stands for another text."""

from __future__ import annotations

import multiprocessing
from functools import partial

from ansible_collections.atlasdb.timelock.plugins.plugin_utils.actions.template_cache import SharedTemplateCache


def value_of(shared: SharedTemplateCache, text: str, compiled_as: str | None = None) -> object:
    return eval(shared.get_or_compile(text, partial(compile, compiled_as or text, "<template>", "eval")))


def test_what_a_worker_has_compiled_is_not_compiled_again():
    shared = SharedTemplateCache()
    worker = multiprocessing.get_context("fork").Process(target=value_of, args=(shared, "6 * 7"))
    worker.start()
    worker.join()
    assert value_of(shared, "6 * 7", compiled_as="'anew'") == 42


def test_texts_that_meet_in_one_slot_get_their_own_code():
    shared = SharedTemplateCache(slots=1)
    assert [value_of(shared, text) for text in ("'a long text'", "1", "'a long text'", "2")] == [
        "a long text", 1, "a long text", 2,
    ]  # fmt: skip


def test_code_that_is_larger_than_a_slot_is_compiled_each_time():
    shared, long = SharedTemplateCache(slots=1), "x" * 100_000
    assert value_of(shared, repr(long)) == long
    assert value_of(shared, repr(long), compiled_as="'anew'") == "anew"
