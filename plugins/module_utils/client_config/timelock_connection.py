# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the TLS and proxy settings with which a service connects to TimeLock, from its ``serversList`` block."""

from __future__ import annotations

from typing import NamedTuple

from .blocks import find_install, find_runtime
from .documents import Mapping, Scalar, parse
from .transform import SSL_OPTIONS
from .values import find_servers_list, mapping_of, text_of, text_read


class TimelockClientSettings(NamedTuple):
    """A service's TLS and proxy settings for TimeLock. ``ssl`` is the sslConfiguration, by AtlasDB's keys."""

    ssl: dict[str, str]
    has_proxy: bool


def read_timelock_client_settings(
    install: str, runtime: str | None, root: str | None, runtime_root: str | None
) -> TimelockClientSettings | None:
    """Return the TLS and proxy settings of the effective ``serversList``, or None if there is no such block.

    That of the runtime block wins. Raises Refusal ``config-invalid``.
    """
    if "serversList" not in f"{install}{runtime}":
        return None
    document = parse(install)
    runtime_block = find_runtime(document if runtime is None else parse(runtime), runtime_root, runtime is not None)
    listed = find_servers_list(runtime_block.node if runtime_block else None, "timelockRuntime")
    if listed is None:
        listed = find_servers_list(find_install(document, root).node, "timelock")
    if listed is None:
        return None
    proxy = mapping_of(listed, "proxyConfiguration", "proxyConfiguration")
    has_proxy = proxy is not None and (text_of(proxy, "type", "proxyConfiguration") or "").upper() != "DIRECT"
    return TimelockClientSettings(
        _read_ssl_settings(mapping_of(listed, "sslConfiguration", "sslConfiguration")), has_proxy
    )


def _read_ssl_settings(ssl: Mapping | None) -> dict[str, str]:
    settings = {}
    for option, key in SSL_OPTIONS.items():
        for spelling in (key, option.replace("_", "-")):
            value = ssl.get(spelling) if ssl is not None else None
            if isinstance(value, Scalar):
                settings[key] = text_read(value) or value.value
    return settings
