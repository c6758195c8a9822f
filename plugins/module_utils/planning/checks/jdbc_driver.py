# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks what an old JDBC driver for PostgreSQL cannot do, although the trial of a login can."""

from __future__ import annotations

from typing import NamedTuple

from ...client_config.versions import parse_version
from ...findings import NOTE, REFUSAL, WOULD_NOT_START, Finding
from ...snapshot import LoginTestResult
from ..nodes import Node

_SCRAM_SINCE = (42, 2, 0)
_PRIMARY_SINCE = (42, 2, 11)
"""Older drivers reject ``targetServerType=primary``. All of them take ``master`` for the same."""

_BROUGHT_BY_ATLASDB = (("0.77.0", "9.4.1209"), ("0.541.0", "42.2.1"))
"""A release of AtlasDB, and the driver of the releases before it. Later ones bring a driver that lacks nothing."""


class _Driver(NamedTuple):
    """A node's driver. Unless its jar ``was_read``, the service may have replaced the one that AtlasDB brings."""

    version: tuple[int, ...]
    was_read: bool
    description: str


def choose_primary_server_type(node: Node) -> str:
    """Return the value of ``targetServerType`` with which the node's driver passes over a standby."""
    return "master" if _find_driver_before(_PRIMARY_SINCE, node) else "primary"


def check_server_type_is_known(node: Node) -> Finding | None:
    """Return a finding if the node's file has a ``targetServerType`` that its driver rejects."""
    route = node.config.get("way")
    driver = _find_driver_before(_PRIMARY_SINCE, node)
    if not route or not driver or route.get("target_server_type") != "primary":
        return None
    has_started_with_file = node.process.running and not node.process.older_than_file
    if has_started_with_file and not driver.was_read:
        # The process shows that the service has a newer driver than AtlasDB brings.
        return None
    found = f"The configuration has targetServerType=primary, which {driver.description} rejects."
    return Finding(WOULD_NOT_START, found, "Replace it with targetServerType=master, which means the same.")


def check_driver_speaks_scram(node: Node, login: str | None, tried: LoginTestResult | None) -> Finding | None:
    """Return a finding if the server asks the ``login`` for SCRAM, and the node's driver is too old for that."""
    driver = _find_driver_before(_SCRAM_SINCE, node)
    if not driver or not _needs_scram(tried):
        return None
    trials = node.facts.get("start_trials")
    # A process that is connected with such a login may well have a newer driver than AtlasDB brings.
    may_be_newer = not driver.was_read and trials is not None and _needs_scram(trials["present"]["login_tried"])
    found = f"PostgreSQL asks the login {login} for SCRAM, which {driver.description} cannot do."
    do = (
        "Give the service the driver 42.2.0 or later. Or set that login's password again after"
        " SET password_encryption = 'md5', and give it the method md5 in pg_hba.conf."
    )
    return Finding(WOULD_NOT_START, found, do, NOTE if may_be_newer else REFUSAL)


def _needs_scram(tried: LoginTestResult | None) -> bool:
    """Return whether each server that has admitted the login, and that a client can write to, has asked for SCRAM."""
    if tried is None:
        return False
    writable = [session for session in tried["sessions"] if not session.get("is_read_only")]
    return bool(writable) and all(session.get("uses_scram") for session in writable)


def _find_driver_before(version: tuple[int, ...], node: Node) -> _Driver | None:
    driver = _find_driver(node)
    return driver if driver and driver.version < version else None


def _find_driver(node: Node) -> _Driver | None:
    """Return the node's driver, or None if nothing suggests that it is an old one."""
    jars = node.probe.get("atlasdb_version") or {}
    if in_jar := jars.get("postgres_driver"):
        return _Driver(parse_version(in_jar), True, f"the service's JDBC driver {in_jar}")
    client = node.config.get("version")
    if not client:
        return None
    for next_release, brought in _BROUGHT_BY_ATLASDB:
        if parse_version(client) < parse_version(next_release):
            return _Driver(parse_version(brought), False, f"the JDBC driver {brought} of AtlasDB {client}")
    return None
