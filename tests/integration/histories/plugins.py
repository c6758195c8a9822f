# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls the collection's actions and modules in this process, as a worker of Ansible would.

The arguments only get their defaults, since Ansible's validation takes longer than a whole step.
"""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any, NamedTuple, NoReturn

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.dataloader import DataLoader

from .product import import_plugins

type Data = dict[str, Any]

_LOADER = DataLoader()
_TEMPLAR = SimpleNamespace(template=lambda value: value)
"""The interpreter has rendered every value."""


def _with_defaults(spec: Data, arguments: Data) -> Data:
    found = dict(arguments)
    for name, option in spec.items():
        value = found.get(name)
        if value is None:
            found[name] = option.get("default")
        elif option.get("type") == "list" and isinstance(value, str):
            found[name] = [value]
        elif "options" in option and name != "service":
            inner = functools.partial(_with_defaults, option["options"])
            found[name] = list(map(inner, value)) if isinstance(value, list) else inner(value)
    assert len(found) == len(spec), f"unknown options: {found.keys() - spec.keys()}"
    return found


class _Validator:
    def __init__(self, argument_spec: Data, **_rules: object) -> None:
        self._spec = argument_spec

    def validate(self, arguments: Data) -> SimpleNamespace:
        return SimpleNamespace(validated_parameters=_with_defaults(self._spec, arguments), error_messages=[])


class Ending(NamedTuple):
    """The ``result`` of a module, and the ``error`` that it was handling when it ended."""

    result: Data
    error: BaseException | None


class _Exit(BaseException):
    """A module has ended. Like SystemExit, this is no Exception."""


class _Module:
    """Stands in for AnsibleModule. A module reads its ``arguments`` first, so calls may overlap."""

    arguments: Data
    check_mode = False

    def __init__(self, argument_spec: Data, **_rules: object) -> None:
        self.params = _with_defaults(argument_spec, self.arguments)

    def warn(self, _warning: str) -> None:
        pass

    def exit_json(self, **result: object) -> NoReturn:
        raise _Exit(Ending(result, sys.exception()))

    def fail_json(self, **result: object) -> NoReturn:
        self.exit_json(**{**result, "failed": True})


STAND_INS_FOR_ANSIBLE = {AnsibleModule: _Module, ArgumentSpecValidator: _Validator}


def run_module(name: str, arguments: Data) -> Ending:
    """Run the ``main`` of the module with this ``name``."""
    _Module.arguments = arguments
    try:
        import_plugins("modules")[name].main()
    except _Exit as ended:
        return ended.args[0]
    raise AssertionError(f"{name} has ended without a result")


class _Connection:
    """A local connection without options. No command goes through it."""

    transport, become, has_native_async = "local", None, False
    _shell = SimpleNamespace(tmpdir=None)

    def has_option(self, _name: str) -> bool:
        return False

    def exec_command(self, *_arguments: object) -> NoReturn:
        raise AssertionError("an action has used its connection")

    put_file = exec_command


def run_action(name: str, arguments: Data, task_vars: Data, on_host: Callable[[str, Data], Data], caller: Any) -> Data:
    """Run the action with this ``name``.

    ``on_host`` gets the name and the arguments of each module that it sends, and ``caller`` its calls to the servers.
    """

    def execute_module(module_name: str = name, module_args: Data = arguments, **_how: object) -> Data:
        module = module_name.rpartition(".")[2]
        given = {option: value for option, value in module_args.items() if option != "call_id"}
        return on_host(given.pop("module") if module == "node_call" else module, given)

    task = SimpleNamespace(args=arguments, action=name, check_mode=False, async_val=0, delegate_to=None)
    action = import_plugins("action")[name].ActionModule(task, _Connection(), None, _LOADER, _TEMPLAR)
    action._execute_module = execute_module
    action.validate_argument_spec = lambda spec: (None, _with_defaults(spec, task.args))
    action.caller = lambda _task_vars: caller
    return action.run(task_vars=task_vars)
