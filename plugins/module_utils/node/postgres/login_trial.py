# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tries a login by the route that a node takes to PostgreSQL: past its poolers, and the rules for its address."""

from __future__ import annotations

from ...addresses import addresses_of
from ...look import LoginTried
from ...printable import brief
from ..processes.sockets import endpoint
from .client import Denied, Login, Untried, first_row

_WHO = (
    "SELECT session_user, (SELECT system_identifier FROM pg_control_system()), oid FROM pg_database"
    " WHERE datname = current_database()"
)


def try_login(servers: list[tuple[str, int]], login: Login) -> LoginTried:
    """The result of kvs_login_info. Every address of every server is tried, since the service may get any of them."""
    found: LoginTried = {"sessions": [], "denied": [], "untried": []}
    for host, port in servers:
        addresses = addresses_of(host)
        found["untried"] += [] if addresses else [f"{host} does not resolve"]
        for address in addresses:
            at = endpoint(address, port)
            try:
                user, system, oid = first_row(host, address, port, login, _WHO)
                # Ansible blanks a password in a result, even inside a name. So the names are compared here.
                found["sessions"].append(
                    {"at": at, "as_itself": user == login.user, "system_identifier": system, "database_oid": int(oid)}
                )
            except Denied as error:
                found["denied"].append(f"{at} says: {brief(str(error))}")
            except (Untried, ValueError) as error:
                found["untried"].append(f"{at}: {brief(str(error))}")
    return found
