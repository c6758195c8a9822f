# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a configuration lets its client connect to TimeLock: what stands in ``serversList`` beside the servers."""

from __future__ import annotations

from typing import NamedTuple

from .blocks import find_install, find_runtime
from .documents import Mapping, Scalar, parse
from .transform import SSL_OPTIONS
from .values import mapping_of, text_of, text_read


class Connection(NamedTuple):
    """``ssl`` is the sslConfiguration, by AtlasDB's keys."""

    ssl: dict[str, str]
    has_proxy: bool


def connection_of(install: str, runtime: str | None, root: str | None, runtime_root: str | None) -> Connection | None:
    """The connection of the list that counts, which is the runtime block's if it has one; None if there is no list.

    Raises Refusal ``config-invalid``.
    """
    if "serversList" not in f"{install}{runtime}":
        return None
    document = parse(install)
    of_runtime = find_runtime(document if runtime is None else parse(runtime), runtime_root, runtime is not None)
    listed = _listed(of_runtime.node if of_runtime else None, "timelockRuntime")
    if listed is None:
        listed = _listed(find_install(document, root).node, "timelock")
    if listed is None:
        return None
    proxy = mapping_of(listed, "proxyConfiguration", "proxyConfiguration")
    has_proxy = proxy is not None and (text_of(proxy, "type", "proxyConfiguration") or "").upper() != "DIRECT"
    return Connection(_settings(mapping_of(listed, "sslConfiguration", "sslConfiguration")), has_proxy)


def _listed(block: Mapping | None, name: str) -> Mapping | None:
    inner = mapping_of(block, name, name) if block is not None else None
    return mapping_of(inner, "serversList", "serversList") if inner is not None else None


def _settings(ssl: Mapping | None) -> dict[str, str]:
    found = {}
    for option, key in SSL_OPTIONS.items():
        for spelling in (key, option.replace("_", "-")):
            value = ssl.get(spelling) if ssl is not None else None
            if isinstance(value, Scalar):
                found[key] = text_read(value) or value.value
    return found
