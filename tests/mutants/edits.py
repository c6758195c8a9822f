# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes the product's code in memory. No file is written."""

from __future__ import annotations

import contextlib
import importlib
import inspect
import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import NamedTuple


class Edit(NamedTuple):
    """A piece of code in a function of a ``file`` below plugins/module_utils, and what stands there ``instead``."""

    file: str
    condition: str
    instead: str = "False"


class Outdated(Exception):
    """A mutant names code or a test that is no longer there."""


def _module_of(file: str) -> ModuleType:
    """The module of a file that is named from plugins/module_utils."""
    name = os.path.normpath(f"module_utils/{file}").removesuffix(".py").replace("/", ".")
    try:
        return importlib.import_module(f"ansible_collections.atlasdb.timelock.plugins.{name}")
    except ModuleNotFoundError as error:
        raise Outdated(f"{file} cannot be imported: {error}") from error


def _functions(holder: ModuleType | type, file: str) -> Iterator[FunctionType]:
    for value in vars(holder).values():
        if isinstance(value, type) and value.__module__ == holder.__name__:
            yield from _functions(value, file)
        inner = value.fget if isinstance(value, property) else getattr(value, "func", value)
        if isinstance(inner, classmethod):
            inner = inner.__func__
        if callable(inner):
            inner = inspect.unwrap(inner)
        if isinstance(inner, FunctionType) and inner.__code__.co_filename == file:
            yield inner


def _codes(code: CodeType) -> Iterator[CodeType]:
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield inner
            yield from _codes(inner)


@contextlib.contextmanager
def _rewritten(module: ModuleType, source: str) -> Iterator[None]:
    """The functions of ``module`` do what ``source`` says, for whoever has imported them."""
    file = inspect.getfile(module)
    codes = {code.co_qualname: code for code in _codes(compile(source, file, "exec"))}
    before = {function: function.__code__ for function in _functions(module, file)}
    try:
        for function, code in before.items():
            function.__code__ = codes[code.co_qualname]
        yield
    finally:
        for function, code in before.items():
            function.__code__ = code


def _make_sources(edits: Sequence[Edit]) -> dict[ModuleType, str]:
    """Return the source of each module with the ``edits``. Raises Outdated unless each fits in exactly one place."""
    sources: dict[ModuleType, str] = {}
    for edit in edits:
        module = _module_of(edit.file)
        source = sources.get(module) or Path(inspect.getfile(module)).read_text(encoding="utf-8")
        if (count := source.count(edit.condition)) != 1:
            raise Outdated(f"{edit.file} has {edit.condition!r} {count} times, and not once")
        sources[module] = source.replace(edit.condition, edit.instead)
    return sources


@contextlib.contextmanager
def edited(edits: Sequence[Edit]) -> Iterator[None]:
    """Within this block the product has these ``edits``."""
    with contextlib.ExitStack() as stack:
        for module, source in _make_sources(edits).items():
            stack.enter_context(_rewritten(module, source))
        yield
