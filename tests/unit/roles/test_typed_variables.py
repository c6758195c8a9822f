# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each boolean and numeric variable of the roles means the same as text, as -e gives it, wherever it is read.

The variables are taken from the argument specs, so a new one is covered without a line here.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator

import jinja2
import pytest
from ansible.config.manager import ensure_type
from ansible.module_utils.common.yaml import yaml_load
from ansible.parsing.splitter import parse_kv
from ansible_collections.atlasdb.timelock.plugins.filter.fleet import fleet_nodes
from ansible_collections.atlasdb.timelock.plugins.filter.options import typed
from ansible_collections.atlasdb.timelock.plugins.plugin_utils.inventory.option_types import OPTIONS, read_option
from ansible_collections.atlasdb.timelock.tests.unit.sources import PLUGINS, ROOT, parse_nodes
from jinja2.nativetypes import NativeEnvironment

VALUES_BY_TEXT = {
    "bool": {"false": False, "No": False, "0": False, "n": False, "True": True, "yes": True, "1": True, "y": True},
    "int": {"7": 7, "0": 0, "60.0": 60, str(2**63 + 1): 2**63 + 1},
    "float": {"7": 7, "0": 0, "0.5": 0.5},
    "list of int": {"7": [7], "1,5": [1, 5], "'1, 5'": [1, 5]},
}
KINDS = {
    name: kind
    for name, option in OPTIONS.items()
    if (kind := f"list of {option['elements']}" if option["type"] == "list" else option["type"])
    not in ("str", "path", "dict", "list of str", "list of path", "list of dict")
}
"""The kind of each variable that is more than text. A kind that is new here fails the tests."""
BOOLEANS = [name for name, kind in KINDS.items() if kind == "bool"]
PIPELINING = "{{ timelock_pipelining | default(true) }}"
"""The playbooks hand this variable to Ansible's own setting, and nothing else reads it."""
CONDITIONS = ("when", "until", "failed_when", "changed_when", "that")
CONVERTERS = ("convert_option", "read_option", "to_boolean")


def read_in_template(name, variables):
    """Return the value that the filter gives a template for the variable ``name``."""
    environment = NativeEnvironment()
    environment.filters["typed"] = typed
    return environment.compile_expression(f"{name!r} | typed", undefined_to_none=False)(variables)


@pytest.mark.parametrize("name", KINDS)
def test_text_after_e_becomes_the_value_that_it_spells(name):
    for text, value in VALUES_BY_TEXT[KINDS[name]].items():
        variables = parse_kv(f"{name}={text}")
        assert isinstance(variables[name], str)
        assert repr(read_in_template(name, variables)) == repr(read_option(variables, name)) == repr(value)
        assert repr(read_in_template(name, {name: value})) == repr(value)


@pytest.mark.parametrize("name", KINDS)
def test_a_variable_without_a_value_has_its_default(name):
    for nothing in (None, ""):
        assert read_in_template(name, {name: nothing}) == read_option({}, name) == OPTIONS[name]["default"]
    assert isinstance(read_in_template(name, {}), jinja2.Undefined)


@pytest.mark.parametrize("name", BOOLEANS)
def test_a_misspelt_boolean_switches_nothing(name):
    assert read_option({name: "flase"}, name) is OPTIONS[name]["default"]


@pytest.mark.parametrize("text", ["30s", "inf", "nan"])
def test_text_that_is_no_number_is_left_for_the_plan_or_the_module_to_refuse(text):
    assert read_option({"timelock_timeout": text}, "timelock_timeout") == text


def test_ansible_reads_the_text_of_timelock_pipelining_as_the_roles_would():
    assert {text: ensure_type(text, "boolean") for text in VALUES_BY_TEXT["bool"]} == VALUES_BY_TEXT["bool"]


def iterate_templates(part, key=None) -> Iterator[str]:
    """Yield each template in a ``part`` of a YAML file, and each condition as a template."""
    if isinstance(part, dict):
        for own_key, value in part.items():
            yield from iterate_templates(value, own_key)
    elif isinstance(part, list):
        for value in part:
            yield from iterate_templates(value, key)
    elif isinstance(part, str):
        yield f"{{{{ {part} }}}}" if key in CONDITIONS else part


def list_templates():
    """Return each template of the playbooks and roles, with its file."""
    files = [*ROOT.glob("playbooks/*.yml"), *ROOT.glob("roles/**/*.yml")]
    in_yaml = [(file, text) for file in files for text in iterate_templates(yaml_load(file.read_bytes()))]
    whole = [(file, file.read_text(encoding="utf-8")) for file in ROOT.glob("roles/*/templates/*")]
    return [(file, text) for file, text in (*in_yaml, *whole) if "{" in text]


def list_unconverted(template: jinja2.nodes.Template) -> list[str]:
    """Return the variables that the ``template`` reads without the filter, as its own or as another host's."""
    filters = template.find_all(jinja2.nodes.Filter)
    converted = [id(one.node) for one in filters if one.name == "atlasdb.timelock.typed"]
    read = [node.name for node in template.find_all(jinja2.nodes.Name)]
    read += [node.attr for node in template.find_all(jinja2.nodes.Getattr)]
    read += [node.value for node in template.find_all(jinja2.nodes.Const) if id(node) not in converted]
    return [name for name in read if name in KINDS]


def test_no_playbook_or_role_reads_such_a_variable_without_the_filter():
    found = [
        f"{file.relative_to(ROOT)}: write '{name}' | atlasdb.timelock.typed"
        for file, text in list_templates()
        for name in list_unconverted(jinja2.Environment().parse(text))
        if text != PIPELINING
    ]
    assert found == []


def test_the_filter_is_given_only_variables_that_it_can_convert():
    for _file, text in list_templates():
        for one in jinja2.Environment().parse(text).find_all(jinja2.nodes.Filter):
            assert one.name != "atlasdb.timelock.typed" or one.node.value in KINDS, text


def list_keys_read(nodes: list[ast.AST]) -> list[ast.expr]:
    """Return the expressions by which the code with these ``nodes`` looks something up, outside of a converter."""
    calls = [node for node in nodes if isinstance(node, ast.Call)]
    converters = [call for call in calls if isinstance(call.func, ast.Name) and call.func.id in CONVERTERS]
    converted = [inner for call in converters for inner in ast.walk(call)]
    keys = [node.slice for node in nodes if isinstance(node, ast.Subscript)]
    keys += [argument for call in calls for argument in list_possible_keys(call)]
    return [key for key in keys if key not in converted]


def list_possible_keys(call: ast.Call) -> list[ast.expr]:
    """Return the arguments of ``get``, or those after a first one, which may be a host's variables."""
    return call.args if isinstance(call.func, ast.Attribute) and call.func.attr == "get" else call.args[1:]


def test_no_plugin_reads_such_a_variable_without_converting_it():
    found = [
        f"{path.relative_to(ROOT)}:{key.lineno}: use read_option for {key.value}"
        for path in PLUGINS
        for key in list_keys_read(list(parse_nodes(path)))
        if isinstance(key, ast.Constant) and key.value in KINDS
    ]
    assert found == []


def test_nodes_that_spell_a_boolean_differently_do_not_disagree():
    hostvars = {"one": {"atlasdb_service_is_new": "yes"}, "other": {"atlasdb_service_is_new": True}}
    one, other = fleet_nodes(hostvars, hostvars)
    assert one["variables"] == other["variables"] and one["is_new"] is other["is_new"] is True
