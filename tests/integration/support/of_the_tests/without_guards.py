# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A plugin of pytest that runs the tests of each guard without that guard, all in one process.

The functions of a file get other code in memory for that time. Guards and outcomes are files in the folder `--guards`.
"""

from __future__ import annotations

import contextlib
import functools
import importlib
import inspect
import json
import os
from collections.abc import Iterator
from pathlib import Path
from types import CodeType, FunctionType, ModuleType

import pytest
from hypothesis import Phase, settings

GUARDS_FILE, NOTICED_FILE = "guards.json", "noticed.json"


def module_of(file: str) -> ModuleType:
    """The module of a file that is named from plugins/module_utils."""
    name = os.path.normpath(f"module_utils/{file}").removesuffix(".py").replace("/", ".")
    return importlib.import_module(f"ansible_collections.atlasdb.timelock.plugins.{name}")


def _functions(holder: ModuleType | type, file: str) -> Iterator[FunctionType]:
    for value in vars(holder).values():
        if isinstance(value, type) and value.__module__ == holder.__name__:
            yield from _functions(value, file)
        inner = value.fget if isinstance(value, property) else getattr(value, "func", value)
        if callable(inner) or isinstance(inner, classmethod):
            inner = inspect.unwrap(inner)
        if isinstance(inner, FunctionType) and inner.__code__.co_filename == file:
            yield inner


def _codes(code: CodeType) -> Iterator[CodeType]:
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield inner
            yield from _codes(inner)


@contextlib.contextmanager
def rewritten(module: ModuleType, source: str) -> Iterator[None]:
    """The functions of ``module`` do what ``source`` says, for whoever has imported them."""
    codes = {code.co_qualname: code for code in _codes(compile(source, module.__file__, "exec"))}
    before = {function: function.__code__ for function in _functions(module, module.__file__)}
    try:
        for function, code in before.items():
            function.__code__ = codes[code.co_qualname]
        yield
    finally:
        for function, code in before.items():
            function.__code__ = code


def selects(test: str, item: str) -> bool:
    """Whether ``test``, as pytest's command line takes it, is or has ``item``."""
    return item == test or item.startswith((f"{test}::", f"{test}[", f"{test}/"))


class Runner:
    """Runs tests as often as it is asked, and keeps the fixtures of the session."""

    def __init__(self, session: pytest.Session):
        self._session = session
        self._failed = False
        session.config.pluginmanager.register(self)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._failed |= report.when != "teardown" and report.failed

    def fails(self, item: pytest.Item) -> bool:
        self._failed = False
        item.ihook.pytest_runtest_protocol(item=item, nextitem=self._session)
        return self._failed


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--guards", type=Path)


def pytest_collection() -> None:
    """Any failing example will do: the search for the smallest one takes seconds."""
    settings.register_profile("unshrunk", settings(), phases=(Phase.explicit, Phase.generate))
    settings.load_profile("unshrunk")


def pytest_runtestloop(session: pytest.Session) -> bool:
    """Notes for each guard the first test that fails without it, and passes with it; None if there is none."""
    folder, runner, noticed = session.config.getoption("guards"), Runner(session), {}
    fails_with_guards = functools.cache(runner.fails)
    for name, (file, condition, test, instead) in json.loads((folder / GUARDS_FILE).read_text()).items():
        module = module_of(file)
        items = [item for item in session.items if selects(test, f"tests/{item.nodeid}")]
        with rewritten(module, Path(module.__file__).read_text().replace(condition, instead)):
            failing = next(filter(runner.fails, items), None)
        noticed[name] = failing.nodeid if failing and not fails_with_guards(failing) else None
    (folder / NOTICED_FILE).write_text(json.dumps(noticed))
    return True
