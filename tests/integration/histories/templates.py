# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The roles' templates and variables. Jinja compiles each expression once, to a plain function of a Scope."""

from __future__ import annotations

import functools
from collections.abc import Mapping
from datetime import UTC, datetime
from types import SimpleNamespace

import jinja2
from ansible.plugins.filter import core, mathstuff
from jinja2 import compiler, nodes

from .product import import_plugins

OMIT = object()


class Undefined(jinja2.ChainableUndefined, jinja2.StrictUndefined):
    """As in Ansible, an attribute of what is undefined is undefined, and any other use is an error."""


ENVIRONMENT = jinja2.Environment(undefined=Undefined)
ENVIRONMENT.filters.update(
    combine=lambda one, other: {**one, **other},
    flatten=core.flatten, regex_replace=core.regex_replace, zip=zip, difference=mathstuff.difference,
    intersect=lambda one, other: [item for item in one if item in other],
)  # fmt: skip
ENVIRONMENT.filters.update(
    (f"atlasdb.timelock.{name}", function)
    for plugin in import_plugins("filter").values()
    for name, function in plugin.FilterModule().filters().items()
)
# The estimates are made from the reports of earlier runs, and a simulated run leaves none.
ENVIRONMENT.filters["atlasdb.timelock.expected_times"] = lambda *_: {"outage_seconds": {}, "lines": []}
ENVIRONMENT.tests.update(
    truthy=bool, falsy=lambda value: not value, failed=lambda result: bool(result.get("failed")),
    succeeded=lambda result: not result.get("failed"), skipped=lambda result: bool(result.get("skipped")),
)  # fmt: skip
GLOBALS = {
    "omit": OMIT, "dict": dict, "range": range, "undef": lambda hint: Undefined(hint=hint),
    "now": lambda utc, fmt: datetime.fromtimestamp(1_800_003_600, UTC).strftime(fmt),
}  # fmt: skip
ASSIGNED = {"hostvars", "ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch", "item"}
"""The variables that change during a run. What depends on none of them is worked out once for each host."""
_MISSING = Undefined(hint="a key is missing")
_TYPED = "atlasdb.timelock.typed"
"""The filter that looks a variable up by its name, for which it needs a context."""
DRAWN = "drawn_number"
"""The variable that takes the place of the filter `random`, so that a history is the same each time."""


def _item(holder, key):
    try:
        return holder[key]
    except (LookupError, TypeError):
        return getattr(holder, key, _MISSING) if isinstance(key, str) else _MISSING


class _Generator(compiler.CodeGenerator):
    """Writes an expression that needs no context of Jinja, since making one costs more than most expressions do."""

    def visit_Name(self, node, frame):
        self.write(f"value_of({node.name!r})")

    def visit_Filter(self, node, frame):
        if node.name == "random":
            self.write(f"value_of({DRAWN!r})")
        elif node.name == _TYPED:
            self.write("typed(Context(resolve=value_of), ")
            self.visit(node.node, frame)
            self.write(")")
        else:
            super().visit_Filter(node, frame)

    def visit_Call(self, node, frame):
        self.write("call(")
        self.visit(node.node, frame)
        self.signature(node, frame)
        self.write(")")


_NAMES = {
    "environment": ENVIRONMENT, "context": ENVIRONMENT.from_string("").new_context(), "item": _item,
    "filters": ENVIRONMENT.filters, "tests": ENVIRONMENT.tests, "str_join": jinja2.runtime.str_join,
    "call": lambda function, *arguments, **named: function(*arguments, **named),
    "typed": ENVIRONMENT.filters[_TYPED], "Context": SimpleNamespace,
}  # fmt: skip


@functools.cache
def _compile_text(text):
    parts = ENVIRONMENT.parse(text).body[0].nodes
    tree = nodes.Output(parts)
    generator, frame = (
        _Generator(ENVIRONMENT, None, None, optimized=False),
        compiler.Frame(nodes.EvalContext(ENVIRONMENT)),
    )
    generator.filters = {node.name: f"filters[{node.name!r}]" for node in tree.find_all(nodes.Filter)}
    generator.tests = {node.name: f"tests[{node.name!r}]" for node in tree.find_all(nodes.Test)}
    generator.visit(parts[0] if len(parts) == 1 else nodes.Concat(parts), frame.soft())
    source = generator.stream.getvalue().replace("environment.getattr", "item").replace("environment.getitem", "item")
    return eval(compile(f"lambda value_of: {source}", text, "eval"), _NAMES)


def compile_value(value):
    """Return a function that renders the YAML ``value``, given one that looks a variable up."""
    if isinstance(value, str) and "{{" in value:
        return _compile_text(value)
    if isinstance(value, dict) and value:
        entries = [(key, compile_value(entry)) for key, entry in value.items()]
        return lambda value_of: {key: entry(value_of) for key, entry in entries}
    if isinstance(value, list) and value:
        entries = [compile_value(entry) for entry in value]
        return lambda value_of: [entry(value_of) for entry in entries]
    return lambda _value_of: value


def compile_variables(variables):
    """Return the compiled value of each of the ``variables``, by name."""
    return {name: compile_value(value) for name, value in (variables or {}).items()}


class Scope:
    """The variables of one task on one host: those of the task, then the host's facts, then those of the roles."""

    __slots__ = ("_changing", "_constants", "_facts", "_of_roles", "_of_task")

    def __init__(self, of_task: Mapping, facts: Mapping, of_roles: Mapping, constants: dict):
        self._of_task, self._facts, self._of_roles, self._constants = of_task, facts, of_roles, constants
        self._changing = 0

    def value_of(self, name):
        """Return the value of the variable ``name``."""
        if name in self._constants:
            return self._constants[name]
        if name in ASSIGNED:
            self._changing += 1
            if name in self._of_task:
                return self._of_task[name](self.value_of)
            if name in self._facts:
                return self._facts[name]
        before = self._changing
        value = self._of_roles[name](self.value_of) if name in self._of_roles else Undefined(name=name)
        if before == self._changing and name not in ASSIGNED:
            self._constants[name] = value
        return value
