# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of TimeLock's version: that it is safe, and that a service's AtlasDB client can work with it.

TimeLock has two numberings. A bare version is a tag of AtlasDB, from which the server was built. Palantir's own
packages count faster, and only a few of their numbers are known from AtlasDB's release notes.
"""

from __future__ import annotations

from typing import NamedTuple

from ...client_config.versions import parse_version
from ...findings import build_note
from ...refusal import Refusal
from ...server.versions import ISSUES_ONCE, PACKAGED
from ..action_plan import LEFT_ALONE, NOTHING, ActionPlan
from ..facts import Findings, ServiceFacts

_LAST_UNSAFE_PACKAGE = (0, 438, 0)
"""The newest Palantir package of TimeLock that is known to be able to issue a timestamp twice.

AtlasDB 0.300.0 asks for it, so it is built from no later one.
"""
_FIRST_SAFE_PACKAGE = (0, 1161, 0)
"""The oldest Palantir package of TimeLock that is known never to issue a timestamp twice.

AtlasDB 0.737.0 asks for it, and needs paths that are newer than the last race.
"""


class _MinServerVersion(NamedTuple):
    """The minimum TimeLock version that is required by AtlasDB clients of version ``client`` or later.

    It is given as an AtlasDB ``tag`` and as a Palantir ``package``. Unless it is ``sure``, only some calls need it.
    """

    client: tuple[int, ...]
    tag: tuple[int, ...]
    package: tuple[int, ...]
    sure: bool


_MIN_VERSIONS = (
    # /tl/ts1, /tl/t2, /tl/rl2 and /tl/ul2 (timelock-api.yml, RemoteTimelockServiceAdapter.java)
    _MinServerVersion((0, 737, 0), (0, 667, 0), _FIRST_SAFE_PACKAGE, sure=True),
    # /tl/multi/ul
    _MinServerVersion((0, 737, 0), (0, 677, 0), _FIRST_SAFE_PACKAGE, sure=False),
    _MinServerVersion((0, 754, 0), (0, 677, 0), (0, 1295, 0), sure=False),
    # It asks for this package. No newer tag is known to be needed.
    _MinServerVersion((0, 1140, 0), (0, 677, 0), (0, 1606, 0), sure=False),
)

_NUMBERING_HINT = f"Write an AtlasDB tag as 0.N.0, and the version of a Palantir package as {PACKAGED}0.N.0"


class _ServerVersion(NamedTuple):
    numbers: tuple[int, ...]
    is_packaged: bool

    @classmethod
    def from_string(cls, version: str) -> _ServerVersion:
        """Parse a declared TimeLock version, or raise the Refusal ``config-version-unknown``."""
        is_packaged = version.startswith(PACKAGED)
        number = version[len(PACKAGED) :] if is_packaged else version
        return cls(parse_version(number, "the TimeLock servers"), is_packaged)


def check_server_version(version: str) -> list[Refusal]:
    """Return a refusal if the TimeLock ``version`` cannot be parsed, or can issue a timestamp twice."""
    try:
        server = _ServerVersion.from_string(version)
    except Refusal as refusal:
        return [Refusal(refusal.code, refusal.found, f"Correct timelock_server_version. {_NUMBERING_HINT}.")]
    found = f"TimeLock {version} can issue a timestamp twice."
    if server.is_packaged:
        do = f"Upgrade TimeLock to {PACKAGED}{_format_version(_FIRST_SAFE_PACKAGE)} or later first."
        return [Refusal("timelock-too-old", found, do)] if server.numbers <= _LAST_UNSAFE_PACKAGE else []
    return [Refusal("timelock-too-old", found)] if server.numbers < ISSUES_ONCE else []


def check_servers_issue_once(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Refuse a TimeLock that may issue a timestamp twice: neither its servers nor the inventory show a safe version."""
    maybe_old, version = service.timelock.maybe_old, service.request.server_version
    if not maybe_old or (version and _is_judged_by_declaration(version)):
        return []
    answers = "; ".join(f"{url} {words}" for url, words in maybe_old.items())
    found = (
        f"TimeLock before {_format_version(ISSUES_ONCE)} can issue a timestamp twice, and these servers did not accept"
        f" a request that 0.677.0 knows: {answers}."
    )
    do = (
        f"Upgrade them. If they have {_format_version(ISSUES_ONCE)} or {PACKAGED}{_format_version(_FIRST_SAFE_PACKAGE)}"
        " or later already, name that version in timelock_server_version."
    )
    return service.demand_proof(action_plan, Refusal("timelock-too-old", found, do))


def _is_judged_by_declaration(version: str) -> bool:
    """Return whether a declared ``version`` is safe, or else refused by ``check_server_version``."""
    if check_server_version(version):
        return True
    server = _ServerVersion.from_string(version)
    return not server.is_packaged or server.numbers >= _FIRST_SAFE_PACKAGE


def check_client_server_compatible(service: ServiceFacts, action_plan: ActionPlan) -> Findings:
    """Return a refusal if TimeLock is too old for the service's AtlasDB client, and a note if it may be."""
    version = service.request.server_version
    if not version or action_plan.todo in (NOTHING, LEFT_ALONE) or check_server_version(version):
        return []
    try:
        client = max(parse_version(node.config["version"]) for node in service.readable_nodes)
    except (Refusal, ValueError):  # the probe of the node has refused that
        return []
    server = _ServerVersion.from_string(version)
    needs = [
        (need.package if server.is_packaged else need.tag, need.sure) for need in _MIN_VERSIONS if client >= need.client
    ]
    unmet = [(oldest, sure) for oldest, sure in needs if server.numbers < oldest]
    if not unmet:
        return []

    wanted = f"{PACKAGED if server.is_packaged else ''}{_format_version(max(unmet)[0])}"
    intro = f"The client of {service.name} is AtlasDB {_format_version(client)}"
    if any(sure for _oldest, sure in unmet):
        found = f"{intro}, and needs endpoints that TimeLock {version} does not have."
        do = f"Upgrade TimeLock to {wanted} or later first. {_NUMBERING_HINT}."
        return [Refusal("timelock-too-old", found, do, predicts_start=True)]
    found = f"{intro}, and may use endpoints that TimeLock {version} does not have."
    return [build_note(f"{found} The run continues, but it is safer to upgrade TimeLock to {wanted} first")]


def _format_version(numbers: tuple[int, ...]) -> str:
    return ".".join(map(str, numbers))
