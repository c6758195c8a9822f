# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests a PostgreSQL login by the route that a node takes: through its poolers, under the rules for its address."""

from __future__ import annotations

import codecs
import contextlib
import os
import ssl

from ansible.module_utils.basic import AnsibleModule

from ...addresses import resolve_in_order, split
from ...printable import brief
from ...snapshot import LoginTestResult
from ..commands.as_service import ExecutionContext, RunAsServiceError, run_in_container, run_in_service_context
from ..commands.program import variables_of
from ..processes.java import may_prefer_ipv6
from ..processes.procfs import Processes, descendants
from ..processes.sockets import endpoint
from .client import (
    APPLICATION_NAME,
    LoginDenied,
    LoginInconclusive,
    LoginParameters,
    NoConnection,
    PasswordRejected,
    query_first_row,
)

_TIMEOUT_SECONDS = 120
_DEFAULT_CERTIFICATE = ".postgresql/postgresql.crt"
_IDENTITY_QUERY = (
    "SELECT session_user, (SELECT system_identifier FROM pg_catalog.pg_control_system()), oid,"
    " pg_catalog.current_setting('transaction_read_only') FROM pg_catalog.pg_database"
    " WHERE datname OPERATOR(pg_catalog.=) pg_catalog.current_database()"
)


def build_untested_result(*reasons: str) -> LoginTestResult:
    return {"sessions": [], "denied": [], "untried": list(reasons), "unreached": [], "wrong_password": False}


def check_login(servers: list[tuple[str, int]], login: LoginParameters, may_use_ipv6: bool = False) -> LoginTestResult:
    """Log in at each PostgreSQL server, and return which addresses accept, deny or cannot be tested.

    This is the result of kvs_login_info. The JDBC driver tries one address of a name: the first of IPv4, or else of
    IPv6. With ``may_use_ipv6`` it may be either. Other addresses cannot make up for that one. So they are tried only
    after it has given a writable session, to show where a later look-up may lead.
    """
    result = build_untested_result()
    for host, port in servers:
        addresses = resolve_in_order(host)
        result["unreached"] += [] if addresses else [f"the name {host} cannot be resolved"]
        families = [one for one in addresses if ":" not in one], [one for one in addresses if ":" in one]
        chosen = [family[0] for family in families if family][: 2 if may_use_ipv6 else 1]
        others = [address for address in addresses if address not in chosen]
        is_admitted = False
        for address in [*chosen, *others]:
            if address in others and not is_admitted:
                break
            at = endpoint(address, port)
            place = f"{at} (the JDBC driver tries no other address of {host})" if others and chosen == [address] else at
            try:
                answer = query_first_row(host, address, port, login, _IDENTITY_QUERY)
                user, system, oid, read_only = answer.row
                # Ansible blanks a password in a result, even inside a name. So the names are compared here.
                result["sessions"].append({
                    "at": at, "as_itself": user == login.user, "system_identifier": system, "database_oid": int(oid),
                    "is_read_only": read_only == "on", "uses_scram": answer.uses_scram,
                })  # fmt: skip
                is_admitted |= read_only != "on"
            except LoginDenied as error:
                result["denied"].append(f"{place} says: {brief(str(error))}")
                if isinstance(error, PasswordRejected):
                    result["wrong_password"] = True
                    break
            except NoConnection as error:
                result["unreached"].append(f"{place}: {brief(str(error))}")
            except (LoginInconclusive, ValueError) as error:
                result["untried"].append(f"{place}: {brief(str(error))}")
    result["untried"] += result["unreached"]
    return result


def check_login_as_service(servers: list[tuple[str, int]], login: LoginParameters, pid: int | None) -> LoginTestResult:
    """Call check_login with the user, folder and container of the process ``pid``, as far as this login can."""
    # These import at their first use.
    codecs.lookup("idna")
    ssl.cert_time_to_seconds("Jan  1 00:00:00 2000 GMT")
    processes = Processes()
    if pid:
        context = ExecutionContext(pid, processes.user(pid), processes.working_folder(pid))
        home = variables_of(context.user["uid"]).get("HOME") if context.user else None
        if home and os.path.exists(f"{processes.root_folder(pid)}{home}/{_DEFAULT_CERTIFICATE}"):
            return build_untested_result("the service may log in with a client certificate")
        may_use_ipv6 = may_prefer_ipv6(processes, descendants({pid}, processes.all()))
        with contextlib.suppress(RunAsServiceError):
            if os.geteuid() == 0 or context.runs_as_service_user():
                return run_in_service_context(
                    context, lambda: check_login(servers, login, may_use_ipv6), _TIMEOUT_SECONDS
                )
    # The service may reach what another user or network does not, and have Java options that this login cannot read.
    tried = run_in_container(ExecutionContext(pid, None, None), lambda: check_login(servers, login, may_use_ipv6=True))
    return {**tried, "unreached": []}


def run_login_module(**more_options: dict[str, object]) -> None:
    """Check the arguments of the module kvs_login_info, do its work, and exit."""
    modes = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]
    module = AnsibleModule(
        argument_spec={
            "servers": {"type": "list", "elements": "str", "required": True},
            "database": {"type": "str", "required": True},
            "username": {"type": "str", "required": True},
            "password": {"type": "str", "required": True, "no_log": True},
            "sslmode": {"type": "str", "choices": modes, "default": "prefer"},
            "ca_path": {"type": "path"},
            "pid": {"type": "int"},
            "application": {"type": "str", "default": APPLICATION_NAME},
            "session_settings": {"type": "dict", "default": {}},
            **more_options,
        },
        supports_check_mode=True,
    )
    try:
        servers = [split(server) for server in module.params["servers"]]
    except ValueError:
        module.fail_json(msg="Each of servers must be host:port.")
    keys = ("username", "password", "database", "sslmode", "ca_path", "application", "session_settings")
    login = LoginParameters(*(module.params[key] for key in keys))
    module.exit_json(changed=False, **check_login_as_service(servers, login, module.params["pid"]))
