# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edits the product in memory: takes code out, and notes which guards decide something in a history.

A guard *decides* if it raises, or is a condition that comes out otherwise than what would stand in its place. Any other
guard has only *run*, such as a write to the record or a margin. Whether that has mattered is not known.
"""

from __future__ import annotations

import ast
import collections
import contextlib
from pathlib import Path
from typing import NamedTuple

from support.of_the_tests.without_guards import module_of, rewritten


class Seen(NamedTuple):
    """The names of the guards that have ``decided``, and of those that have ``run``."""

    decided: frozenset
    run: frozenset


class _Watch:
    """What the watched code calls. A guard that was entered more often than left has raised."""

    def __init__(self):
        self.unfinished, self.differed, self.run = collections.Counter(), set(), set()

    def enter(self, name):
        self.unfinished[name] += 1
        return name

    def leave(self, name, value=None):
        self.unfinished[name] -= 1
        return value

    def leave_acting(self, name, value=None):
        self.run.add(name)
        return self.leave(name, value)

    def compare(self, name, value, instead):
        if bool(value) != bool(instead()):
            self.differed.add(name)
        return self.leave(name, value)


_WATCH = _Watch()


def take_seen():
    """Return what the guards have done since the last call."""
    seen = Seen(frozenset({*_WATCH.differed, *+_WATCH.unfinished}), frozenset(_WATCH.run))
    _WATCH.__init__()
    return seen


def _find_difference(original, edited):
    """Return the smallest statement or expression of ``original`` that ``edited`` has changed, and its new form."""
    ours, theirs = (list(ast.iter_child_nodes(node)) for node in (original, edited))
    if type(original) is type(edited) and len(ours) == len(theirs):
        changed = [pair for pair in zip(ours, theirs, strict=True) if ast.dump(pair[0]) != ast.dump(pair[1])]
        if len(changed) == 1 and (inner := _find_difference(*changed[0])):
            return inner
    return (original, edited) if isinstance(original, ast.stmt | ast.expr) else None


def _is_condition(node, instead):
    """Return whether only the truth of ``node`` and of what stands there ``instead`` matters."""
    is_verdict = isinstance(instead, ast.Constant) and instead.value in (True, False, None)
    is_test = isinstance(node, ast.BoolOp | ast.Compare) or isinstance(instead, ast.BoolOp | ast.Compare)
    return is_test or (is_verdict and not isinstance(node, ast.Constant))


class _Watching(ast.NodeTransformer):
    """Surrounds the code of each guard with calls of the watch. ``guards`` has their names and edits, by node."""

    def __init__(self, guards):
        self._guards = guards

    def visit(self, node):
        written, node = node, self.generic_visit(node)
        for name, instead in self._guards.get(written, ()):
            node = self._surround(node, name, instead, _is_condition(written, instead))
        return node

    def _surround(self, node, name, instead, is_condition):
        # A function whose name has this word does nothing but raise.
        leave = "leave" if "require_" in ast.unparse(node) else "leave_acting"
        if isinstance(node, ast.stmt):
            block = ast.parse(f"if _watch.enter({name!r}):\n    _watch.{leave}({name!r})").body[0]
            block.body.insert(0, node)
            return block
        call = ast.parse(f"_watch.{leave}(_watch.enter({name!r}), 0, lambda: 0)", mode="eval").body
        call.args[1], call.args[2].body = node, instead
        if is_condition:
            call.func.attr = "compare"
        else:
            del call.args[2]
        return call


def _watch_in(source, guards):
    tree, by_node = ast.parse(source), collections.defaultdict(list)
    for name, guard in guards.items():
        if source.count(guard.condition) == 1:
            node, instead = _find_difference(tree, ast.parse(source.replace(guard.condition, guard.instead)))
            by_node[node].append((name, instead))
    return ast.fix_missing_locations(_Watching(by_node).visit(tree))


@contextlib.contextmanager
def edited(edits, watched=None):
    """Within this block the product has these ``edits``. Without any, the files of the ``watched`` guards are changed.

    The ``watched`` guards, by name, are noted for ``take_seen`` in each file that is changed.
    """
    with contextlib.ExitStack() as stack:
        for file in {edit.file for edit in edits or watched.values()}:
            module = module_of(file)
            source = Path(module.__file__).read_text(encoding="utf-8")
            for edit in (edit for edit in edits if edit.file == file):
                assert source.count(edit.condition) == 1, edit
                source = source.replace(edit.condition, edit.instead)
            guards = {name: guard for name, guard in (watched or {}).items() if guard.file == file}
            module._watch = _WATCH
            stack.enter_context(rewritten(module, _watch_in(source, guards)))
        yield
