# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of TimeLock's declared version: whether it is safe, and whether a service's client can work with it.

TimeLock has two numberings. A bare version is a tag of AtlasDB, from which the server was built. Palantir's own
packages count faster, and only a few of their numbers are known from AtlasDB's release notes.
"""

from __future__ import annotations

from typing import NamedTuple

from ...client_config.versions import parse_version
from ...findings import note, note_unchecked
from ...refusal import Refusal
from ...server.versions import ISSUES_ONCE, PACKAGED
from ..course import LEFT_ALONE, NOTHING, Course
from ..facts import Findings, Service

_LAST_UNSAFE_PACKAGE = (0, 438, 0)
"""AtlasDB 0.300.0 asks for it, so it is built from no later one."""
_FIRST_SAFE_PACKAGE = (0, 1161, 0)
"""AtlasDB 0.737.0 asks for it, and needs paths that are newer than the last race."""


class _Need(NamedTuple):
    """Clients from ``client`` on need a server of that ``tag`` or that ``package``: surely, or for some calls."""

    client: tuple[int, ...]
    tag: tuple[int, ...]
    package: tuple[int, ...]
    sure: bool


_NEEDS = (
    # /tl/ts1, /tl/t2, /tl/rl2 and /tl/ul2 (timelock-api.yml, RemoteTimelockServiceAdapter.java)
    _Need((0, 737, 0), (0, 667, 0), _FIRST_SAFE_PACKAGE, sure=True),
    # /tl/multi/ul
    _Need((0, 737, 0), (0, 677, 0), _FIRST_SAFE_PACKAGE, sure=False),
    _Need((0, 754, 0), (0, 677, 0), (0, 1295, 0), sure=False),
    # It asks for this package. No newer tag is known to be needed.
    _Need((0, 1140, 0), (0, 677, 0), (0, 1606, 0), sure=False),
)

_NUMBERING = f"A bare version is a tag of AtlasDB; one of Palantir's own packages is written {PACKAGED}0.N.0"


class _Declared(NamedTuple):
    numbers: tuple[int, ...]
    is_packaged: bool

    @classmethod
    def of(cls, version: str) -> _Declared:
        """Raises Refusal ``config-version-unknown``."""
        is_packaged = version.startswith(PACKAGED)
        number = version[len(PACKAGED) :] if is_packaged else version
        return cls(parse_version(number, "the TimeLock servers"), is_packaged)


def check_server_is_safe(version: str) -> list[Refusal]:
    """A refusal if ``version`` is none, or one that can issue a timestamp twice."""
    try:
        server = _Declared.of(version)
    except Refusal as refusal:
        return [Refusal(refusal.code, refusal.found, f"Correct timelock_server_version. {_NUMBERING}.")]
    found = f"TimeLock {version} can issue a timestamp twice."
    if server.is_packaged:
        do = f"Upgrade TimeLock to {PACKAGED}{_dotted(_FIRST_SAFE_PACKAGE)} or later first."
        return [Refusal("timelock-too-old", found, do)] if server.numbers <= _LAST_UNSAFE_PACKAGE else []
    return [Refusal("timelock-too-old", found)] if server.numbers < ISSUES_ONCE else []


def check_client_fits_server(service: Service, course: Course) -> Findings:
    """A refusal if the service's client asks TimeLock for what that does not have; a note if it may."""
    version = service.request.server_version
    if not version or course.todo in (NOTHING, LEFT_ALONE) or check_server_is_safe(version):
        return []
    try:
        client = max(parse_version(node.config["version"]) for node in service.read)
    except (Refusal, ValueError):  # the probe of the node has refused that
        return []
    server = _Declared.of(version)
    needs = [(need.package if server.is_packaged else need.tag, need.sure) for need in _NEEDS if client >= need.client]
    unmet = [(oldest, sure) for oldest, sure in needs if server.numbers < oldest]
    if not unmet:
        unknown = server.is_packaged and server.numbers < _FIRST_SAFE_PACKAGE
        race = f"whether TimeLock {version} is built from AtlasDB {_dotted(ISSUES_ONCE)} or later"
        return [note_unchecked(f"{race}. An earlier one can issue a timestamp twice")] if unknown else []
    wanted = f"{PACKAGED if server.is_packaged else ''}{_dotted(max(unmet)[0])}"
    said = f"The client of {service.name} is AtlasDB {_dotted(client)}"
    if any(sure for _oldest, sure in unmet):
        found = f"{said}, and asks for timestamps and locks by paths that TimeLock {version} does not have."
        return [Refusal("timelock-too-old", found, f"Upgrade TimeLock to {wanted} or later first. {_NUMBERING}.")]
    found = f"{said}, and may use calls that TimeLock {version} does not have."
    return [note(f"{found} Upgrade that to {wanted} or later")]


def _dotted(numbers: tuple[int, ...]) -> str:
    return ".".join(map(str, numbers))
