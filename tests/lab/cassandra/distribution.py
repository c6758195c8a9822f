# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cassandra's jars by version: downloaded once by Maven into the user's cache, checked against the sums in data/."""

from __future__ import annotations

import functools
import importlib.util
from pathlib import Path
from typing import NamedTuple

from lab import java, maven
from lab.maven import NotAvailable

DEFAULT_VERSION = "3.11"
DATA = Path(__file__).with_name("data")


class Version(NamedTuple):
    """`release`: as `system.local` tells it, in numbers; `packages`: group:artifact:version; `pins`: ones replaced."""

    release: tuple[int, int]
    packages: tuple[str, ...]
    pins: tuple[str, ...] = ()
    partitioner: str = "Murmur3Partitioner"

    @property
    def has_thrift(self) -> bool:
        return self.release < (4, 0)


def _apache(version: str) -> Version:
    major, minor, _patch = version.split(".")
    release = (int(major), int(minor))
    names = ("cassandra-all", "cassandra-thrift") if release < (4, 0) else ("cassandra-all",)
    return Version(release, tuple(f"org.apache.cassandra:{name}:{version}" for name in names))


VERSIONS = {
    "2.2": _apache("2.2.19"),
    "3.11": _apache("3.11.19"),
    "4.1": _apache("4.1.10"),
    "5.0": _apache("5.0.9"),
    # What AtlasDB since 0.129 needs. The libthrift that it names lacks what its own server calls.
    "palantir": Version(
        (2, 2),
        tuple(f"com.palantir.cassandra:{name}:2.2.18-1.108.0" for name in ("cassandra-all", "cassandra-thrift")),
        ("org.apache.thrift:libthrift:0.9.2",),
        "ByteOrderedPartitioner",
    ),
}


@functools.cache
def why_not(version: str) -> str | None:
    """Why this version cannot run here, in one line, or None once its jars are in the cache. Raises WrongContent."""
    if importlib.util.find_spec("cassandra") is None:
        return "Python lacks the library cassandra-driver, which has builds only up to Python 3.14."
    try:
        java.find_older()
        jars(version)
    except NotAvailable as error:
        return str(error)
    return None


@functools.cache
def jars(version: str) -> list[Path]:
    """The class path, after a download where the cache has none. Raises NotAvailable and WrongContent."""
    return maven.jars(f"cassandra-{version}", DATA / f"{version}.sha256", lambda folder: fetch(version, folder))


def fetch(version: str, folder: Path) -> None:
    """Have Maven copy the version's jars to a folder. Raises NotAvailable."""
    maven.fetch(f"Cassandra {version}", folder, VERSIONS[version].packages, VERSIONS[version].pins)
