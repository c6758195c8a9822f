# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a TimeLock configuration from a fleet's own template by the same rules as an edited one."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from typing import Any

from ..refusal import Refusal
from .blocks import parse_pointer
from .documents import DocumentNode, Mapping, Scalar, Sequence, parse
from .java_options import EMBEDDED_BLOCKS
from .logins import NewLogin
from .reading import TIMELOCK, ClientConfig, read_config
from .side_effects import list_unmeant_changes
from .transform import TimelockBlock, Transformed, diff, to_timelock

_SAME = ("namespace", "store", "kvs")
"""What a migration never changes."""
_COMMENT = re.compile(r"#[^\r\n]*")


def templated(
    before: ClientConfig,
    old_text: str,
    rendered: str,
    runtime_text: str | None,
    *,
    timelock: TimelockBlock,
    harmless_keys: Collection[str] = (),
    login: NewLogin | None = None,
    **options: Any,
) -> Transformed:
    """The files of a node with ``rendered`` for its install configuration; a runtime file of its own is edited.

    ``before`` is what ``old_text`` and ``runtime_text`` say now. Raises Refusal: ``config-template`` where ``rendered``
    is for another service or store, or lacks what an edited file would have; else as to_timelock does.
    ``options`` are those that to_timelock and read_config share.
    """
    try:
        new = to_timelock(rendered, runtime_text, timelock=timelock, login=login, **options)
    except Refusal as refusal:
        raise Refusal("config-template", f"The template's result has error {refusal.code}: {refusal.found}") from None
    if "install" in new.changed_files:
        raise Refusal("config-template", f"The template's result still needs these edits: {' '.join(new.summary)}")
    after = read_config(rendered, new.runtime_text, harmless_keys=harmless_keys, **options)
    _require_usable(after)
    _require_same(before, after, () if login else ("service_user",))
    changed = [*(["install"] if rendered != old_text else []), *new.changed_files]
    return Transformed(
        rendered,
        new.runtime_text,
        changed,
        diff("install", parse(old_text), parse(rendered)) + new.diff_redacted,
        [*(["The install configuration comes from the template."] if rendered != old_text else []), *new.summary],
    )


def list_foreign_changes(
    before: ClientConfig, after: ClientConfig, old_text: str, rendered: str, meant: Collection[str]
) -> list[str]:
    """The keys outside AtlasDB's blocks that ``rendered`` changes, and that are not ``meant``."""
    pointers = [after.root, *(one.runtime_root for one in (before, after) if one.runtime_in == "install")]
    own = {parse_pointer(pointer) for pointer in pointers if pointer is not None}
    if () in own:  # AtlasDB's block is the whole file, which has the service's other settings too.
        own |= {(key,) for key in (*EMBEDDED_BLOCKS, "timelock", "timelockRuntime", "namespace", "keyValueService")}
    return list_unmeant_changes(old_text, rendered, own, meant)


def without_comments(rendered: str) -> str:
    """A template's result without its comments, which may hold the time of rendering."""
    document = parse(rendered)
    parts, end = [], 0
    for scalar in _scalars(document.root):
        parts += [_COMMENT.sub("", document.text[end : scalar.start]), document.text[scalar.start : scalar.end]]
        end = scalar.end
    return "".join([document.bom, *parts, _COMMENT.sub("", document.text[end:])])


def _scalars(node: DocumentNode | None) -> Iterator[Scalar]:
    if isinstance(node, Scalar):
        yield node
    elif isinstance(node, Sequence):
        for item in node.items:
            yield from _scalars(item)
    elif isinstance(node, Mapping):
        for entry in node.entries:
            yield from _scalars(entry.key)
            yield from _scalars(entry.value)


def _require_usable(after: ClientConfig) -> None:
    for problem in after.problems:
        raise Refusal("config-template", f"The template's result has error {problem.code}: {problem.found}")
    if after.mode != TIMELOCK:
        raise Refusal(
            "config-template", f"The template's result has the timestamp source '{after.mode}', not TimeLock."
        )


def _require_same(before: ClientConfig, after: ClientConfig, also: tuple) -> None:
    old, new = before.shared(), after.shared()
    for key in (*_SAME, *also):
        if old[key] != new[key]:
            raise Refusal(
                "config-template", f"The template gives {key} as {new[key]}, but the service's file has {old[key]}."
            )
    if _describe_tls(before) != _describe_tls(after):
        raise Refusal("config-template", "The template's TLS settings for the store differ from the service's file.")
    if (before.kvs or {}).get("password") != (after.kvs or {}).get("password"):
        raise Refusal("config-template", "The template's database password differs from the one in the service's file.")


def _describe_tls(config: ClientConfig) -> tuple:
    if config.way:
        return config.way["sslmode"], config.way["password_guards"]
    return tuple((config.kvs or {}).get(option) for option in ("tls", "verify_names"))
