# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How an operation is called: by its module, by that module's action, or by a step.

An operation is a function with the options of its module. Its first argument is the caller, which writes the journal
and chooses where the operation runs.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import wraps
from inspect import unwrap
from typing import Any, Callable, NamedTuple, TypeVar, cast

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..proofs import REASONS, require_reason
from ..refusal import Refusal

Result = dict[str, Any]
"""What a module returns, by the keys of its documentation."""

Operation = Callable[..., Result]
_Function = TypeVar("_Function", bound=Operation)


def went_wrong(result: Result) -> bool:
    """Whether the module failed or its host was unreachable."""
    return bool(result.get("failed") or result.get("unreachable"))


class Failed(Exception):
    """An operation has failed, with this result."""

    def __init__(self, result: Result) -> None:
        super().__init__(result.get("msg"))
        self.result = result


class Call(NamedTuple):
    """An operation with its arguments. ``step`` is the step that the journal names, if that is not the current one."""

    function: Operation
    validator: ArgumentSpecValidator
    arguments: Result
    step: str | None = None

    @property
    def module(self) -> str:
        return self.function.__name__

    def run(self, check_mode: bool) -> Result:
        """Check the arguments as a module's are, and run the operation in this process."""
        validated = self.validator.validate(self.arguments)
        if validated.error_messages:
            return {"failed": True, "changed": False, "msg": f"{self.module}: {validated.errors.msg}"}
        return _run(self.function, validated.validated_parameters, check_mode)


def _run(function: Operation, params: Result, check_mode: bool) -> Result:
    """The result of ``function`` itself, for valid ``params``. A refusal becomes a failed result, never a traceback."""
    try:
        for name in REASONS:
            require_reason(name, params.get(name))
        return function(Caller(check_mode), **params)
    except Refusal as refusal:
        return refusal.result()
    except ValueError as error:
        return {"failed": True, "changed": False, "msg": str(error)}


@dataclass
class Caller:
    """Runs operations in this process, without a journal."""

    check_mode: bool = False

    def perform(self, call: Call) -> Result:
        """The result of ``call``, also if it has failed."""
        return call.run(self.check_mode)


def operation(argument_spec: dict, **rules: Any) -> Callable[[_Function], _Function]:
    """Have each call of a function go through its caller. The function then raises Failed in place of a Refusal.

    ``rules`` are AnsibleModule's own, such as ``required_if``. An argument that is None counts as left out.
    """

    def decorate(function: _Function) -> _Function:
        @wraps(function)
        def call(caller: Caller, /, **arguments: Any) -> Result:
            given = {name: value for name, value in arguments.items() if value is not None}
            result = caller.perform(Call(function, ArgumentSpecValidator(argument_spec, **rules), given))
            if went_wrong(result):
                raise Failed(result)
            return result

        return cast(_Function, call)

    return decorate


def attempt(function: Operation, params: Result, caller: Caller) -> Result:
    """The result of an operation with a module's ``params``, also if it has failed."""
    try:
        return function(caller, **params)
    except Failed as failed:
        return failed.result


def run_module(argument_spec: dict, function: Operation, **rules: Any) -> None:
    """Run an operation as an Ansible module. Its action has written the journal, and Ansible checks the arguments."""
    module = AnsibleModule(argument_spec=argument_spec, supports_check_mode=True, **rules)
    result = _run(unwrap(function), module.params, module.check_mode)
    if result.pop("failed", False):
        module.fail_json(**result)
    module.exit_json(**result)
