# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options of the roles whose values cannot be what they must be. Most are first used while the service is down, so the
look at a node asks for all of them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from math import isfinite

from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible.module_utils.common.validation import check_type_int
from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.atlasdb.timelock.plugins.module_utils.ansible_errors import do_for
from ansible_collections.atlasdb.timelock.plugins.module_utils.planning.waves import sizes_of
from ansible_collections.atlasdb.timelock.plugins.module_utils.printable import printable
from ansible_collections.atlasdb.timelock.plugins.module_utils.refusal import Refusal
from jinja2 import UndefinedError


def _is_bool(value) -> bool:
    try:
        boolean(value)
    except TypeError:
        return False
    return True


def _is_whole(value) -> bool:
    return not isinstance(value, bool) and str(value).isdecimal() and str(value).isascii()


def _is_whole_seconds(value) -> bool:
    """As a module takes it, which the 60.0 of a division is whole for."""
    try:
        return not isinstance(value, bool) and check_type_int(value) >= 0
    except TypeError:
        return False


def _is_seconds(value) -> bool:
    try:
        return not isinstance(value, bool) and isfinite(float(value)) and float(value) >= 0
    except (TypeError, ValueError):
        return False


def _is_sessions(value) -> bool:
    sessions = value if isinstance(value, list) else [value]
    return not value or all(isinstance(one, Mapping) for one in sessions)


def _is_list(value) -> bool:
    """Also text with commas, but not that of a list, whose brackets Ansible would take for parts of its elements."""
    return isinstance(value, list) or (isinstance(value, str) and not value.strip().startswith("["))


def _is_dictionary(value) -> bool:
    """Also text that a module takes for one."""
    return isinstance(value, (Mapping, str))


def _is_text(value) -> bool:
    """Also a number, as the unit 42 is one to YAML."""
    return isinstance(value, (str, int, float)) and not isinstance(value, bool)


def _is_waves(value) -> bool:
    try:
        return bool(sizes_of(value))
    except ValueError:
        return False


def _is_url(value) -> bool:
    return isinstance(value, str) and re.match(r"https?://[^/\s]+", value.strip(), re.IGNORECASE) is not None


def _or_nothing(fits: Callable) -> Callable:
    """Of what the inventory may name and leave empty, which is the default then."""
    return lambda value: value is None or value == "" or fits(value)


def _is_ports(value) -> bool:
    parts = value.split(",") if isinstance(value, str) else value if isinstance(value, list) else [value]
    return all(_is_whole(part.strip() if isinstance(part, str) else part) for part in parts)


_DICTIONARY, _TEXT, _URL = "a dictionary", "text", "a URL, such as http://localhost:8080/health"
_MAY_HOLD_SECRETS = (_DICTIONARY, _TEXT, _URL)
_MANAGERS = ("systemd", "sysvinit", "sls", "command")

KINDS = {
    "true or false": (
        _is_bool,
        (
            "atlasdb_stop_kill", "timelock_fresh", "timelock_lost", "timelock_pipelining", "timelock_repair",
            "timelock_skip_refused", "timelock_validate_certs",
        ),
    ),
    "true, false or nothing": (_or_nothing(_is_bool), ("atlasdb_service_is_new", "timelock_adopt_namespace")),
    "a whole number from 0 up": (
        _is_whole,
        (
            "timelock_history_hours", "timelock_max_failed_services", "timelock_port", "timelock_reverse_margin",
            "timelock_side_by_side",
        ),
    ),
    "a whole number of seconds": (_is_whole_seconds, ("atlasdb_start_timeout", "atlasdb_stop_timeout")),
    "a number of seconds": (
        _is_seconds,
        (
            "timelock_idle_seconds", "timelock_max_proof_age", "timelock_quiet_seconds", "timelock_session_wait",
            "timelock_timeout", "timelock_window_limit", "atlasdb_restart_seconds",
        ),
    ),
    "a list of dictionaries": (_is_sessions, ("timelock_ignore_sessions",)),
    "a list of numbers from 1 up": (_is_waves, ("timelock_waves",)),
    "a list of ports": (_is_ports, ("atlasdb_service_ports",)),
    "a list": (_is_list, ("atlasdb_config_harmless_keys", "atlasdb_library_paths")),
    "a list or nothing": (_or_nothing(_is_list), ("timelock_kvs_known_clients",)),
    _DICTIONARY: (_or_nothing(_is_dictionary), ("atlasdb_kvs_overrides",)),
    _URL: (_or_nothing(_is_url), ("atlasdb_health_url",)),
    f"one of {', '.join(_MANAGERS)}": (_or_nothing(_MANAGERS.__contains__), ("atlasdb_service_manager",)),
    "a folder": (lambda value: _is_text(value) and value != "", ("timelock_report_dir",)),
    _TEXT: (
        _or_nothing(_is_text),
        (
            "atlasdb_after_start_tasks", "atlasdb_before_stop_tasks", "atlasdb_config_path", "atlasdb_config_root",
            "atlasdb_config_template", "atlasdb_pid_file", "atlasdb_runtime_config_path",
            "atlasdb_runtime_config_root", "atlasdb_service_unit", "atlasdb_start_command",
            "atlasdb_stop_command", "atlasdb_version", "timelock_ca_path", "timelock_client_cert",
            "timelock_client_key", "timelock_client_log", "timelock_context_path", "timelock_delegate",
            "timelock_migration", "timelock_plan_file", "timelock_protocol", "timelock_rename_to",
            "timelock_server_version", "timelock_status_file", "timelock_take_over_run", "timelock_via",
        ),
    ),
}  # fmt: skip
"""What an option must be, in words and as a test, and those that must."""

_DO = "Correct it."
_AS_JSON = """Correct it. A list or a dictionary is given with -e as JSON: -e '{"NAME": [...]}'."""


OF_THE_PLAN = (
    "timelock_fresh", "timelock_history_hours", "timelock_lost", "timelock_repair", "timelock_skip_refused",
    "timelock_timeout", "timelock_validate_certs", "timelock_ca_path", "timelock_client_cert", "timelock_client_key",
    "timelock_rename_to", "timelock_server_version", "timelock_take_over_run", "timelock_waves",
    "timelock_report_dir", "timelock_side_by_side",
)  # fmt: skip
"""Those that the plan of the whole fleet needs itself."""


def unread(error: Exception) -> str:
    """Why a variable cannot be read. Within a template Ansible gives one that is undefined, or has that in it; what is
    wrong stands behind the error of whoever uses it."""
    said = error.__cause__ if isinstance(error, UndefinedError) and error.__cause__ else error
    return printable(" ".join(str(said).split())).rstrip(".")


def refuse_options(variables: Mapping, value_of: Callable, only: tuple[str, ...] | None = None) -> None:
    """Raise Refusal ``inventory-vars-invalid`` for those ``variables`` that are options, and cannot be used;
    ``value_of`` gives what one says. With ``only``, of no others than these.
    """
    wrong, do = [], _DO
    for words, (fits, names) in KINDS.items():
        for name in names if only is None else set(names).intersection(only):
            if name not in variables:
                continue
            try:
                if not fits(value := value_of(variables[name])):
                    shown = "" if words in _MAY_HOLD_SECRETS else f"{value!r}, which is "
                    wrong.append(f"{name} is {shown}not {words}")
                    do = _AS_JSON if words.startswith(("a list", _DICTIONARY)) else do
            except (AnsibleError, UndefinedError) as error:
                # Of a node's own options the modules have the defaults.
                if not (isinstance(error, AnsibleValueOmittedError) and name.startswith("atlasdb_")):
                    said = unread(error)
                    wrong.append(f"{name} cannot be read: {said}")
                    do = do_for({"msg": f"template: {said}"})
    if wrong:
        raise Refusal("inventory-vars-invalid", f"{'; '.join(sorted(wrong))}.", do)
