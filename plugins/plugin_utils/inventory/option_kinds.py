# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which values each option of the roles takes.

An option's type is declared in its role's ``meta/argument_specs.yml``, and Ansible's own validator checks it. Here is
only what that validator cannot say. The specs are read on import, which is once a run: see preload.py.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from functools import lru_cache
from math import isfinite
from typing import Any, Dict, NamedTuple

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.validation import check_type_list

from ...module_utils.addresses import AddressSet
from ...module_utils.node.validation import checker_of
from ...module_utils.planning.waves import sizes_of
from ...module_utils.refusal import Refusal
from ...module_utils.stores.postgres.parameters import hosts_of
from .internal_variables import COLLECTION, read_yaml

Test = Callable[[Any], bool]
Option = Dict[str, Any]
"""An entry of an argument spec."""


class Kind(NamedTuple):
    """A kind of value: what messages call it, its test, and whether a message may show a value that fails.

    A value that ``is_nested`` is a list or a dictionary, and so is given with -e as JSON.
    """

    description: str
    fits: Test
    is_shown: bool = True
    is_nested: bool = False


def _declared_in(*roles: str) -> dict[str, Option]:
    specs = [read_yaml(COLLECTION / "roles" / role / "meta/argument_specs.yml")["argument_specs"] for role in roles]
    return {name: option for spec in specs for entry in spec.values() for name, option in entry["options"].items()}


_OF_A_HANDOVER = _declared_in("atlasdb", "timelock")
OPTION_NAMES = frozenset({*_OF_A_HANDOVER, *_declared_in("timelock_server", "timelock_workflow")})


@lru_cache(maxsize=None)
def _is_valid(value: Any, of_type: str, elements: str | None, choices: tuple[str, ...] | None) -> bool:
    """Whether Ansible takes ``value`` for an option that is declared so. A tuple stands for a list."""
    option = {"type": of_type, "elements": elements, "choices": choices, "required": True}
    given = list(value) if isinstance(value, tuple) else value
    try:
        return not ArgumentSpecValidator({"value": option}).validate({"value": given}).error_messages
    except ArithmeticError:  # inf as an int
        return False


def _validator(option: Option) -> Test:
    declared = option["type"], option.get("elements"), tuple(option.get("choices", ())) or None

    def is_valid(value: Any) -> bool:
        try:
            return _is_valid(tuple(value) if isinstance(value, list) else value, *declared)
        except TypeError:  # It cannot be a key of the cache.
            return _is_valid.__wrapped__(value, *declared)

    return is_valid


def _is_whole(value: Any) -> bool:
    return str(value).isdecimal() and str(value).isascii()


def _is_amount(value: Any) -> bool:
    return not isinstance(value, bool) and isfinite(float(value)) and float(value) >= 0


def _is_text(value: Any) -> bool:
    """A number counts too, since YAML reads a name such as 42 as one."""
    return isinstance(value, (str, int, float)) and not isinstance(value, bool)


def _is_list(value: Any) -> bool:
    """Text with commas counts too, unless it is in brackets, which Ansible would leave in the elements."""
    return isinstance(value, list) or (isinstance(value, str) and not value.strip().startswith("["))


def _is_ports(value: Any) -> bool:
    parts = value.split(",") if isinstance(value, str) else value if isinstance(value, list) else [value]
    return all(_is_whole(str(part).strip()) for part in parts)


def _is_sessions(value: Any) -> bool:
    sessions = value if isinstance(value, list) else [value]
    return not value or all(isinstance(one, Mapping) and {*one} == {"user", "application"} for one in sessions)


def _is_addresses(value: Any) -> bool:
    try:
        AddressSet([str(one) for one in check_type_list(value)])
    except (TypeError, ValueError):
        return False
    return True


def _is_servers(value: Any) -> bool:
    try:
        servers = hosts_of({"hosts": [str(one).strip() for one in check_type_list(value)]})
    except (TypeError, Refusal):
        return False
    return all(re.fullmatch(r"[\w.-]+|[0-9a-fA-F:.]+", host) for host, _port in servers)


def _is_namespaces(value: Any) -> bool:
    named = check_type_list(value) if _is_list(value) else [""]
    return all(_is_text(one) and re.fullmatch(r"[a-z0-9-]+(\.svc\.[a-z0-9.-]+)?", str(one).strip()) for one in named)


def _is_waves(value: Any) -> bool:
    try:
        return bool(sizes_of(value))
    except ValueError:
        return False


def _is_url(value: Any) -> bool:
    return isinstance(value, str) and re.match(r"https?://[^/\s]+", value.strip(), re.IGNORECASE) is not None


def _is_checker(value: Any) -> bool:
    try:
        return isinstance(value, str) and bool(checker_of(value))
    except Refusal:
        return False


def _or_nothing(fits: Test) -> Test:
    return lambda value: value is None or value == "" or fits(value)


_TEXT = Kind("text", _or_nothing(_is_text), is_shown=False)

_OF_A_TYPE = {
    "bool": Kind("true or false", lambda value: True),
    "int": Kind("a whole number from 0 up", _is_whole),
    "float": Kind("a number of seconds", _is_amount),
    "str": _TEXT,
    "path": _TEXT,
    "list": Kind("a list", _is_list, is_nested=True),
    "dict": Kind("a dictionary", lambda value: True, is_shown=False, is_nested=True),
}
"""What a value must be besides valid: Ansible makes text of a list, and a number of true or nan."""

_NARROWER = {
    "atlasdb_health_url": Kind("a URL, such as http://localhost:8080/health", _or_nothing(_is_url), is_shown=False),
    "atlasdb_service_ports": Kind("a list of ports", _is_ports, is_nested=True),
    # 60.0, as a division gives it, counts as whole.
    "atlasdb_start_timeout": Kind("a whole number of seconds", _is_amount),
    "atlasdb_stop_timeout": Kind("a whole number of seconds", _is_amount),
    "atlasdb_kubernetes_watch_seconds": Kind("a whole number of seconds", _is_amount),
    "atlasdb_validate_command": Kind(
        "a command with %s in it, and with all its quotes closed", _or_nothing(_is_checker), is_shown=False
    ),
    "timelock_report_dir": Kind("a folder", lambda value: _is_text(value) and value != ""),
}
"""In place of what ``_OF_A_TYPE`` says."""

_WIDER = {
    "timelock_ignore_sessions": Kind(
        "a list of dictionaries with the keys user and application", _is_sessions, is_nested=True
    ),
    "timelock_kvs_known_clients": Kind(
        "a list of IP addresses or networks", _or_nothing(_is_addresses), is_nested=True
    ),
    "timelock_kvs_poolers": Kind("a list of host:port", _or_nothing(_is_servers), is_shown=False, is_nested=True),
    "timelock_migration": _TEXT,  # The plan judges the choice.
    "timelock_protocol": Kind("http or https", _or_nothing(lambda value: str(value).lower() in ("http", "https"))),
    "timelock_via_kubernetes": Kind("a list of namespaces of Kubernetes", _or_nothing(_is_namespaces), is_nested=True),
    "timelock_waves": Kind("a list of numbers from 1 up", _is_waves, is_nested=True),
}
"""In place of Ansible's validator too, which would refuse some values that work."""

_ABOVE_ZERO = ("atlasdb_start_timeout", "timelock_max_proof_age", "timelock_timeout")
"""Limits that could never be met at 0."""
_SWITCH_OR_NOTHING = ("atlasdb_service_is_new", "timelock_adopt_namespace")

_JUDGED_WHERE_READ = (
    "atlasdb_kvs_new_login", "atlasdb_service_name", "timelock_accept_identity", "timelock_accept_unproven",
    "timelock_client_ssl", "timelock_highest_issued", "timelock_server_urls",
)  # fmt: skip
"""The plan, or the probe of a node, refuses these with codes of their own."""


def kind_of(name: str, option: Option) -> Kind:
    """The kind of the option ``name``, which its role declares as ``option``."""
    if name in _WIDER:
        return _WIDER[name]
    is_valid = _validator(option)
    is_valid(option.get("default"))  # Most nodes have it, and their workers then find it in the cache.
    if "choices" in option:
        return Kind(f"one of {', '.join(option['choices'])}", is_valid)
    kind = _NARROWER.get(name, _OF_A_TYPE[option["type"]])
    may_be_null = option["type"] in ("str", "path", "dict")

    def fits(value: Any) -> bool:
        return (may_be_null if value is None else is_valid(value)) and kind.fits(value)

    if name in _ABOVE_ZERO:
        return Kind(f"{kind.description} above 0", lambda value: fits(value) and float(value) > 0)
    if name in _SWITCH_OR_NOTHING:
        return Kind("true, false or nothing", _or_nothing(fits))
    return kind._replace(fits=fits)


KINDS = {name: kind_of(name, option) for name, option in _OF_A_HANDOVER.items() if name not in _JUDGED_WHERE_READ}
