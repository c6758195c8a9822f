# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests a PostgreSQL login by the route that a node takes: through its poolers, under the rules for its address."""

from __future__ import annotations

from ...addresses import addresses_of
from ...printable import brief
from ...snapshot import LoginTestResult
from ..processes.sockets import endpoint
from .client import LoginDenied, LoginInconclusive, LoginParameters, query_first_row

_IDENTITY_QUERY = (
    "SELECT session_user, (SELECT system_identifier FROM pg_control_system()), oid FROM pg_database"
    " WHERE datname = current_database()"
)


def check_login(servers: list[tuple[str, int]], login: LoginParameters) -> LoginTestResult:
    """Log in at each address of each PostgreSQL server, and return which accept, deny or cannot be tested.

    This is the result of kvs_login_info. The service may get any of these addresses.
    """
    result: LoginTestResult = {"sessions": [], "denied": [], "untried": []}
    for host, port in servers:
        addresses = addresses_of(host)
        result["untried"] += [] if addresses else [f"{host} does not resolve"]
        for address in addresses:
            at = endpoint(address, port)
            try:
                user, system, oid = query_first_row(host, address, port, login, _IDENTITY_QUERY)
                # Ansible blanks a password in a result, even inside a name. So the names are compared here.
                result["sessions"].append(
                    {"at": at, "as_itself": user == login.user, "system_identifier": system, "database_oid": int(oid)}
                )
            except LoginDenied as error:
                result["denied"].append(f"{at} says: {brief(str(error))}")
            except (LoginInconclusive, ValueError) as error:
                result["untried"].append(f"{at}: {brief(str(error))}")
    return result
