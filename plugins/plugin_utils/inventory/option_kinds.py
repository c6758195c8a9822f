# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks for the value of each option of the collection's roles.

An option's type is declared in its role's ``meta/argument_specs.yml``, and Ansible's own validator checks it. Here is
only what that validator cannot say.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from functools import cache
from math import isfinite
from typing import Any, NamedTuple

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.common.validation import check_type_list

from ...module_utils.addresses import AddressSet
from ...module_utils.node.validation import parse_validate_command
from ...module_utils.planning.waves import sizes_of
from ...module_utils.refusal import Refusal
from ...module_utils.stores.postgres.parameters import parse_kvs_hosts
from .option_types import HANDOVER_OPTIONS, OPTIONS, OptionSpec

ValueCheck = Callable[[Any], bool]


class ValueKind(NamedTuple):
    """The rule for a role option's value: a description, a validator, and whether a rejected value may be printed."""

    description: str
    accepts: ValueCheck
    may_show_value: bool = True
    is_nested: bool = False


OPTION_NAMES = frozenset(OPTIONS)


@cache
def _passes_ansible_validation(value: Any, of_type: str, elements: str | None, choices: tuple[str, ...] | None) -> bool:
    """Return whether Ansible's argument validator accepts ``value`` for the given type, elements and choices.

    A tuple stands for a list.
    """
    option = {"type": of_type, "elements": elements, "choices": choices, "required": True}
    given = list(value) if isinstance(value, tuple) else value
    try:
        return not ArgumentSpecValidator({"value": option}).validate({"value": given}).error_messages
    except ArithmeticError:  # inf as an int
        return False


def _build_option_validator(option: OptionSpec) -> ValueCheck:
    declared = option["type"], option.get("elements"), tuple(option.get("choices", ())) or None

    def is_valid(value: Any) -> bool:
        try:
            return _passes_ansible_validation(tuple(value) if isinstance(value, list) else value, *declared)
        except TypeError:  # It cannot be a key of the cache.
            return _passes_ansible_validation.__wrapped__(value, *declared)

    return is_valid


def _is_whole_number(value: Any) -> bool:
    return str(value).isdecimal() and str(value).isascii()


def _is_non_negative_number(value: Any) -> bool:
    return not isinstance(value, bool) and isfinite(float(value)) and float(value) >= 0


def _is_text_or_number(value: Any) -> bool:
    """Return whether ``value`` is a string or a number. YAML reads a name such as 42 as a number."""
    return isinstance(value, (str, int, float)) and not isinstance(value, bool)


def _is_list_or_comma_string(value: Any) -> bool:
    """Return whether ``value`` is a list, or a string that Ansible can split at its commas.

    A string in brackets does not count, since Ansible would leave them in the elements.
    """
    return isinstance(value, list) or (isinstance(value, str) and not value.strip().startswith("["))


def _is_port_list(value: Any) -> bool:
    parts = value.split(",") if isinstance(value, str) else value if isinstance(value, list) else [value]
    return all(_is_whole_number(str(part).strip()) for part in parts)


def _is_session_filter_list(value: Any) -> bool:
    sessions = value if isinstance(value, list) else [value]
    return not value or all(isinstance(entry, Mapping) and {*entry} == {"user", "application"} for entry in sessions)


def _is_ip_or_network_list(value: Any) -> bool:
    try:
        AddressSet([str(address) for address in check_type_list(value)])
    except (TypeError, ValueError):
        return False
    return True


def _is_host_port_list(value: Any) -> bool:
    try:
        servers = parse_kvs_hosts({"hosts": [str(server).strip() for server in check_type_list(value)]})
    except (TypeError, Refusal):
        return False
    return all(re.fullmatch(r"[\w.-]+|[0-9a-fA-F:.]+", host) for host, _port in servers)


def _is_kubernetes_namespace_list(value: Any) -> bool:
    names = check_type_list(value) if _is_list_or_comma_string(value) else [""]
    return all(
        _is_text_or_number(name) and re.fullmatch(r"[a-z0-9-]+(\.svc\.[a-z0-9.-]+)?", str(name).strip())
        for name in names
    )


def _is_wave_size_list(value: Any) -> bool:
    try:
        return bool(sizes_of(value))
    except ValueError:
        return False


def _is_http_url(value: Any) -> bool:
    return isinstance(value, str) and re.match(r"https?://[^/\s]+", value.strip(), re.IGNORECASE) is not None


def _is_valid_validate_command(value: Any) -> bool:
    try:
        return isinstance(value, str) and bool(parse_validate_command(value))
    except Refusal:
        return False


def _also_accept_empty(check: ValueCheck) -> ValueCheck:
    return lambda value: value is None or value == "" or check(value)


_TEXT_KIND = ValueKind("text", _also_accept_empty(_is_text_or_number), may_show_value=False)

_KINDS_BY_TYPE = {
    "bool": ValueKind("true or false", lambda value: True),
    "int": ValueKind("a whole number from 0 up", _is_whole_number),
    "float": ValueKind("a number of seconds", _is_non_negative_number),
    "str": _TEXT_KIND,
    "path": _TEXT_KIND,
    "list": ValueKind("a list", _is_list_or_comma_string, is_nested=True),
    "dict": ValueKind("a dictionary", lambda value: True, may_show_value=False, is_nested=True),
}
"""The extra check for each declared type, on top of Ansible's validator.

Ansible makes text of a list, and a number of true or nan.
"""

_STRICTER_KINDS = {
    "atlasdb_health_url": ValueKind(
        "a URL, such as http://localhost:8080/health", _also_accept_empty(_is_http_url), may_show_value=False
    ),
    "atlasdb_service_ports": ValueKind("a list of ports", _is_port_list, is_nested=True),
    # 60.0, as a division gives it, counts as whole.
    "atlasdb_start_timeout": ValueKind("a whole number of seconds", _is_non_negative_number),
    "atlasdb_stop_timeout": ValueKind("a whole number of seconds", _is_non_negative_number),
    "atlasdb_kubernetes_watch_seconds": ValueKind("a whole number of seconds", _is_non_negative_number),
    "atlasdb_validate_command": ValueKind(
        "a command with %s in it, and with all its quotes closed",
        _also_accept_empty(_is_valid_validate_command),
        may_show_value=False,
    ),
    "timelock_report_dir": ValueKind("a folder", lambda value: _is_text_or_number(value) and value != ""),
}
"""The options that have a check of their own, in place of the extra check for their declared type."""

_LENIENT_KINDS = {
    "timelock_ignore_sessions": ValueKind(
        "a list of dictionaries with the keys user and application", _is_session_filter_list, is_nested=True
    ),
    "timelock_kvs_known_clients": ValueKind(
        "a list of IP addresses or networks", _also_accept_empty(_is_ip_or_network_list), is_nested=True
    ),
    "timelock_kvs_poolers": ValueKind(
        "a list of host:port", _also_accept_empty(_is_host_port_list), may_show_value=False, is_nested=True
    ),
    "timelock_migration": _TEXT_KIND,  # The plan judges the choice.
    "timelock_protocol": ValueKind(
        "http or https", _also_accept_empty(lambda value: str(value).lower() in ("http", "https"))
    ),
    "timelock_via_kubernetes": ValueKind(
        "a list of namespaces of Kubernetes", _also_accept_empty(_is_kubernetes_namespace_list), is_nested=True
    ),
    "timelock_waves": ValueKind("a list of numbers from 1 up", _is_wave_size_list, is_nested=True),
}
"""The options whose own check replaces Ansible's validator, which would refuse some values that work."""

_POSITIVE_OPTIONS = ("atlasdb_start_timeout", "timelock_max_proof_age", "timelock_timeout")
"""The options that must be above 0, since they are time limits that could never be met at 0."""
_OPTIONAL_BOOLEAN_OPTIONS = ("atlasdb_service_is_new", "timelock_adopt_namespace")

_OPTIONS_CHECKED_ELSEWHERE = (
    "atlasdb_kvs_new_login", "atlasdb_service_name", "timelock_accept_identity", "timelock_accept_unproven",
    "timelock_accept_jump", "timelock_accept_old_namespace", "timelock_accept_start_risk", "timelock_client_ssl",
    "timelock_highest_issued", "timelock_server_urls",
)  # fmt: skip
"""The options that are not checked here, since the plan or a node's inspection refuses them with codes of their own."""


def build_value_kind(name: str, option: OptionSpec) -> ValueKind:
    """Return the validator and the description of valid values for the role option ``name``, declared as ``option``."""
    if name in _LENIENT_KINDS:
        return _LENIENT_KINDS[name]
    is_valid = _build_option_validator(option)
    is_valid(option.get("default"))  # Most nodes have it, and their workers then find it in the cache.
    if "choices" in option:
        return ValueKind(f"one of {', '.join(option['choices'])}", is_valid)
    kind = _STRICTER_KINDS.get(name, _KINDS_BY_TYPE[option["type"]])
    may_be_null = option["type"] in ("str", "path", "dict")

    def accepts(value: Any) -> bool:
        return (may_be_null if value is None else is_valid(value)) and kind.accepts(value)

    if name in _POSITIVE_OPTIONS:
        return ValueKind(f"{kind.description} above 0", lambda value: accepts(value) and float(value) > 0)
    if name in _OPTIONAL_BOOLEAN_OPTIONS:
        return ValueKind("true, false or nothing", _also_accept_empty(accepts))
    return kind._replace(accepts=accepts)


KINDS_BY_OPTION = {
    name: build_value_kind(name, option)
    for name, option in HANDOVER_OPTIONS.items()
    if name not in _OPTIONS_CHECKED_ELSEWHERE
}
