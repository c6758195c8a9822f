# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finding AtlasDB's two blocks, install and runtime, in the files of a service.

A service chooses both names itself (AtlasDbConfigs takes a JSON pointer), so unless a pointer is given they are
known by what they hold.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from dataclasses import dataclass

from ..refusal import Refusal
from .documents import Document, DocumentNode, Mapping, Scalar, is_null, parse


def parse_pointer(text: str) -> tuple:
    """The keys that ``text`` names from the outside in; none at all for ``/``, which is the whole document."""
    if text.startswith("/"):
        parts = text[1:].split("/") if text != "/" else []
        return tuple(part.replace("~1", "/").replace("~0", "~") for part in parts)
    return tuple(text.split("."))


def pointer(path: tuple) -> str:
    """``path`` as a JSON pointer."""
    return "/" + "/".join(part.replace("~", "~0").replace("/", "~1") for part in path)


_RUNTIME_NAMES = ("atlasdbruntime", "atlasruntime", "atlasdbruntimeconfig", "atlasruntimeconfig")
_SHORT_NAMES = ("atlas", "atlasdb")
_NAMED = 10
_POINTER = "Correct atlasdb_config_root or atlasdb_runtime_config_root: it gives the block's path in the file."


@dataclass(eq=False)
class Block:
    """A block of ``document``. ``node`` is None where it does not exist yet, or is null; ``above`` are the
    mappings it stands in.
    """

    document: Document
    path: tuple
    node: Mapping | None
    above: list

    @property
    def pointer(self) -> str:
        return pointer(self.path)

    @property
    def text(self) -> str:
        """The block as its file has it; empty where it does not exist."""
        return self.document.text[self.node.start : self.node.end] if self.node else ""


def find_install(document: Document, root: str | None) -> Block:
    """The install block: the one ``root`` points to, else the only mapping with a ``keyValueService`` that has a
    ``type``.

    Raises Refusal ``config-invalid`` where there is none or more than one.
    """
    if root:
        block = _follow(document, parse_pointer(root))
        if block.node is None:
            raise Refusal("config-invalid", f"{document.name} has no AtlasDB block at {block.pointer}.", _POINTER)
        return block
    found = _mappings(document, lambda block: _has_store(block.node) and not _is_runtime(block, False))
    if not found:
        raise Refusal(
            "config-invalid",
            f"{document.name} has no AtlasDB block: nothing in it has a keyValueService with a type.",
            "Check that atlasdb_config_path names the service's install configuration.",
        )
    return _only(found, "AtlasDB", "atlasdb_config_root")


def find_runtime(document: Document, root: str | None, separate: bool) -> Block | None:
    """The runtime block, or None. With ``root`` given there always is one, whose node may be None.

    ``separate`` says that the file is for runtime configuration alone, where ``atlasdb`` may be its name.
    Raises Refusal ``config-invalid`` where there is more than one.
    """
    if root:
        return _follow(document, parse_pointer(root))
    found = _mappings(document, lambda block: _is_runtime(block, separate))
    return _only(found, "AtlasDB runtime", "atlasdb_runtime_config_root") if found else None


def runtime_block_text(runtime_text: str | None, root: str | None) -> str:
    """The text of the service's own block in a runtime file; empty without one. Raises Refusal as find_runtime does."""
    block = None if runtime_text is None else find_runtime(parse(runtime_text), root, True)
    return block.text if block else ""


def _only(found: list, what: str, variable: str) -> Block:
    if len(found) > 1:
        places = ", ".join(block.pointer for block in found[:_NAMED]) + (", ..." if found[_NAMED:] else "")
        said = f"{found[0].document.name} has more than one {what} block: {places}."
        raise Refusal("config-invalid", said, f"Name the service's own block in {variable}.")
    return found[0]


def _follow(document: Document, path: tuple) -> Block:
    node, above = document.root, []
    for key in path:
        if node is None or is_null(node):
            return Block(document, path, None, above)
        if not isinstance(node, Mapping):
            raise Refusal(
                "config-invalid",
                f"{document.name} has no block at {pointer(path)}: the parent of {key} is not a mapping.",
                _POINTER,
            )
        above.append(node)
        node = node.get(key)
    if node is None or is_null(node):
        return Block(document, path, None, above)
    if not isinstance(node, Mapping):
        found = f"The value at {pointer(path)} of {document.name} is not a block of keys."
        raise Refusal("config-invalid", found, _POINTER)
    return Block(document, path, node, above)


def _mappings(document: Document, wanted: Callable[[Block], bool]) -> list:
    """All nested blocks that are ``wanted``. A null counts, since a service may name a block and leave it empty."""
    found = []

    def visit(node: DocumentNode, path: tuple, above: list) -> None:
        if isinstance(node, Mapping) or is_null(node):
            block = Block(document, path, node if isinstance(node, Mapping) else None, above)
            found.extend(filter(wanted, [block]))
        if isinstance(node, Mapping):
            inside = [*above, node]
            for entry in node.entries:
                if isinstance(entry.key, Scalar):
                    visit(entry.value, path + (entry.key.value,), inside)

    if document.root is not None:
        visit(document.root, (), [])
    return found


def _has_store(node: Mapping | None) -> bool:
    store = node.get("keyValueService") if node is not None else None
    return isinstance(store, Mapping) and store.get("type") is not None


def _is_runtime(block: Block, separate: bool) -> bool:
    if block.node is not None and block.node.entry("timelockRuntime"):
        return True
    if separate and _has_store(block.node):
        return True
    if not block.path:
        return False
    name = _letters(block.path[-1])
    if name in _RUNTIME_NAMES:
        return True
    return name in _SHORT_NAMES and (separate or "runtime" in map(_letters, block.path[:-1]))


@functools.lru_cache(maxsize=1000)
def _letters(key: str) -> str:
    """A key may be long, and stands in the path of every block below it."""
    return "".join(filter(str.isalnum, key.lower()))
