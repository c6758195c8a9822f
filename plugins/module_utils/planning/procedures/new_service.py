# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of a service that the inventory declares new, and that so has nothing to hand over.

A service that a handover has moved since is treated like any other.
"""

from __future__ import annotations

from dataclasses import replace

from ...findings import note
from ...refusal import Refusal
from ..checks import store_checks
from ..checks.record_checks import check_no_other_procedure
from ..course import NEW, NOTHING, Course
from ..facts import Findings, Service
from ..nodes import EMBEDDED_MODES
from . import migrate

_EMPTY = ("bound-absent", "bound-unreadable")
"""Codes of a store that holds no number; the second is left by the first start of a client on TimeLock."""


def course(service: Service) -> Course:
    """A run does nothing with a new service."""
    common = replace(migrate.course(service), stop=(), changes_store=False)
    if service.request.repair or service.has_arrived:
        return common
    return replace(common, todo=NOTHING if service.all_on_timelock else NEW)


def check_never_used(service: Service, _course: Course) -> Findings:
    """A refusal if the store or a running node shows that the service is not new."""
    if service.store_state is None:
        return []
    other_procedure = check_no_other_procedure(service)
    if other_procedure or service.has_arrived:
        return store_checks.check_store_usable(service, _course)
    speaks = _data(service)
    if speaks:
        return [Refusal("new-but-not-empty", f"The service {service.name} has atlasdb_service_is_new, but {speaks}.")]
    running = [node.name for node in service.read if node.mode in EMBEDDED_MODES and node.running]
    if running:
        found = (
            f"The service {service.name} has atlasdb_service_is_new, but {', '.join(running)} runs with embedded"
            " timestamps, and this store has no bound for them."
        )
        return [Refusal("bound-absent", found)]
    return []


def _data(service: Service) -> str | None:
    """The evidence that the service is not new, as text, or None."""
    store = service.store
    if service.record.document:
        return "an earlier handover of it is on record"
    if store["filled"]:
        return f"{store['filled']} has rows"
    if store["code"] not in _EMPTY:
        number = store["bound"] if store["bound"] is not None else store["backup"]
        return f"its timestamp table holds {'numbers' if number is None else number}"
    return None


IS_NEW = note(
    "new, as the inventory says, and its store is empty: there is nothing to hand over. Give its nodes the"
    " configuration for TimeLock before their first start."
)

CHECKS = tuple(check_never_used if check is store_checks.check_store_usable else check for check in migrate.CHECKS)
